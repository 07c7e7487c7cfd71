/** Files come back exactly, and leave the others alone. An opened database runs alone, and is no DR test. */
import type { Disk, Files } from '../data/disk.ts';
import { filesAt } from '../data/put-back.ts';
import { storedCopies } from '../data/repository.ts';
import { NOTES } from '../world/content.ts';
import type { Execution, Scenario } from '../world/resources.ts';
import type { World } from '../world/world.ts';

const describe = (files: Files): string =>
  JSON.stringify([...filesAt(NOTES, files)].map(([name, { content }]) => `${name}: ${content}`).toSorted());

const putBackOf = ({ status }: Execution) => status?.steps?.find(({ kind }) => kind === 'PutBack');

interface Start {
  readonly at: number;
  readonly disk: Disk;
  readonly files: Files;
  /** The copy that is put back, or whose restore is undone. */
  readonly copy: Files | undefined;
}

/** A failover in between may have lost changes to files that the restore left alone. No undo brings those back. */
function afterUndo(start: Start, { disk, files, copy }: Start): Files {
  if (start.disk === disk || copy === undefined) return files;
  const leftAlone = [...start.files].filter(([name]) => !copy.has(name));
  return new Map([...leftAlone, ...[...files].filter(([name]) => copy.has(name))]);
}

function checkFiles(world: World, execution: Execution, starts: Map<string, Start>): void {
  const { metadata, spec, status } = execution;
  const [, namespace = '', claim = ''] = spec?.objects?.[0]?.split('/') ?? [];
  const disk = world.cluster(status?.plan?.recoveryRegion).diskOf(namespace, claim);
  if (disk === undefined) return;
  const [{ files }, undone] = [disk, starts.get(spec?.undo ?? '')];
  const stored = storedCopies(world.bucket).find(
    ({ point, repository }) => point === status?.plan?.recoveryPoint && repository.includes(`.${claim}`),
  );
  const copy = spec?.undo === undefined ? stored?.files : undone?.copy;
  const start = starts.getOrInsert(metadata.name, { at: world.now, disk, files, copy });
  if (putBackOf(execution)?.phase !== 'Succeeded') return;
  // A user's edit or another restore in between changes the right result.
  const since = undone?.at ?? start.at;
  if (world.lastEditAt >= since || [...starts.values()].some(({ at }) => at > since && at < start.at)) return;
  const expected =
    spec?.undo === undefined
      ? copy && new Map([...start.files, ...copy])
      : undone && afterUndo(start, undone);
  if (expected === undefined) return;
  world.judge(
    'wrong-files-put-back',
    describe(files) !== describe(expected) &&
      `${metadata.name} left ${describe(files)} instead of ${describe(expected)}`,
  );
}

export function watchEverydayRestores(world: World): void {
  const starts = new Map<string, Start>();
  const opened = new Set<string>();
  world.objective.api.onChange(({ old, object }) => {
    if (object.kind === 'DRScenario' && opened.size > 0) {
      const { execution = '' } = (object as Scenario).status?.proven ?? {};
      world.judge('opened-database-counts', opened.has(execution) && `${execution} counts as a DR test`);
    }
    if (object.kind !== 'DRExecution' || old === undefined) return;
    const execution = object as Execution;
    if (execution.spec?.kind === 'Test' && execution.spec.objects !== undefined)
      opened.add(object.metadata.name);
    const phase = putBackOf(execution)?.phase;
    if ((phase === 'Running' || phase === 'Succeeded') && phase !== putBackOf(old as Execution)?.phase)
      checkFiles(world, execution, starts);
  });
}
