// JSON Schemas of the answers.

/** A JSON Schema, in the dialect of OpenAPI 3.1. */
export type Schema = Readonly<Record<string, unknown>>;

export const text: Schema = { type: 'string' };
export const count: Schema = { type: 'integer', minimum: 0 };
export const listOf = (items: Schema): Schema => ({ type: 'array', items });

/** An object with these fields, and any others. A name that ends in `?` marks an optional field. */
export function openObject(fields: Readonly<Record<string, Schema>>): Schema {
  const properties = Object.entries(fields).map(([name, schema]) => [name.replace(/\?$/, ''), schema]);
  const required = Object.keys(fields).filter((name) => !name.endsWith('?'));
  return { type: 'object', properties: Object.fromEntries(properties), required };
}

/** As `openObject`, without other fields. */
export function object(fields: Readonly<Record<string, Schema>>): Schema {
  return { ...openObject(fields), additionalProperties: false };
}

export const id: Schema = {
  type: 'string',
  description: 'Canonical padded base64 of 1 to 255 bytes. In a path, `/` is written `%2F`.',
  pattern: '^[A-Za-z0-9+/]+={0,2}$',
  maxLength: 340,
};

const address = openObject({ type: text });
export const transport: Schema = {
  description: 'The addresses of the hosting node.',
  anyOf: [address, listOf(address)],
};

const healthSchema = object({
  status: { enum: ['warning', 'critical', 'maintenance'] },
  reason: text,
});

export const contact: Schema = {
  ...openObject({
    id,
    'name?': { description: 'The name that the id was made from.' },
    'data?': { description: 'Any JSON value.' },
    'service?': text,
    'transport?': transport,
    'isPartial?': { description: 'In a listing: true for a set whose holders have not been read.' },
    'health?': { description: 'On request, if the registration does not pass: `{ status, reason }`.' },
  }),
  description: 'All other fields belong to the arbiter.',
};

export const controlState: Schema = { enum: ['none', 'guest', 'refused', 'normal', 'degraded'] };

/** The fields of `cluster.control`. */
export const controlFields = {
  state: controlState,
  'cause?': { ...text, description: 'Why the control plane is not `normal`, and how to fix it.' },
  'needsApproval?': { type: 'boolean', description: "Set if an operator's approval would admit the agent." },
  'cluster?': text,
  'epoch?': count,
  'term?': count,
  'leader?': id,
  'member?': count,
  'members?': count,
};

export const member = object({
  id,
  state: { type: 'string', enum: ['alive', 'suspect', 'dead', 'left'] },
  'transport?': transport,
  roles: listOf(text),
  tags: { type: 'object', additionalProperties: text },
  'waitsFor?': listOf(text),
  'maintenance?': { ...text, description: 'The reason, while the agent is in maintenance.' },
  'storeError?': { ...text, description: 'The reason, while the agent cannot store.' },
  'endedAt?': count,
  'graceEndsAt?': count,
});

export const order = object({
  name: text,
  members: listOf(id),
  'herald?': contact,
  term: count,
  shards: listOf(count),
});

export const office = object({ order: text, term: count });

const number = { type: 'integer' };
const change = {
  oneOf: [
    object({
      number,
      type: { const: 'all' },
      members: listOf(member),
      contacts: listOf(contact),
      'unhealthy?': listOf(object({ contact, health: healthSchema })),
      'orders?': listOf(order),
      'office?': office,
    }),
    object({ number, type: { enum: ['member', 'forgotten'] }, member }),
    object({ number, type: { enum: ['registered', 'ended'] }, contact }),
    object({ number, type: { const: 'control' }, control: object(controlFields) }),
    object({ number, type: { const: 'health' }, contact, 'health?': healthSchema }),
    object({ number, type: { const: 'order' }, order }),
    object({ number, type: { const: 'disbanded' }, name: text }),
    object({ number, type: { enum: ['appointed', 'dismissed'] }, office }),
  ],
};

/** The answer to a long poll. */
export const changes = object({ changes: listOf(change), next: number });
