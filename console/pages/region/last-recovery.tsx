/** The timeline of the operation that is running on a region, or else of its last one. */
import { hasEnded } from '../../../src/domain/records/journal/ended.ts';
import type { ConsoleExecution } from '../../live/executions.ts';
import type { World } from '../../live/world.ts';
import { Ago } from '../../parts/figures.tsx';
import { executionHref } from '../../route.ts';
import { Outcome } from '../execution/outcome.tsx';
import { groupRows, separateFailovers } from './recovery-rows.ts';
import { RecoveryTimeline } from './recovery-timeline.tsx';

interface Props {
  readonly region: string;
  /** The executions on the whole region, newest first. */
  readonly groups: readonly ConsoleExecution[];
  readonly world: World;
}

export function LastRecovery({ region, groups, world }: Props) {
  const started = groups.filter(({ status }) => status.steps !== undefined && status.phase !== 'Refused');
  const running = started.find((one) => !hasEnded(one));
  const group = running ?? started[0];
  const separate = running === undefined ? separateFailovers(region, world) : undefined;
  if (separate !== undefined && Date.parse(separate.since) > (group?.createdAt ?? 0))
    return (
      <RecoveryTimeline id="recovery" title="Failovers in the last outage" rows={separate.rows}>
        <p class="outcome">
          Times count from when {region} was marked Failed, <Ago at={separate.since} now={world.now} />
        </p>
      </RecoveryTimeline>
    );
  if (group === undefined) return null;
  const title = `${running ? 'Current' : 'Last'} ${group.spec.kind.toLowerCase()}`;
  return (
    <RecoveryTimeline id="recovery" title={title} rows={groupRows(group, world)}>
      <p class="outcome">
        <Outcome execution={group} />, started <Ago at={group.status.startedAt} now={world.now} />.{' '}
        <a href={executionHref(group)}>{running ? 'View and control' : 'View report'}</a>
      </p>
    </RecoveryTimeline>
  );
}
