/** The timeline of recovery points. Each marker has a description, and links to its row in the table. */
import type { RefObject, TargetedKeyboardEvent } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import type { PointStatus } from '../../../src/api/v1alpha1/dr-scenario-points.ts';
import type { Instant, Millis } from '../../../src/domain/base/time.ts';
import { span } from '../../parts/timestamp.ts';
import {
  describeMark,
  lacksData,
  type Mark,
  marksOf,
  oldestLoss,
  scaleTo,
  stateOf,
  ticksTo,
} from './point-marks.ts';

interface Props {
  /** Newest first. */
  readonly points: readonly PointStatus[];
  readonly keepOf: (name: string) => string | undefined;
  readonly rpo: Millis | undefined;
  readonly now: Instant;
  readonly onChoose: (names: readonly string[]) => void;
}

/** The width of a marker in pixels, large enough to click. */
const MARKER_WIDTH = 26;
/** The width of an axis label in pixels. */
const LABEL_WIDTH = 56;

export function PointLine({ points, keepOf, rpo, now, onChoose }: Props) {
  const root = useRef<HTMLDivElement>(null);
  const width = useWidth(root);
  // The timeline is frozen while a marker has the focus or the pointer.
  const [at, setAt] = useState<{ readonly name: string | undefined; readonly since: Instant }>();
  const moment = at?.since ?? now;
  const marks = marksOf(points, moment, width / MARKER_WIDTH);
  const oldest = oldestLoss(points, moment);
  const placeOf = scaleTo(oldest);
  const pointed = marks.find((mark) => nameOf(mark) === at?.name);
  return (
    <>
      <div class="point-line">
        <div ref={root}>
          {rpo !== undefined && (
            <span class="within" style={{ left: `${placeOf(rpo)}%` }} aria-hidden="true">
              RPO
            </span>
          )}
          {ticksTo(oldest, width / LABEL_WIDTH).map((tick) => (
            <span key={tick} class="tick" style={{ left: `${placeOf(tick)}%` }} aria-hidden="true">
              {span(tick)}
            </span>
          ))}
          <div
            role="group"
            aria-label="Recovery points from the oldest to the newest; arrow keys move between them"
          >
            {marks.map((mark) => (
              <button
                type="button"
                key={nameOf(mark)}
                class={`point ${classOf(mark, keepOf)}`}
                style={{ left: `${mark.place}%` }}
                aria-label={describeMark(mark, keepOf, now)}
                tabIndex={mark === (pointed ?? marks.at(-1)) ? 0 : -1}
                onFocus={() => setAt({ name: nameOf(mark), since: moment })}
                onBlur={() => setAt(undefined)}
                onMouseEnter={() => setAt({ name: nameOf(mark), since: moment })}
                onMouseLeave={() => setAt(undefined)}
                onKeyDown={move}
                onClick={() => onChoose(mark.points.map(({ name }) => name))}
              >
                {mark.points.length > 1 && mark.points.length}
              </button>
            ))}
          </div>
        </div>
      </div>
      {/* Repeats the marker's accessible name for sighted users. */}
      <p class="point-words" aria-hidden="true">
        <bdi>
          {pointed === undefined
            ? 'Recovery points by age, oldest first. Select a marker to go to its row.'
            : describeMark(pointed, keepOf, now)}
        </bdi>
      </p>
    </>
  );
}

const nameOf = ({ points }: Mark): string | undefined => points[0]?.name;

function classOf({ points }: Mark, keepOf: Props['keepOf']): string {
  const [first] = points;
  const state = points.length > 1 || first === undefined ? 'several' : stateOf(first);
  const isKept = points.some(({ name }) => keepOf(name) !== undefined);
  return `${state} ${isKept ? 'kept' : ''} ${points.some(lacksData) ? 'lacks-data' : ''}`;
}

function move(event: TargetedKeyboardEvent<HTMLButtonElement>): void {
  const mark = event.currentTarget;
  const next = { ArrowLeft: mark.previousElementSibling, ArrowRight: mark.nextElementSibling }[event.key];
  if (!(next instanceof HTMLElement)) return;
  event.preventDefault();
  next.focus();
}

function useWidth(of: RefObject<HTMLElement | null>): number {
  const [width, setWidth] = useState(300);
  useEffect(() => {
    if (of.current === null) return;
    const observer = new ResizeObserver(([entry]) => entry && setWidth(entry.contentRect.width));
    observer.observe(of.current);
    return () => observer.disconnect();
  }, [of]);
  return width;
}

const LEGEND = [
  ['copied', 'not verified'],
  ['verified', 'verified'],
  ['proven', 'tested'],
  ['verified kept', 'kept'],
  ['verified lacks-data', 'data missing'],
] as const;

/** The legend of the marker shapes. */
export const PointLegend = () => (
  <span class="legend quiet" aria-hidden="true">
    {LEGEND.map(([look, words]) => (
      <span key={look}>
        <i class={`point ${look}`} /> {words}
      </span>
    ))}
  </span>
);
