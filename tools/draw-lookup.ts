// Starts real nodes on loopback, traces one lookup, and draws it for the README:
//   node --import tsx --conditions disgover-source tools/draw-lookup.ts

import { createHash } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { type ContactId, Disgover, idOf, type LookupStep } from '../src/index.js';
import { tcp } from '../transports/tcp/index.js';

const NAME = 'billing';
/** With small tables and no hints, a lookup among few nodes takes as many hops as one in a very large network. */
const [NODES, K] = [200, 3];
const [WIDTH, HEIGHT, LEFT, RIGHT, MIDDLE, SPREAD] = [820, 290, 90, 700, 125, 105];
/** Each of these is legible on a light and on a dark background. */
const [GREY, BLUE, ORANGE] = ['#7d8590', '#2f81f7', '#d9730d'];

const hashOf = (id: ContactId) => createHash('sha256').update(Buffer.from(id, 'base64')).digest();
const target = hashOf(idOf(NAME)).readUInt32BE();
/** The logarithm of the XOR distance from the name, from the first 32 bits of the keys. */
const distanceOf = (id: ContactId) => Math.log2(1 + ((hashOf(id).readUInt32BE() ^ target) >>> 0));

async function traceAmongRealNodes() {
  const nodes: Disgover[] = [];
  try {
    while (nodes.length < NODES) {
      const seeds = nodes.slice(0, 1).map(({ contact }) => contact);
      nodes.push(await Disgover.start({ transport: tcp(), seeds, k: K, concurrency: 2, hintBytes: 0 }));
    }
    const farthestFirst = nodes.toSorted((a, b) => distanceOf(b.id) - distanceOf(a.id));
    await farthestFirst[0]?.register({ name: NAME });
    for (const asker of farthestFirst.slice(1)) {
      const { hops, found, steps } = await asker.trace({ name: NAME });
      if (found && hops === 3) return { ids: farthestFirst.map(({ id }) => id), asker: asker.id, steps };
    }
    throw new Error('no lookup took three hops: run the command again');
  } finally {
    await Promise.all(nodes.map((node) => node.close({ timeoutMs: 0 })));
  }
}

const { ids, asker, steps } = await traceAmongRealNodes();
const [farthest, closest] = [ids[0], ids.at(-1)].map((id) => distanceOf(id as ContactId)) as [number, number];

/** Across: how close the node is to the name. The height means nothing, and only keeps the dots apart. */
function placeOf(id: ContactId): [number, number] {
  const closeness = (farthest - distanceOf(id)) / (farthest - closest);
  const height = (hashOf(id).readUInt8(8) / 128 - 1) * SPREAD * (1 - 0.8 * closeness);
  return [Math.round(LEFT + closeness * (RIGHT - LEFT - 40)), Math.round(MIDDLE + height)];
}

const text = (x: number, y: number, words: string, fill: string, anchor = 'middle') =>
  `<text x="${x}" y="${y}" fill="${fill}" text-anchor="${anchor}">${words}</text>`;

function dot(id: ContactId, radius: number, fill: string): string {
  const [x, y] = placeOf(id);
  return `<circle cx="${x}" cy="${y}" r="${radius}" fill="${fill}"/>`;
}

/** The steps that led to the contact, the first one first. */
const way: LookupStep[] = [];
for (let step = steps.find(({ found }) => found); step; step = steps.find(({ id }) => id === way[0]?.toldBy))
  way.unshift(step);

function arrowTo(step: LookupStep): string {
  const [[x1, y1], [x2, y2]] = [placeOf(step.toldBy ?? asker), placeOf(step.id)];
  const line = `<path d="M${x1} ${y1}L${x2} ${y2}" stroke="${BLUE}"`;
  if (!way.includes(step)) return `${line} stroke-dasharray="3 4" opacity=".6"/>${dot(step.id, 4, BLUE)}`;
  const label = text(x2, y2 - 14, `hop ${step.hop}`, BLUE);
  return `${line} stroke-width="2.5" marker-end="url(#tip)"/>${dot(step.id, 6, BLUE)}${label}`;
}

const [askerX, askerY] = placeOf(asker);
const svg = [
  `<svg xmlns="http://www.w3.org/2000/svg" width="${WIDTH}" height="${HEIGHT}" viewBox="0 0 ${WIDTH} ${HEIGHT}" role="img" font-family="Helvetica, Arial, sans-serif" font-size="14">`,
  `<title>A lookup of "${NAME}" among ${NODES} nodes</title>`,
  `<marker id="tip" markerWidth="5" markerHeight="4" refX="7.5" refY="2" orient="auto"><path d="M0 0L5 2L0 4z" fill="${BLUE}"/></marker>`,
  `<g opacity=".55">${ids.map((id) => dot(id, 2.5, GREY)).join('')}</g>`,
  ...steps.map(arrowTo),
  ...ids.slice(-K).map((id) => dot(id, 6, ORANGE)),
  dot(asker, 7, BLUE),
  text(askerX - 14, askerY + 5, 'find()', BLUE, 'end'),
  `<g font-weight="bold" font-size="18">${text(RIGHT, MIDDLE, `"${NAME}"`, ORANGE, 'start')}</g>`,
  text(RIGHT, MIDDLE + 20, `at its ${K} holders`, ORANGE, 'start'),
  `<path d="M${LEFT} ${HEIGHT - 40}H${RIGHT}l-8-4v8l8-4" stroke="${GREY}" fill="${GREY}"/>`,
  text((LEFT + RIGHT) / 2, HEIGHT - 18, `${NODES} nodes, by how close their keys are to the name`, GREY),
  '</svg>\n',
];
writeFileSync(new URL('../docs/lookup.svg', import.meta.url), svg.join('\n'));
