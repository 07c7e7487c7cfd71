/** A point that is listed without a warning can be read, and has what the application had at its time. */
import { type StoredCopy, storedCopies } from '../data/repository.ts';
import { claimsOf, workloadsOf } from '../world/applications.ts';
import { dr } from '../world/cli.ts';
import { LEDGER } from '../world/content.ts';
import {
  applicationOf,
  conditionOf,
  isMove,
  keyOf,
  named,
  type Point,
  pointsOf,
  type Scenario,
  scenarios,
  unfinished,
} from '../world/resources.ts';
import type { World } from '../world/world.ts';
import { isPointDamaged, noteDamage } from './damage.ts';

/** Oldest first. */
export const usablePoints = (world: World, scenario: Scenario): Point[] =>
  pointsOf(world, scenario).filter(
    ({ metadata, status }) =>
      world.verifiedPoints.has(metadata.name) && status?.damage === undefined && status?.missing !== true,
  );

export function notePoint(world: World, { metadata: { namespace, name }, spec, status }: Point): void {
  const { verifiedPoints, bucket } = world;
  if (status?.verifiedAt === undefined) return;
  // After a clock was set back, a new point can have the name of one that retention has removed.
  const earlier = verifiedPoints.get(name);
  if (earlier !== undefined && earlier.capturedAt === status.capturedAt) return;
  const stored = storedCopies(bucket);
  noteDamage(world, stored);
  // Another scenario's move stops the Pods whose volumes are being read. Those copies are stored, but are not used.
  const isInterrupted = unfinished(world).some(
    (one) => isMove(one) && one.spec?.scenario === spec?.scenario && one.metadata.namespace !== namespace,
  );
  const snapshots = (isInterrupted ? [] : stored)
    .filter(({ point, snapshot }) => point === name && earlier?.snapshots.includes(snapshot) !== true)
    .map(({ snapshot }) => snapshot);
  verifiedPoints.set(name, { capturedAt: status.capturedAt, snapshots });
}

/** Only a repair may replace the snapshots of a point that is listed and in the store, and only damaged ones. */
export function checkListedSnapshots(world: World, stored: readonly StoredCopy[]): void {
  const existing = new Set(stored.map(({ snapshot }) => snapshot));
  const isDeleted = (snapshot: string): boolean => !existing.has(snapshot) && !world.damaged.has(snapshot);
  for (const scenario of scenarios(world)) {
    // `watchPointRemovals` answers for the manifest. A restored etcd lists points that are long gone.
    const emptied = pointsOf(world, scenario).find(
      ({ metadata: { name } }) =>
        world.bucket.objects.has(`antipode/points/${name}.json`) &&
        world.verifiedPoints.get(name)?.snapshots.some(isDeleted),
    );
    world.judge('listed-snapshot-deleted', emptied && `a snapshot of ${emptied.metadata.name} was deleted`);
  }
}

/** A point leaves the list before it leaves the store, and only a user removes one that is to be kept. */
export function watchPointRemovals(world: World): void {
  world.removalListeners.push((key) => {
    const listed = scenarios(world)
      .flatMap((scenario) => pointsOf(world, scenario))
      .find(({ metadata: { name } }) =>
        ['points', 'archives'].some((folder) => key.startsWith(`antipode/${folder}/${name}.`)),
      );
    world.judge('listed-point-deleted', listed && `${key} was deleted while ${keyOf(listed)} is listed`);
  });
  world.writeListeners.push(({ api }, { method, path }) => {
    const [, namespace = '', name] = /namespaces\/([^/]+)\/recoverypoints\/([^/?]+)/.exec(path) ?? [];
    if (method !== 'DELETE' || name === undefined) return;
    const point = api.get('RecoveryPoint', namespace, name) as Point | undefined;
    const isKept =
      point?.spec?.keep !== undefined && world.bucket.objects.has(`antipode/points/${name}.json`);
    world.judge('listed-point-deleted', isKept && `${name} is deleted although its spec.keep is set`);
  });
}

/** @returns whether the command succeeded */
export async function readHistory(
  world: World,
  scenario: Scenario,
  point: Point,
  command: 'diff' | 'files' | 'download',
): Promise<boolean> {
  const [application, { name }] = [applicationOf(scenario), point.metadata];
  const copies = world.verifiedPoints.get(name)?.snapshots.length === 0 ? [] : storedCopies(world.bucket);
  // These commands do not show a database's log.
  const copy = copies.find((one) => one.point === name && one.files.has(LEDGER) && !one.hasOverlay);
  if (application === undefined || (copy === undefined && command !== 'diff')) return false;
  const pvc = `${application}/${copy?.repository.split(`${application}.`).at(-1)?.split('--')[0]}`;
  const file = `ledger-${world.now}`;
  const target = { diff: '', files: pvc, download: `${pvc} ${LEDGER} --to ${file}` }[command];
  // A restored etcd lists the points that were deleted since its backup, until a capture compares them with the store.
  const isStale =
    !world.bucket.objects.has(`antipode/points/${name}.json`) &&
    pointsOf(world, scenario).every(
      ({ status }) => !(Date.parse(status?.capturedAt ?? '') > world.etcdRestoredAt),
    );
  const mustWork = (): boolean =>
    !isStale &&
    world.faults.quietSeconds() > 20 &&
    conditionOf(scenario, 'Accepted') === 'True' &&
    scenario.status?.recoveryKey?.encrypts === true &&
    scenario.status.observedProblems?.some(({ reason }) => reason === 'RecoveryKeyMissing') !== true &&
    unfinished(world).every(({ spec }) => spec?.kind === 'Inspect') &&
    !world.truth.retired.has(application) &&
    !isPointDamaged(world, name) &&
    usablePoints(world, scenario).some(({ metadata }) => metadata.name === name);
  const wasDue = mustWork() && world.faults.armed === undefined;
  const { isOk, output } = await dr(world, `${command} ${named(scenario)} ${target} --point ${name}`);
  if (wasDue && mustWork())
    world.judge('history-not-restorable', !isOk && `${command} of ${name}: ${output.trim()}`);
  if (!isOk || command !== 'download') return isOk;
  const from = Date.parse(point.status?.capturedAt ?? '') - world.faults.maxSkewMillis;
  const regions = world.regions.filter(
    (region) => region.name === (point.status?.sourceRegion ?? region.name),
  );
  const used = regions.flatMap((region) => [...claimsOf(region, application).values()]);
  const isDeployed = regions.some((region) => workloadsOf(region, application).length > 0);
  // Only the contents of mounted PVCs are recorded.
  if (isDeployed && !used.some((claim) => `${application}/${claim}` === pvc)) return true;
  const contents = regions.flatMap((region) => world.truth.contents(region, application, from, world.now));
  const row = world.laptop.get(file);
  const isRight = contents.some((content) => content.startsWith(`${row},`));
  world.judge(
    'history-not-restorable',
    !isRight && `${pvc} has ${row} in ${name}, which is older than that point`,
  );
  return true;
}
