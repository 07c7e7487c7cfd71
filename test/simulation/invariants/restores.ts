/** No point is captured in the middle of a swap, and a restore is green only once a point has its result. */
import { type Execution, hasEnded, keyOf, newestPointAt, type Scenario } from '../world/resources.ts';
import type { World } from '../world/world.ts';

export const restoreRecordName = ({ metadata }: Scenario): string =>
  `antipode-restore-${metadata.namespace}.${metadata.name}`;

function checkNewPoint(world: World, scenario: Scenario): void {
  const { api } = world.cluster(scenario.status?.activeRegion ?? 'west');
  const hold = api.get('ValidatingAdmissionPolicy', '', restoreRecordName(scenario));
  const heldFor = hold && newestPointAt(scenario) - Date.parse(hold.metadata.creationTimestamp ?? '');
  world.judge(
    'half-restored-point',
    heldFor !== undefined &&
      heldFor > 2000 + 2 * world.faults.maxSkewMillis &&
      `${keyOf(scenario)} has a point from a time at which a restore held its PVCs`,
  );
}

function checkResult(world: World, { metadata, spec, status }: Execution): void {
  const scenario = world.objective.api.get('DRScenario', metadata.namespace ?? '', spec?.scenario ?? '') as
    | Scenario
    | undefined;
  if (scenario?.status?.phase !== 'Protected') return;
  const changes = (status?.steps ?? []).filter(({ kind }) =>
    ['Swap', 'Restore', 'PutBack'].includes(kind ?? ''),
  );
  const capturedAt = newestPointAt(scenario) + 2 * world.faults.maxSkewMillis;
  world.judge(
    'restore-not-captured',
    changes.some(({ finishedAt = '' }) => Date.parse(finishedAt) > capturedAt) &&
      `${keyOf(scenario)} is Protected by a point from before ${metadata.name}`,
  );
}

export function watchRestores(world: World): void {
  world.objective.api.onChange(({ old, object }) => {
    if (old === undefined) return;
    if (object.kind === 'DRScenario' && newestPointAt(object as Scenario) > newestPointAt(old as Scenario))
      checkNewPoint(world, object as Scenario);
    if (object.kind !== 'DRExecution' || hasEnded(old as Execution)) return;
    const execution = object as Execution;
    if (execution.spec?.kind === 'Restore' && execution.status?.phase === 'Succeeded')
      checkResult(world, execution);
  });
}
