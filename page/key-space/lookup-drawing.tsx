// Draws the steps of `node.trace` in the key space. The explorer and the agent's page both use it.

import { type Arrow, KeySpace, type KeySpaceProps } from './key-space.tsx';

/** The fields of `LookupStep` that are drawn. */
export interface Step {
  readonly type: 'answered' | 'failed';
  readonly id: string;
  readonly toldBy?: string;
  readonly found?: unknown;
}

interface LookupDrawingProps
  extends Pick<KeySpaceProps, 'origin' | 'originName' | 'ids' | 'nameOf' | 'onSelect'> {
  readonly asker: string;
  readonly steps: readonly Step[];
  /** How many of the steps have happened. Default: all. */
  readonly shown?: number;
  /** Drawn over the steps. The nodes at their ends are named. */
  readonly otherArrows?: readonly Arrow[];
  readonly classOf?: KeySpaceProps['classOf'];
}

export function LookupDrawing({
  asker,
  steps,
  shown = steps.length,
  classOf,
  otherArrows = [],
  ...props
}: LookupDrawingProps) {
  const past = steps.slice(0, shown);
  const way = wayTo(past.at(-1), past);
  const classOfStep = (step: Step) => `${step.type}${way.includes(step) ? ' on-way' : ''}`;
  const classes = new Map(past.map((step) => [step.id, classOfStep(step)])).set(asker, 'asker');
  const named = new Set([
    asker,
    ...way.map(({ id }) => id),
    ...otherArrows.flatMap(({ from, to }) => [from, to]),
  ]);
  const arrows = past.map((step) => ({ from: step.toldBy ?? asker, to: step.id, class: classOfStep(step) }));
  return (
    <KeySpace
      {...props}
      description={`${props.nameOf(asker)} has asked ${past.map(({ id }) => props.nameOf(id)).join(', ') || 'no node'}.`}
      classOf={(id) => `${classes.get(id) ?? ''} ${classOf?.(id) ?? ''}`}
      named={[...named]}
      arrows={[...arrows, ...otherArrows]}
    />
  );
}

/** The steps that have led to `last`, each of which has named the next. */
export function wayTo(last: Step | undefined, steps: readonly Step[]): readonly Step[] {
  const way: Step[] = [];
  for (let step = last; step && !way.includes(step); step = steps.find(({ id }) => id === way[0]?.toldBy))
    way.unshift(step);
  return way;
}
