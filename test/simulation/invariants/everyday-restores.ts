/** Files come back exactly, and leave the others alone. An opened database runs alone, and is no DR test. */
import type { Files } from '../data/disk.ts';
import { filesAt } from '../data/put-back.ts';
import { storedCopies } from '../data/repository.ts';
import type { Execution, Scenario } from '../world/resources.ts';
import type { World } from '../world/world.ts';

/** Only users write to this folder. */
export const NOTES = '/notes';

const describe = (files: Files): string =>
  JSON.stringify([...filesAt(NOTES, files)].map(([name, { content }]) => `${name}: ${content}`).toSorted());

const putBackOf = ({ status }: Execution) => status?.steps?.find(({ kind }) => kind === 'PutBack');

interface Start {
  readonly at: number;
  readonly files: Files;
}

function checkFiles(world: World, execution: Execution, starts: Map<string, Start>): void {
  const { metadata, spec, status } = execution;
  const [, namespace = '', claim = ''] = spec?.objects?.[0]?.split('/') ?? [];
  const { files } = world.cluster(status?.plan?.recoveryRegion).diskOf(namespace, claim) ?? {};
  if (files === undefined) return;
  const start = starts.getOrInsert(metadata.name, { at: world.now, files });
  if (putBackOf(execution)?.phase !== 'Succeeded') return;
  const undone = starts.get(spec?.undo ?? '');
  // A user's edit or another restore in between changes the right result.
  const since = undone?.at ?? start.at;
  if (world.lastEditAt >= since || [...starts.values()].some(({ at }) => at > since && at < start.at)) return;
  const copy = storedCopies(world.bucket).find(
    ({ point, repository }) => point === status?.plan?.recoveryPoint && repository.includes(`.${claim}`),
  );
  const expected =
    spec?.undo === undefined ? copy && new Map([...start.files, ...copy.files]) : undone?.files;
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
