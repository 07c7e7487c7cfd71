/** The overview page: the protection status of all scenarios and, during an outage, its impact and next actions. */

import { elapsed, fromRfc3339, type Instant } from '../../../src/domain/base/time.ts';
import {
  directionOf,
  gatherScenarioFacts,
  isLost,
  type RegionObject,
} from '../../../src/domain/records/scenario/facts.ts';
import { groupByCause, linesOf } from '../../../src/domain/views/overview/causes.ts';
import { describeReturn } from '../../../src/domain/views/overview/outage.ts';
import { type AssessedScenario, assessAll } from '../../../src/domain/views/overview/overview.ts';
import { isRecoverable } from '../../../src/domain/views/overview/region-failure-impact.ts';
import { useWorld } from '../../live/use-live.ts';
import type { World } from '../../live/world.ts';
import { count } from '../../parts/names.ts';
import { Message } from '../../parts/notice.tsx';
import { Title } from '../../parts/section.tsx';
import { Icon } from '../../parts/state.tsx';
import { exact, span } from '../../parts/timestamp.ts';
import { regionHref } from '../../route.ts';
import { Regions } from './regions.tsx';
import { Scenarios } from './scenarios.tsx';

export function Overview() {
  const world = useWorld();
  const causes = groupByCause(assessAll(world), world);
  const lines = linesOf(causes);
  const lost = world.regions.filter(isLost);

  // During an outage, the scenarios come before the regions.
  const regions = <Regions key="regions" world={world} />;
  return (
    <>
      {lost.length === 0 && <Summary facts={world} lines={lines} />}
      {lost.map((region, i) => (
        <LostRegion key={region.name} region={region} lines={lines} now={world.now} isFirst={i === 0} />
      ))}
      {lost.length === 0 && regions}
      <Scenarios causes={causes} world={world} />
      {lost.length > 0 && regions}
    </>
  );
}

function Summary({ lines, facts }: { lines: readonly AssessedScenario[]; facts: World }) {
  if (facts.liveness?.state === 'Stale') return <Title>Protection cannot be confirmed</Title>;
  const recoverable = lines.filter(({ scenario }) =>
    isRecoverable(gatherScenarioFacts(scenario, facts)),
  ).length;
  const [act, broken, moved] = (['Act', 'Broken', 'Moved'] as const).map(
    (urgency) => lines.filter(({ line }) => line.urgency === urgency).length,
  );
  return (
    <header class="page-head">
      <Title>
        {titleOf(lines.length, recoverable, act ?? 0, broken ?? 0, moved ?? 0)}
        {facts.onlyNamespace !== undefined && ` in namespace ${facts.onlyNamespace}`}
      </Title>
      {lines.length > 0 && (
        <p>
          {recoverable} of {lines.length} could be recovered now with all data, within the RPO and RTO.
        </p>
      )}
    </header>
  );
}

function titleOf(all: number, recoverable: number, act: number, broken: number, moved: number): string {
  if (all === 0) return 'Nothing is protected yet';
  if (act > 0) return `${count(act, 'scenario needs', 'scenarios need')} action`;
  if (broken > 0)
    return `${count(broken, 'scenario would miss its', 'scenarios would miss their')} objectives`;
  if (moved > 0) return `${count(moved, 'scenario is', 'scenarios are')} not protected`;
  if (recoverable < all)
    return `${count(all - recoverable, 'scenario is', 'scenarios are')} not known to be recoverable`;
  return 'All scenarios meet their objectives';
}

interface Props {
  readonly region: RegionObject;
  readonly lines: readonly AssessedScenario[];
  readonly now: Instant;
  /** If several regions are down, only the first banner has the page title. */
  readonly isFirst: boolean;
}

/**
 * The outage banner: the failed region, and how many scenarios need action, are recovering or have recovered.
 */
function LostRegion({ region: { name, status }, lines, now, isFirst }: Props) {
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
