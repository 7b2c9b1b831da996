// Lets several copies of this package work together in one process. A plugin brings its own copy if it is linked or
// bundled, or if it asks for another version.
//
// Invariant: whatever a plugin declares, returns or throws means the same to every copy. So a table that one copy
// writes and another reads comes from `sharedByCopies`, and a class whose instances pass between them calls
// `recogniseInCopies`. Caches need neither. Copies may be of different releases, so a name that is used here must keep
// its meaning, and such a class must keep its public members.

// biome-ignore lint/style/noRestrictedGlobals: `globalThis` is the only object that all copies of the package share
const realm: object = globalThis;

/** The value that the first copy gave for `name`. */
export function sharedByCopies<Value extends object>(name: string, value: Value): Value {
  const key = Symbol.for(`disgover.${name}`);
  // Does nothing if the property exists, or if the global object is frozen.
  Reflect.defineProperty(realm, key, { value });
  return Reflect.get(realm, key) ?? value;
}

/**
 * Makes `instanceof Class` true for the instances of every copy of the class. Subclasses keep the usual test.
 *
 * All copies inherit from one empty prototype. The test therefore reads no property of the value, which would be
 * slower, because the wire code tests values of many shapes.
 */
export function recogniseInCopies(name: string, Class: { readonly prototype: object }): void {
  const common: object = sharedByCopies(name, Object.create(Object.getPrototypeOf(Class.prototype)));
  Object.setPrototypeOf(Class.prototype, common);
  Object.defineProperty(Class, Symbol.hasInstance, {
    value(this: typeof Class, value: object): boolean {
      return Object.prototype.isPrototypeOf.call(this === Class ? common : this.prototype, value);
    },
  });
}
