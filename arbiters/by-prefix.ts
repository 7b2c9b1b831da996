// An arbiter for each kind of name, so that one network can carry signed names, sets and claims.

import {
  type ArbiterAdmission,
  type ArbiterFunction,
  bytesOfBase64,
  type Contact,
  canonicalText,
  DisgoverError,
  declaredSetOf,
  described,
  descriptionOf,
  quote,
  type SharedArbiter,
  typeName,
  utf8,
  vectorClock,
  withSets,
} from '../src/plugin.js';

/** The arbiter options of a node, such as the result of `gSet(…)` or the exports of your own module. */
export interface RuleOptions extends Partial<SharedArbiter> {
  readonly arbiter: ArbiterFunction;
  readonly arbiterName?: string;
}

export type Rule = ArbiterFunction | RuleOptions;

const NAME_BYTES = 255;
const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/**
 * Gives each name to the rule with the longest matching prefix, with all the hooks of that rule. `fallback` gets
 * all other names, and ids that are not text, such as random ones. Rules see the whole id, with its prefix.
 *
 * If a rule is `signed()`, **create one instance per node**.
 * @throws DisgoverError `ERR_BAD_OPTION`.
 */
export function byPrefix(
  rules: Readonly<Record<string, Rule>>,
  fallback: Rule = vectorClock(),
): SharedArbiter {
  const prefixed = readRules(rules);
  const other = readRule('the fallback', fallback);
  const all = [...prefixed, ['', other] as const];

  // The engine asks about one id many times in a row.
  let last = { id: '', rule: other };
  function ruleOf(id: string): RuleOptions {
    if (id !== last.id) {
      const name = textOf(id);
      last = { id, rule: prefixed.find(([prefix]) => name.startsWith(prefix))?.[1] ?? other };
    }
    return last.rule;
  }

  const arbiter: ArbiterFunction = (incumbent, candidate) => {
    const decide = ruleOf(candidate.id).arbiter;
    if (descriptionOf(decide) !== undefined) return decide(incumbent, candidate);
    // This rule may change its arguments, and `described` promises that we do not.
    return decide(incumbent && copyOf(incumbent), copyOf(candidate));
  };
  arbiter.forId = (id) => ruleOf(id).arbiter;
  arbiter.prefixes = all.flatMap(([prefix, rule]) => [prefix, ...(rule.arbiter.prefixes ?? [])]);
  arbiter.warnings = all.flatMap(([, rule]) => rule.arbiter.warnings ?? []);
  withSets(arbiter, (contact: Contact) => declaredSetOf(ruleOf(contact.id).arbiter, contact));

  const arbiterAdmission: ArbiterAdmission = (candidate, context) => {
    const admit = ruleOf(context.about ?? candidate.id).arbiterAdmission;
    return admit ? admit(candidate, context) : { isVouched: false };
  };
  arbiterAdmission.forId = (id) => ruleOf(id).arbiterAdmission;

  const names = Object.fromEntries(all.map(([prefix, rule]) => [prefix, nameOf(rule)]));
  return {
    arbiter: described(arbiter, `by-prefix ${canonicalText(names)}`),
    arbiterDefaults(contact, context) {
      const fill = ruleOf(context.about ?? contact.id).arbiterDefaults;
      return fill ? fill(contact, context) : contact;
    },
    ...(all.some(([, rule]) => rule.arbiterAdmission) && { arbiterAdmission }),
    ...(all.some(([, rule]) => rule.arbiterParts) && {
      arbiterParts: (contact) => ruleOf(contact.id).arbiterParts?.(contact) ?? false,
    }),
  };
}

/** The rules with their prefixes, longest first. Prefixes are normalised as names are. */
function readRules(rules: Readonly<Record<string, Rule>>): (readonly [string, RuleOptions])[] {
  if (typeName(rules) !== 'object' || Symbol.iterator in rules || typeof rules.arbiterDefaults === 'function')
    throw badOption("the rules must be an object of prefixes, such as { 'dns/': signed() }");
  const read = new Map<string, RuleOptions>();
  for (const [given, rule] of Object.entries(rules)) {
    const prefix = given.normalize('NFC');
    if (prefix === '') throw badOption('a prefix is empty: pass that rule as the second argument');
    if (utf8(prefix).length > NAME_BYTES || /\p{Surrogate}/u.test(prefix))
      throw badOption(`no name can begin with ${quote(given)}`);
    if (read.has(prefix)) throw badOption(`the prefix ${quote(prefix)} has two rules`);
    read.set(prefix, readRule(`the rule of ${quote(given)}`, rule));
  }
  return [...read].sort(([a], [b]) => b.length - a.length);
}

function readRule(which: string, given: Rule): RuleOptions {
  const rule = typeof given === 'function' ? { arbiter: given } : given;
  if (typeof rule?.arbiter !== 'function')
    throw badOption(`${which} must be a function or an object with arbiter(), got ${typeName(given)}`);
  for (const option of ['arbiterDefaults', 'arbiterAdmission', 'arbiterParts', 'arbiterName'] as const) {
    const type = option === 'arbiterName' ? 'string' : 'function';
    if (rule[option] !== undefined && typeof rule[option] !== type)
      throw badOption(`${which}: ${option} must be a ${type}, got ${typeName(rule[option])}`);
  }
  return rule;
}

/** The name that a node with only this rule sends to its peers. */
function nameOf({ arbiter, arbiterName, arbiterParts }: RuleOptions): string {
  const name = arbiterName === undefined ? (descriptionOf(arbiter) ?? 'custom') : `custom ${arbiterName}`;
  return arbiterParts ? `parts ${name}` : name;
}

/** Empty unless the id is UTF-8, so that a random id does not match a short prefix by chance. */
function textOf(id: string): string {
  try {
    return decoder.decode(bytesOfBase64(id));
  } catch {
    return '';
  }
}

function copyOf(contact: Contact): Contact {
  return JSON.parse(JSON.stringify(contact));
}

function badOption(detail: string): DisgoverError {
  return new DisgoverError('BAD_OPTION', `byPrefix: ${detail}`);
}
