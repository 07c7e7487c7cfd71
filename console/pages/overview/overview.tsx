/** The overview page: the protection status of all scenarios and, during an outage, its impact and next actions. */

import { gatherScenarioFacts, isLost } from '../../../src/domain/records/scenario/facts.ts';
import { groupByCause } from '../../../src/domain/views/overview/causes.ts';
import { type AssessedScenario, assessAll } from '../../../src/domain/views/overview/overview.ts';
import { isRecoverable } from '../../../src/domain/views/overview/region-failure-impact.ts';
import { useWorld } from '../../live/use-live.ts';
import type { World } from '../../live/world.ts';
import { count } from '../../parts/names.ts';
import { Title } from '../../parts/section.tsx';
import { linesOf } from './grouped-lines.ts';
import { LostRegion } from './lost-region.tsx';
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
      <Title>{titleOf(lines.length, recoverable, act ?? 0, broken ?? 0, moved ?? 0)}</Title>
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
