// Draws nodes by their XOR distance from one key, with arrows between them.

import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import { bandsAround } from './keys.ts';
import { layoutOf, type Point } from './layout.ts';

export interface Arrow {
  readonly from: string;
  readonly to: string;
  readonly class: string;
  /** Written on the middle of the arrow. */
  readonly label?: string;
}

export interface KeySpaceProps {
  /** The id from which distances are measured. */
  readonly origin: string;
  readonly originName: string;
  readonly ids: readonly string[];
  readonly nameOf: (id: string) => string;
  readonly classOf: (id: string) => string;
  /** The nodes whose names are written out. */
  readonly named?: readonly string[];
  readonly arrows?: readonly Arrow[];
  readonly description: string;
  readonly onSelect?: ((id: string) => void) | undefined;
}

/** How far the control point of an arrow is from the straight line. The arrow itself gets half as far. */
const BEND = 1 / 6;
const MAX_LABEL = 9;
const shortened = (text: string) =>
  [...text].length > MAX_LABEL ? `${[...text].slice(0, MAX_LABEL - 1).join('')}…` : text;

export function KeySpace(props: KeySpaceProps) {
  const { origin, originName, ids, nameOf, classOf, named = [], arrows = [], onSelect } = props;
  const [figure, width] = useWidth();
  const layout = useMemo(() => layoutOf(bandsAround(origin, ids), width), [origin, ids, width]);
  const at = (id: string) => layout.points.get(id) ?? layout.origin;
  return (
    <figure class="key-space" ref={figure}>
      <svg viewBox={`0 0 ${width} ${layout.height}`} role="img" aria-label={props.description}>
        {layout.areas.map(({ band, label, ...box }, index) => (
          <g
            key={band.sharedBits}
            class={index % 2 === 0 ? 'band shaded' : 'band'}
            data-shared={band.sharedBits}
          >
            <rect {...box} />
            <text {...label}>{band.sharedBits}</text>
            {band.ids.map((id) => (
              // biome-ignore lint/a11y/noStaticElementInteractions: the keyboard has a list of the same nodes.
              <g
                key={id}
                class={`dot ${classOf(id)}`}
                data-id={id}
                transform={moveTo(at(id))}
                onClick={() => onSelect?.(id)}
              >
                <title>{nameOf(id)}</title>
                <circle class="halo" r={layout.cell / 2} />
                <circle class="core" r={3} />
                <path d="M-5-5L5 5M-5 5L5-5" />
              </g>
            ))}
          </g>
        ))}
        {arrows.map(({ from, to, class: name }) => (
          <path
            key={`${from} ${to}`}
            class={`arrow ${name}`}
            data-from={from}
            data-to={to}
            d={curve(at(from), at(to))}
          />
        ))}
        {arrows.map(
          ({ from, to, label }) =>
            label && (
              <text
                key={`${from} ${to}`}
                class="name label"
                transform={moveTo(besideMiddle(at(from), at(to), BEND / 2))}
              >
                {label}
              </text>
            ),
        )}
        {named.map((id) => (
          <text
            key={id}
            class="name"
            transform={moveTo(at(id))}
            {...(layout.isUpright ? { x: 13, 'text-anchor': 'start' } : { y: -19 })}
          >
            {shortened(nameOf(id))}
          </text>
        ))}
        <g class="origin" transform={moveTo(layout.origin)}>
          <path d="M0-9L9 0L0 9L-9 0z" />
          <text y={22}>{shortened(originName)}</text>
        </g>
      </svg>
      <figcaption>
        Leading bits that a node’s key shares with the key of <bdi>{originName}</bdi>. Each further bit halves
        the distance.
      </figcaption>
    </figure>
  );
}

const moveTo = ({ x, y }: Point) => `translate(${x} ${y})`;

/** A point beside the middle of a line, at `share` of its length. */
const besideMiddle = (from: Point, to: Point, share: number): Point => ({
  x: (from.x + to.x) / 2 - (to.y - from.y) * share,
  y: (from.y + to.y) / 2 + (to.x - from.x) * share,
});

/** A bent arrow that ends just before its node. Straight ones would hide each other on the grid. */
function curve(from: Point, to: Point): string {
  const bend = besideMiddle(from, to, BEND);
  const angle = Math.atan2(bend.y - to.y, bend.x - to.x);
  const back = (length: number, turn = 0) =>
    `${to.x + length * Math.cos(angle + turn)} ${to.y + length * Math.sin(angle + turn)}`;
  return `M${from.x} ${from.y}Q${bend.x} ${bend.y} ${back(9)}M${back(17, 0.25)}L${back(9)}L${back(17, -0.25)}`;
}

function useWidth() {
  const element = useRef<HTMLElement>(null);
  const [width, setWidth] = useState(800);
  useLayoutEffect(() => {
    const measure = () => setWidth((before) => element.current?.clientWidth || before);
    measure();
    addEventListener('resize', measure);
    return () => removeEventListener('resize', measure);
  }, []);
  return [element, width] as const;
}
