// JSON Schemas of the answers.

/** A JSON Schema, in the dialect of OpenAPI 3.1. */
export type Schema = Readonly<Record<string, unknown>>;

export const text: Schema = { type: 'string' };
export const count: Schema = { type: 'integer', minimum: 0 };
export const listOf = (items: Schema): Schema => ({ type: 'array', items });

/** An object with these fields. Those in `optional` may be missing. `isOpen` allows further fields. */
export function object(
  properties: Readonly<Record<string, Schema>>,
  {
    optional = [],
    isOpen = false,
  }: { readonly optional?: readonly string[]; readonly isOpen?: boolean } = {},
): Schema {
  const required = Object.keys(properties).filter((name) => !optional.includes(name));
  return { type: 'object', properties, required, ...(!isOpen && { additionalProperties: false }) };
}

export const id: Schema = {
  type: 'string',
  description: 'Canonical padded base64 of 1 to 255 bytes. In a path, `/` is written `%2F`.',
  pattern: '^[A-Za-z0-9+/]+={0,2}$',
  maxLength: 340,
};

const address = object({ type: text }, { isOpen: true });
export const transport: Schema = {
  description: 'The addresses of the hosting node.',
  anyOf: [address, listOf(address)],
};

export const healthSchema = object({
  status: { enum: ['warning', 'critical', 'maintenance'] },
  reason: text,
});

export const contact: Schema = {
  ...object(
    {
      id,
      name: { description: 'The name that the id was made from.' },
      data: { description: 'Any JSON value.' },
      service: text,
      transport,
      health: { description: 'On request, if the entry does not pass: `{ status, reason }`.' },
    },
    { optional: ['name', 'data', 'service', 'transport', 'health'], isOpen: true },
  ),
  description: 'All other fields belong to the arbiter.',
};

export const controlState: Schema = { enum: ['none', 'guest', 'refused', 'normal', 'degraded'] };

/** The fields of `cluster.control`. Only `state` is always there. */
export const controlFields = {
  state: controlState,
  cause: { ...text, description: 'Why the control plane is not `normal`, and what mends it.' },
  cluster: text,
  epoch: count,
  term: count,
  leader: id,
  member: count,
  members: count,
};
export const controlDetails = ['cause', 'cluster', 'epoch', 'term', 'leader', 'member', 'members'];

export const member = object(
  {
    id,
    state: { type: 'string', enum: ['alive', 'suspect', 'dead', 'left'] },
    transport,
    roles: listOf(text),
    tags: { type: 'object', additionalProperties: text },
    waitsFor: listOf(text),
    endedAt: count,
  },
  { optional: ['transport', 'waitsFor', 'endedAt'] },
);

export const order = object(
  { name: text, members: listOf(id), herald: contact, term: count, shards: listOf(count) },
  { optional: ['herald'] },
);

export const office = object({ order: text, term: count });
