/** What the target of a move acknowledged before a rollback stays on a volume, and no report says that nothing was lost. */
import { type AcknowledgedWrite, hasReceipt, runInClusterClient } from '../world/in-cluster-client.ts';
import { type Execution, hasEnded, keyOf } from '../world/resources.ts';
import type { World } from '../world/world.ts';

const ROUND_MILLIS = 10_000;

const isOnItsClaim = (write: AcknowledgedWrite): boolean => {
  const disk = write.region.diskOf(write.application, write.claim);
  return disk !== undefined && hasReceipt(disk, write);
};

export function watchRollbacks(world: World): void {
  const acknowledged: AcknowledgedWrite[] = [];
  const rolledBack: AcknowledgedWrite[] = [];
  /** Those that neither are the application's data again, nor were given up. */
  const owed = new Set<AcknowledgedWrite>();
  const givenUp = new WeakSet<AcknowledgedWrite>();
  runInClusterClient(world, (write) => acknowledged.push(write));

  const checkVolumes = (): void => {
    for (const write of owed) {
      const { receipt, application, claim, region } = write;
      if (givenUp.has(write)) owed.delete(write);
      else
        world.judge(
          'rollback-destroyed-writes',
          ![...region.disks.values()].some((disk) => hasReceipt(disk, write)) &&
            `${region.name} acknowledged ${receipt} on ${application}/${claim} before a rollback, and no volume has it any more`,
        );
    }
    if (owed.size > 0)
      world.scheduler.after(
        Math.max(ROUND_MILLIS, (world.shutdowns.at(-1)?.until ?? 0) - world.now),
        checkVolumes,
      );
  };

  world.objective.api.onChange(({ old, object }) => {
    const execution = object as Execution;
    if (
      object.kind !== 'DRExecution' ||
      old === undefined ||
      !hasEnded(execution) ||
      hasEnded(old as Execution)
    )
      return;
    const { metadata, status } = execution;
    if (status?.steps?.some(({ kind }) => kind === 'Reopen') === true) {
      const writes = acknowledged.filter(({ move }) => move.metadata.uid === metadata.uid);
      if (owed.size === 0 && writes.length > 0) world.scheduler.after(ROUND_MILLIS, checkVolumes);
      for (const write of writes) owed.add(write);
      rolledBack.push(...writes);
    }
    for (const write of rolledBack) {
      const { metadata: own, spec } = write.move;
      if (own.uid === metadata.uid || spec?.partOf?.uid === metadata.uid)
        checkReport(world, execution, write);
    }
  });

  for (const region of world.regions)
    region.api.onChange(({ old, object: { kind, metadata } }) => {
      // Antipode never deletes an application's namespace, and its Pods can start again only after a later decision.
      const isDeleted = kind === 'Namespace' && metadata.deletionTimestamp !== undefined;
      const isStarted = kind === 'Pod' && old === undefined;
      for (const write of acknowledged) {
        const isConcerned =
          (isDeleted && metadata.name === write.application) ||
          (isStarted && metadata.namespace === write.application && owed.has(write));
        if (isConcerned && write.region === region && isOnItsClaim(write)) givenUp.add(write);
      }
    });
}

/** The report of the move itself also has to say from when until when, and where the data is. */
function checkReport(world: World, execution: Execution, write: AcknowledgedWrite): void {
  const { report } = execution.status ?? {};
  const { region, application, receipt, at } = write;
  const skew = 1000 + 2 * world.faults.maxSkewMillis;
  const isExplained = (warning: string): boolean => {
    const [since = Infinity, until = Infinity] = (warning.match(/\d{4}-[\d-]+T[\d:.]+Z/g) ?? []).map(
      Date.parse,
    );
    return (
      warning.includes(region.name) &&
      warning.includes(application) &&
      since - skew <= at &&
      at <= until + skew
    );
  };
  const isShown =
    report !== undefined &&
    report.achievedRpoMillis === undefined &&
    report.lost !== 'nothing' &&
    (execution.spec?.group !== undefined || (report.warnings ?? []).some(isExplained));
  world.judge(
    'rollback-loss-not-shown',
    !isShown &&
      `${region.name} acknowledged ${receipt} of ${application} before a rollback, but ${keyOf(execution)} reports: lost ${report?.lost ?? 'nothing'}; ${report?.warnings?.join(' ') ?? 'no warning'}`,
  );
}
