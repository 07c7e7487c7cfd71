/** The page of a region: what would return after its failure, what is not protected, and the operations on all of it. */
import { useEffect, useMemo, useState } from 'preact/hooks';
import { hasEnded } from '../../../src/domain/records/journal/ended.ts';
import { moves } from '../../../src/domain/records/journal/plan-kind.ts';
import { subjectOf } from '../../../src/domain/records/journal/step-kinds.ts';
import { isLost } from '../../../src/domain/records/scenario/facts.ts';
import { type GroupRequest, isDueFor } from '../../../src/domain/views/region/group.ts';
import {
  coverageEntries,
  describeCoverageOf,
  type PolicyObject,
  planRegion,
} from '../../../src/domain/views/region/plan.ts';
import type { ConsoleExecution } from '../../live/executions.ts';
import { messageOf } from '../../live/requests.ts';
import { useLive, useWorld } from '../../live/use-live.ts';
import type { World } from '../../live/world.ts';
import { Button } from '../../parts/button.tsx';
import { Problem } from '../../parts/field.tsx';
import { Ago } from '../../parts/figures.tsx';
import { Message, Paragraphs } from '../../parts/notice.tsx';
import { Section, Title } from '../../parts/section.tsx';
import { State } from '../../parts/state.tsx';
import { CompactTable } from '../../parts/table.tsx';
import { executionHref } from '../../route.ts';
import { Outcome } from '../execution/outcome.tsx';
import { History } from '../scenario/history.tsx';
import { GroupDialog } from './group-dialog.tsx';
import { LeftOut } from './plan-table.tsx';
import { groupRows, plannedRow, separateFailovers } from './recovery-rows.ts';
import { RecoveryTimeline } from './recovery-timeline.tsx';

const OPERATIONS = [
  ['Failover', 'Fail over'],
  ['Switchover', 'Switch over'],
  ['Failback', 'Fail back'],
  ['Test', 'Test'],
] as const;
const POLICY_POLL_MILLIS = 20_000;

export function Region({ name }: { name: string }) {
  const world = useWorld();
  const { policies, problem } = usePolicies();
  const [open, setOpen] = useState<(typeof OPERATIONS)[number]>();
  const requestOf = (kind: GroupRequest['kind']): GroupRequest => ({
    kind,
    namespace: '',
    group: { region: name, allNamespaces: true },
  });
  const plan = useMemo(() => planRegion(requestOf('Failover'), world, policies), [world.now, policies]);
  const isDown = isLost(world.regions.find((region) => region.name === name));
  const possible = OPERATIONS.filter(
    ([kind]) =>
      (kind === 'Failover' || !isDown) &&
      world.scenarios.some((scenario) => isDueFor(requestOf(kind), scenario)),
  );
  const entries = [...coverageEntries(name, policies), ...coverageEntries(name, policies, 'objects')];
  const executions = world.executions
    .filter(({ spec }) => spec.group?.region === name)
    .toSorted((a, b) => b.createdAt - a.createdAt);
  const running = executions.filter(({ status }) => status.phase === 'Running');
  const move = running.find(({ spec }) => moves(spec.kind));
  const isBusy =
    running.length > 0 ||
    world.executions.some(
      ({ spec, status }) =>
        spec.kind === 'Failover' && status.phase === 'Running' && status.plan?.sourceRegion === name,
    );
  const moving = new Set(move?.status.steps?.map(subjectOf));
  const remaining = plan.scenarios.filter(({ key }) => !moving.has(key));
  const summary = plan.scenarios.length === 0 ? 'No protected application runs here' : plan.summary;
  const recovery = <LastRecovery key="recovery" region={name} groups={executions} world={world} />;
  return (
    <>
      <header class="page-head">
        <Title>{name}</Title>
        <p>
          {world.liveness?.state === 'Stale' && 'This needs a running operator: '}
          {move === undefined ? summary : `${move.spec.kind}: ${move.status.message ?? 'starting'}`}.
        </p>
      </header>
      <div class="buttons actions">
        {possible.map((operation) => (
          <Button
            key={operation[0]}
            variant={isDown && remaining.length > 0 ? 'danger' : ''}
            onClick={() => setOpen(operation)}
          >{`${operation[1]}…`}</Button>
        ))}
      </div>
      {isBusy && recovery}
      {remaining.length > 0 && (
        <RecoveryTimeline id="order" title="Plan for a failover" rows={remaining.map(plannedRow)} />
      )}
      {!isBusy && recovery}
      {plan.leftOut.length > 0 && (
        <Section id="left-out" title="Left out of a failover">
          <LeftOut scenarios={plan.leftOut} />
        </Section>
      )}
      <Section id="coverage" title="Coverage">
        <Problem id="policies" text={problem} />
        {problem === undefined && <Paragraphs texts={describeCoverageOf(name, policies, world.now)} />}
        <CompactTable
          label="Namespaces and PVCs that are not protected"
          rows={entries}
          rowKey={(entry) => entry.name}
          columns={{
            Name: (entry) => entry.name,
            State: ({ state }) => <State mark={state === 'Ignored' ? 'none' : 'warn'}>{state}</State>,
            Cause: ({ message }) => <Message text={message} />,
          }}
        />
      </Section>
      {executions.length > 0 && <History executions={executions} />}
      {open && (
        <GroupDialog
          request={requestOf(open[0])}
          verb={open[1]}
          policies={policies}
          onLeave={() => setOpen(undefined)}
        />
      )}
    </>
  );
}

function usePolicies(): { readonly policies: readonly PolicyObject[]; readonly problem?: string } {
  const live = useLive();
  const [state, setState] = useState<ReturnType<typeof usePolicies>>({ policies: [] });
  useEffect(() => {
    const read = (): void =>
      void live.policies().then(
        (policies) => setState({ policies }),
        (error: unknown) => setState({ policies: [], problem: messageOf(error) }),
      );
    read();
    const timer = setInterval(read, POLICY_POLL_MILLIS);
    return () => clearInterval(timer);
  }, [live]);
  return state;
}

interface Props {
  readonly region: string;
  /** The executions on the whole region, newest first. */
  readonly groups: readonly ConsoleExecution[];
  readonly world: World;
}

/** The timeline of the operation that is running on a region, or else of its last one. */
function LastRecovery({ region, groups, world }: Props) {
  const started = groups.filter(({ status }) => status.steps !== undefined && status.phase !== 'Refused');
  const running = started.find((one) => !hasEnded(one));
  const group = running ?? started[0];
  const separate = running === undefined ? separateFailovers(region, world) : undefined;
  if (separate !== undefined && Date.parse(separate.since) > (group?.createdAt ?? 0))
    return (
      <RecoveryTimeline id="recovery" title="Failovers in the last outage" rows={separate.rows}>
        <p class="outcome">
          Times count from when {region} was marked Failed, <Ago at={separate.since} />
        </p>
      </RecoveryTimeline>
    );
  if (group === undefined) return null;
  const title = `${running ? 'Current' : 'Last'} ${group.spec.kind.toLowerCase()}`;
  return (
    <RecoveryTimeline id="recovery" title={title} rows={groupRows(group, world)}>
      <p class="outcome">
        <Outcome execution={group} />, started <Ago at={group.status.startedAt} />.{' '}
        <a href={executionHref(group)}>{running ? 'View and control' : 'View report'}</a>
      </p>
    </RecoveryTimeline>
  );
}
