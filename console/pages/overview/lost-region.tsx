/** The outage banner: the failed region, and how many scenarios need action, are recovering or have recovered. */

import { elapsed, fromRfc3339, type Instant } from '../../../src/domain/base/time.ts';
import { directionOf, type RegionObject } from '../../../src/domain/records/scenario/facts.ts';
import { describeReturn } from '../../../src/domain/views/overview/outage.ts';
import type { AssessedScenario } from '../../../src/domain/views/overview/overview.ts';
import { span } from '../../parts/duration.ts';
import { Message } from '../../parts/notice.tsx';
import { Icon } from '../../parts/state.tsx';
import { exact } from '../../parts/timestamp.ts';
import { regionHref } from '../../route.ts';

interface Props {
  readonly region: RegionObject;
  readonly lines: readonly AssessedScenario[];
  readonly now: Instant;
  /** If several regions are down, only the first banner has the page title. */
  readonly isFirst: boolean;
}

export function LostRegion({ region: { name, status }, lines, now, isFirst }: Props) {
  const due = lines.filter(
    ({ line }) => line.region === name && line.urgency === 'Act' && line.awaitsDns !== true,
  ).length;
  const since = fromRfc3339(status.failingSince ?? status.verdictSince ?? '') ?? now;
  const returned = describeReturn({ name, status }, now);
  const Heading = isFirst ? 'h1' : 'h2';
  return (
    <section class="alarm" aria-labelledby={`lost-${name}`}>
      <div class="alarm-head">
        <Icon mark={returned === undefined ? 'fail' : 'warn'} />
        <div>
          <Heading id={`lost-${name}`} tabIndex={-1}>
            {name} is {returned === undefined ? 'down' : 'recovering'}
          </Heading>
          {returned === undefined ? (
            <p>
              since {exact(since, now)} UTC, {span(elapsed(since, now))} ago.{' '}
              <Message text={status.message ?? ''} />
            </p>
          ) : (
            <p>{returned}.</p>
          )}
        </div>
      </div>
      <Tally region={name} lines={lines} />
      {/* A single scenario has its button in the list. */}
      <a class={due > 1 ? 'button danger' : 'button'} href={regionHref(name)}>
        {due > 1 ? `Fail over ${name}…` : 'View the timeline'}
      </a>
    </section>
  );
}

const hasFailedOverFrom = (
  { status: { placement } }: AssessedScenario['scenario'],
  region: string,
): boolean =>
  placement?.left?.region === region &&
  placement.departure !== undefined &&
  placement.departure.lossless !== true;

function Tally({ region, lines }: { region: string; lines: readonly AssessedScenario[] }) {
  const affected = lines.filter(
    ({ scenario, line }) =>
      directionOf(scenario).from === region || line.region === region || hasFailedOverFrom(scenario, region),
  );
  // Replication is reversed soon after a failover, and the scenario can then be in any state.
  const away = affected.filter(({ line }) => line.region !== region && line.urgency !== 'Act');
  const running = affected.filter((one) => one.line.urgency === 'Busy' && !away.includes(one)).length;
  const waiting = affected.filter(({ line }) => line.urgency === 'Act').length;
  const withoutRecoveryRegion = lines.filter(
    (one) => !affected.includes(one) && one.line.recovery === region,
  ).length;
  const others = Object.entries({
    recovering: running,
    'failed over': away.length,
    [`still in ${region}`]: affected.length - waiting - running - away.length,
    'without a recovery region': withoutRecoveryRegion,
    'not affected': lines.length - affected.length - withoutRecoveryRegion,
  }).filter(([, number]) => number > 0);
  return (
    <ul class="tally">
      {waiting > 0 && (
        <li class="act">
          <b>{waiting}</b> {waiting === 1 ? 'needs' : 'need'} action
        </li>
      )}
      {others.map(([label, number]) => (
        <li key={label}>
          <b>{number}</b> {label}
        </li>
      ))}
    </ul>
  );
}
