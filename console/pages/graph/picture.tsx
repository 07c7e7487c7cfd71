/** The graph as a layered diagram, with the first units on the left. */
import type { TargetedKeyboardEvent } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { GraphRecord } from '../../../src/domain/graph/render/record.ts';
import { type Drawing, link, nearest } from './drawing.ts';
import type { ToDraw } from './sketch.ts';
import { useFocusOn, type ViewProps } from './use-choice.ts';

export function Picture({ record, matches, choice }: ViewProps) {
  const drawing = useDrawing({ record, open: choice.open });
  const root = useFocusOn(choice.wanted);
  return (
    <div class="picture" ref={root}>
      {drawing === undefined ? (
        <p class="quiet">Drawing… The list view is available now.</p>
      ) : drawing === 'failed' ? (
        <p>The diagram could not be drawn. The list view has the same content.</p>
      ) : (
        <Sheet drawing={drawing} record={record} matches={matches} choice={choice} />
      )}
    </div>
  );
}

function Sheet({ drawing, record, matches, choice }: ViewProps & { readonly drawing: Drawing }) {
  const { width, height, frames, lines } = drawing;
  return (
    <div
      class="sheet"
      style={{ width: `${width}px`, height: `${height}px` }}
      role="group"
      aria-label="Units in recovery order; arrow keys move between them"
    >
      <svg width={width} height={height} aria-hidden="true">
        {frames.map((frame) => (
          <g key={`${frame.x} ${frame.y}`}>
            <rect x={frame.x} y={frame.y} width={frame.width} height={frame.height} />
            <text x={frame.x + 8} y={frame.y + 17}>
              {frame.title}
            </text>
          </g>
        ))}
        {lines.map(({ path, isOnLongestPath }) => (
          <path key={path} d={path} class={isOnLongestPath ? 'on-path' : undefined} />
        ))}
        {linesOf(choice.unit, record, drawing).map((path) => (
          <path key={path} d={path} class="chosen" />
        ))}
      </svg>
      <Boxes drawing={drawing} matches={matches} choice={choice} />
    </div>
  );
}

/** All edges of the selected unit, including the transitive ones that are otherwise hidden. */
function linesOf(unit: string | undefined, { edges }: GraphRecord, { boxes }: Drawing): readonly string[] {
  if (unit === undefined) return [];
  const boxOf = new Map(boxes.flatMap((box) => box.units.map((id) => [id, box] as const)));
  const own = boxOf.get(unit);
  if (own === undefined) return [];
  const paths = edges.flatMap(({ from, to }) => {
    const other = boxOf.get(from === unit ? to : from);
    if ((from !== unit && to !== unit) || other === undefined) return [];
    return from === unit ? link(other.outer, own) : link(own, other.outer);
  });
  return [...new Set(paths)];
}

type BoxesProps = Pick<ViewProps, 'matches' | 'choice'> & { readonly drawing: Drawing };

function Boxes({ drawing: { boxes }, matches, choice }: BoxesProps) {
  // A roving tabindex: Tab stops here once, and the arrow keys move to the nearest box.
  const stop = boxes.find(({ units }) => units.includes(choice.unit ?? '')) ?? boxes[0];
  const move = (event: TargetedKeyboardEvent<HTMLButtonElement>, i: number): void => {
    const next = nearest(boxes, i, event.key);
    if (next === undefined) return;
    event.preventDefault();
    event.currentTarget.parentElement?.querySelectorAll('button')[next]?.focus();
  };
  return (
    <>
      {boxes.map((box, i) => {
        const [first = ''] = box.units;
        const isFound = matches !== undefined && box.units.some((unit) => matches.has(unit));
        return (
          <button
            type="button"
            key={`${box.folded ?? ''} ${first}`}
            class={`unit ${box.isOnLongestPath ? 'on-path' : ''} ${isFound ? 'found' : ''}`}
            data-unit={box.folded === undefined ? first : undefined}
            aria-expanded={box.folded === undefined ? undefined : false}
            aria-pressed={box.folded === undefined ? first === choice.unit : undefined}
            tabIndex={box === stop ? 0 : -1}
            style={{ left: `${box.x}px`, top: `${box.y}px` }}
            onClick={() =>
              box.folded === undefined ? choice.choose(first) : choice.unfold(box.folded, first)
            }
            onKeyDown={(event) => move(event, i)}
          >
            <b>{box.title}</b> <span>{box.about}</span>
          </button>
        );
      })}
    </>
  );
}

declare global {
  interface Window {
    /** Not available in all browsers, and missing from TypeScript's DOM types. */
    readonly trustedTypes?: {
      createPolicy: (
        name: string,
        rules: { readonly createScriptURL: (url: string) => string },
      ) => { createScriptURL: (url: string) => string };
    };
  }
}

const SCRIPT = 'graph-layout.js';
/** Under a Trusted Types policy, this is the only script URL that the page may start. */
const trustedScriptUrl = window.trustedTypes
  ?.createPolicy('antipode-graph', { createScriptURL: () => SCRIPT })
  .createScriptURL(SCRIPT);

/**
 * Runs the graph layout in a web worker, which is loaded when the first diagram is shown.
 * @returns the previous drawing while a new one is computed, or `failed` if the worker fails
 */
function useDrawing({ record, open }: ToDraw): Drawing | 'failed' | undefined {
  const [drawing, setDrawing] = useState<Drawing | 'failed'>();
  useEffect(() => {
    const worker = new Worker(trustedScriptUrl ?? SCRIPT, { type: 'module' });
    worker.addEventListener('message', ({ data }: MessageEvent<Drawing>) => setDrawing(data));
    worker.addEventListener('error', () => setDrawing('failed'));
    const { units, edges, longestPath } = record;
    const toDraw: ToDraw = { record: { units, edges, longestPath }, open };
    worker.postMessage(toDraw, []);
    return () => worker.terminate();
  }, [record, open]);
  return drawing;
}
