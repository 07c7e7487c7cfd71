/** The first thing read at night: what is lost, what recovers by itself, what waits for a person. */
import type { Urgency } from '../../../src/domain/overview/assessment.ts';
import { directionOf, type RegionObject } from '../../../src/domain/overview/facts.ts';
import type { Judged } from '../../../src/domain/overview/overview.ts';
import { elapsed, fromRfc3339, type Instant } from '../../../src/domain/time.ts';
import { exact } from '../../parts/moment.ts';
import { withStop } from '../../parts/names.ts';
import { span } from '../../parts/span.ts';
import { Icon } from '../../parts/state.tsx';
import { FAILOVERS } from '../../route.ts';

interface Props {
  readonly region: RegionObject;
  readonly lines: readonly Judged[];
  readonly now: Instant;
  /** Of several, only one is the title of the page, and has what is to be done. */
  readonly isFirst: boolean;
  /** So many scenarios, of all lost regions, are to be failed over by a person. */
  readonly due: number;
}

export function LostRegion({ region: { name, status }, lines, now, isFirst, due }: Props) {
  const since = fromRfc3339(status.failingSince ?? status.verdictSince ?? '') ?? now;
  const Heading = isFirst ? 'h1' : 'h2';
  return (
    <section class="alarm" aria-labelledby={`lost-${name}`}>
      <div class="alarm-head">
        <Icon mark="fail" />
        <div>
          <Heading id={`lost-${name}`} tabIndex={-1}>
            {name} is lost
          </Heading>
          <p>
            since {exact(since, now)} UTC, {span(elapsed(since, now))} ago.{' '}
            <bdi>{withStop(status.message ?? '')}</bdi>
          </p>
        </div>
      </div>
      <Tally region={name} lines={lines} />
      {/* A single one has its button in the list. */}
      {isFirst && due > 1 && (
        <a class="button danger" href={FAILOVERS}>
          Fail over {due} scenarios…
        </a>
      )}
    </section>
  );
}

function Tally({ region, lines }: { region: string; lines: readonly Judged[] }) {
  const hit = lines.filter(
    ({ scenario, line }) => directionOf(scenario).from === region || line.region === region,
  );
  const of = (urgency: Urgency) => hit.filter(({ line }) => line.urgency === urgency).length;
  const [waiting, running, back] = [of('Act'), of('Busy'), of('Moved')];
  const bare = lines.filter((one) => !hit.includes(one) && one.line.recovery === region).length;
  return (
    <ul class="tally">
      <li class={waiting > 0 ? 'act' : ''}>
        <b>{waiting}</b> {waiting === 1 ? 'waits' : 'wait'} for you
      </li>
      <li>
        <b>{running}</b> {running === 1 ? 'recovers by itself' : 'recover by themselves'}
      </li>
      <li>
        <b>{back}</b> {back === 1 ? 'is' : 'are'} back
      </li>
      <li>
        <b>{lines.length - hit.length}</b> {lines.length - hit.length === 1 ? 'runs' : 'run'} elsewhere
        {bare > 0 && `, ${bare} of them without a recovery region`}
      </li>
    </ul>
  );
}
