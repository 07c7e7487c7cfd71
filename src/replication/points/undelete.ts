/**
 * Brings a scenario's points back from the versions in a bucket. Servers change the times of versions, so only content
 * decides: signatures show which manifests are genuine, a manifest which files its point needs, and the scenario's
 * retention which earlier points were pruned on purpose.
 */

import { textAt } from '../../api/fields.ts';
import { drScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import { fromRfc3339, type Instant, instant } from '../../domain/base/time.ts';
import {
  keyOfRepository,
  REPOSITORIES,
  REPOSITORY_MARKERS,
  replacementOf,
  repositoryPassword,
  snapshotsOf,
  UNDO_PERIOD,
} from '../../domain/data/mover/repository.ts';
import { retained, retentionPolicy } from '../../domain/data/points/retention.ts';
import { traitsOf } from '../../domain/data/volumes/methods.ts';
import { pvcNameFromKey } from '../../domain/data/volumes/unprotected.ts';
import type { PointManifest, PointVolume } from '../../domain/objects/point-format/point.ts';
import type { Keyring } from '../../domain/objects/point-format/recovery-key.ts';
import { orError } from '../../system/runtime/deadline.ts';
import { inParallel } from '../../system/runtime/parallel.ts';
import type { Store, Version, Versions } from '../../system/store/store.ts';
import { PointDamagedError, type PublishedPoint } from '../engine.ts';
import type { PointSummary } from '../kept-points.ts';
import type { ScenarioName } from '../scenario.ts';
import {
  backupFolder,
  confirmationKey,
  holdKey,
  MANIFESTS,
  nameOfKey,
  ownershipMarkerKey,
  storedArchiveKey,
} from './layout.ts';
import { summaryOf } from './list.ts';
import { parseManifestFile } from './manifest-file.ts';
import { CONCURRENT_REQUESTS, listVersions } from './object-lock.ts';
import { checkArchive, checkPoint } from './points.ts';
import { retentionCandidate } from './prune.ts';
import { parseJson, parseRecord } from './record-file.ts';
import { kindOfKey, RECORDS } from './records.ts';
import { isIntact } from './repositories.ts';
import type { OpenRepository } from './restic-format.ts';
import { CONCURRENT_PACKS, FileHistory, planRepository, type RepositoryPlan } from './undelete-repository.ts';

export type VersionedStore = Store & { readonly versions: Versions; readonly openRepository: OpenRepository };

export interface Rollback {
  readonly point: PublishedPoint;
  /** The versions to make current again. */
  readonly restore: readonly Version[];
  /** The keys of later points, and of files that would break a repository. Their versions stay in the bucket. */
  readonly hide: readonly string[];
  /** The point to try if this one turns out to be incomplete. */
  readonly earlier: string | undefined;
  /** The earlier points that retention or a hold would keep, and that are incomplete beside this one. Newest first. */
  readonly missing: readonly string[];
  /** What the rollback does not cover. */
  readonly notes: readonly string[];
}

/** A genuine manifest without its list of objects, because a bucket can have thousands. */
interface FoundPoint {
  readonly version: Version;
  readonly summary: PointSummary;
  readonly manifest: PointManifest;
}

interface Search {
  readonly store: VersionedStore;
  readonly history: FileHistory;
  readonly keyring: Keyring | undefined;
  readonly signal: AbortSignal;
}

const isOf = (value: unknown, { namespace, name }: ScenarioName): boolean =>
  textAt(value, 'scenario', 'namespace') === namespace && textAt(value, 'scenario', 'name') === name;

const capturedAt = ({ manifest }: FoundPoint): Instant => fromRfc3339(manifest.capturedAt) ?? instant(0);

/**
 * @param wanted a name, or the latest capture time. Later points are then hidden. Default: the newest genuine point.
 * @returns undefined if the bucket has no version of such a point
 * @throws StoreError
 */
export async function planRollback(
  store: VersionedStore,
  scenario: ScenarioName,
  wanted: string | Instant | undefined,
  signal: AbortSignal,
): Promise<Rollback | undefined> {
  const search = await startSearch(store, scenario, () => true, signal);
  const { history } = search;
  const all = await findPoints(search, scenario);
  const chosen = all.find((one) =>
    typeof wanted === 'string' ? one.summary.name === wanted : capturedAt(one) <= (wanted ?? capturedAt(one)),
  );
  const point =
    chosen && (await openManifest(search, chosen.version.key, await history.read(chosen.version)));
  if (chosen === undefined || point === undefined) return undefined;
  const earlier = all.slice(all.indexOf(chosen) + 1);
  const kept = await retainedNames(chosen, earlier, search);
  // Captures may have continued in an emptied bucket. Retention keeps the last point before them, so it was not pruned.
  const beforeVisible = all[all.findLastIndex(({ version }) => version.isLatest) + 1];
  // Otherwise, a deleted hold was released, and a deleted divergence file has expired.
  const wasLost = !chosen.version.isLatest || kept.has(beforeVisible?.summary.name ?? '');
  const exists = (key: string): boolean =>
    history.isVisible(key) || (wasLost && history.newest(key) !== undefined);
  const candidates = earlier.filter(
    ({ version, summary: { name } }) => version.isLatest || kept.has(name) || exists(holdKey(name)),
  );
  const repositories = await planRepositories(
    [chosen, ...candidates].map(({ manifest }) => manifest),
    search,
    capturedAt(chosen) - UNDO_PERIOD,
  );
  const isWhole = ({ manifest }: FoundPoint): boolean =>
    history.newest(storedArchiveKey(manifest)) !== undefined &&
    (manifest.volumes ?? []).every((volume) => problemOf(volume, repositories) === undefined);
  const points = [chosen, ...candidates.filter((one) => one.version.isLatest || isWhole(one))];
  const otherKeys = [
    ...points.flatMap(({ manifest: { name } }) => [
      ownershipMarkerKey(name),
      confirmationKey(name),
      ...[holdKey(name)].filter(exists),
    ]),
    ...history.keys(RECORDS.divergence.folder).filter(exists),
    ...[RECORDS.move, RECORDS.owner, RECORDS.reading, RECORDS.report].flatMap(({ folder }) =>
      history.keys(folder),
    ),
  ];
  const health = await planHealth(repositories, search);
  const files = [
    ...[...repositories.values()].flatMap((plan) => plan.files),
    ...(await inParallel([...repositories.keys()], CONCURRENT_REQUESTS, (name) =>
      history.best(REPOSITORY_MARKERS + name, ({ length }) => length === 0),
    )),
    ...health.files,
    ...(await inParallel(otherKeys, CONCURRENT_REQUESTS, (key) => bestVersion(key, search))),
    ...(await inParallel(points, CONCURRENT_PACKS, ({ manifest }) => archiveFiles(manifest, search))).flat(),
    ...points.map(({ version }) => version),
  ];
  const later = await laterManifests(chosen.version.key, scenario, search);
  return {
    point,
    restore: files.flatMap((version) => (version === undefined || version.isLatest ? [] : version)),
    hide: [
      ...(wanted === undefined ? [] : later),
      ...health.hide,
      ...[...repositories.values()].flatMap(({ hide }) => hide),
    ],
    earlier: (earlier.find((one) => points.includes(one) && isWhole(one)) ?? earlier[0])?.summary.name,
    missing: candidates.filter((one) => !isWhole(one)).map(({ summary }) => summary.name),
    notes: [
      ...(wanted === undefined && later.length > 0
        ? [
            `later points such as ${nameOfKey(later[0] ?? '')} are not signed with this key, and are left as they are`,
          ]
        : []),
      ...(point.manifest.volumes ?? [])
        .filter((volume) => (traitsOf(volume)?.location ?? 'store') !== 'store')
        .map(
          ({ claim }) => `the data of PVC ${pvcNameFromKey(claim)} is not in the bucket, and was not checked`,
        ),
    ],
  };
}

async function startSearch(
  store: VersionedStore,
  scenario: ScenarioName,
  counts: (version: Version) => boolean,
  signal: AbortSignal,
): Promise<Search> {
  const { points, volumes, records } = await listVersions(store.versions, scenario, signal);
  const history = new FileHistory([...points, ...volumes, ...records].filter(counts), store.versions, signal);
  return { store, history, keyring: await store.keyring?.(signal), signal };
}

async function openManifest({ keyring }: Search, key: string, body: Uint8Array) {
  const file = await parseManifestFile(nameOfKey(key), body, keyring);
  return file.kind === 'valid' ? file.point : undefined;
}

/** Newest first. Names end with the capture time, which an attacker cannot change in a signed manifest. */
async function findPoints(search: Search, scenario: ScenarioName): Promise<readonly FoundPoint[]> {
  const keys = search.history.keys(MANIFESTS).toSorted((a, b) => (nameOfKey(a) < nameOfKey(b) ? 1 : -1));
  const found = await inParallel(keys, CONCURRENT_REQUESTS, async (key) => {
    const file = await search.history.find(key, (body) => openManifest(search, key, body));
    if (file === undefined || !isOf(file.value.manifest, scenario)) return [];
    const manifest = {
      ...file.value.manifest,
      resourceVersions: {},
      objects: [],
      leftOut: [],
      units: [],
      edges: [],
    };
    return [{ version: file.version, summary: summaryOf(file.value), manifest }];
  });
  return found.flat();
}

/** The visible manifests after this one that claim to be the scenario's. */
async function laterManifests(after: string, scenario: ScenarioName, { history }: Search) {
  const keys = history
    .keys(MANIFESTS)
    .filter((key) => nameOfKey(key) > nameOfKey(after) && history.isVisible(key));
  const found = await inParallel(keys, CONCURRENT_REQUESTS, (key) =>
    history.find(key, (body) => isOf(parseJson(body), scenario) || undefined),
  );
  return found.flatMap((file) => file?.version.key ?? []);
}

/** The points that retention kept when the chosen one was the newest; all of them if its manifest lacks the spec. */
async function retainedNames(chosen: FoundPoint, earlier: readonly FoundPoint[], { history }: Search) {
  const summaries = [chosen, ...earlier].map(({ summary }) => summary);
  const { data: spec } = drScenarioSpec.safeParse(chosen.manifest.scenarioRecord?.spec);
  if (spec === undefined) return new Set(summaries.map(({ name }) => name));
  const names = await inParallel(summaries, CONCURRENT_REQUESTS, async ({ name }) => {
    const marker = await history.find(
      ownershipMarkerKey(name),
      (body) => RECORDS.ownershipMarker.schema.safeParse(parseJson(body)).data,
    );
    return marker?.value.verified === undefined ? [] : [name];
  });
  const verified = new Set(names.flat());
  return new Set(
    [...Map.groupBy(summaries, ({ objective }) => objective).values()].flatMap((own) => {
      const candidates = own.map((summary) => retentionCandidate(summary, { verified }));
      return retained(candidates, retentionPolicy(spec), new Map(), capturedAt(chosen)).kept.map(
        ({ name }) => name,
      );
    }),
  );
}

/** @param manifests newest first */
async function planRepositories(
  manifests: readonly PointManifest[],
  { store, history, keyring }: Search,
  replacedSince?: number,
): Promise<ReadonlyMap<string, RepositoryPlan>> {
  const plans = new Map<string, RepositoryPlan>();
  if (keyring === undefined) return plans;
  const copies = manifests.flatMap(({ volumes = [] }) => volumes.flatMap(({ restic }) => restic ?? []));
  const used = Map.groupBy(copies, (copy) => copy.repository);
  // After a key rotation, replaced files may be in a repository that no point uses.
  const markers = replacedSince === undefined ? [] : history.keys(REPOSITORY_MARKERS);
  for (const repository of new Set([
    ...used.keys(),
    ...markers.map((key) => key.slice(REPOSITORY_MARKERS.length)),
  ])) {
    const password = repositoryPassword(keyOfRepository(repository, keyring).secret, repository);
    const request = {
      repository,
      password,
      snapshots: used.get(repository)?.flatMap(snapshotsOf) ?? [],
      replacedSince,
    };
    const plan = await planRepository(request, history, store.openRepository);
    if (used.has(repository) || plan.hasReplaced === true) plans.set(repository, plan);
  }
  return plans;
}

function problemOf({ restic }: PointVolume, plans: ReadonlyMap<string, RepositoryPlan>): string | undefined {
  if (restic === undefined) return undefined;
  const plan = plans.get(restic.repository);
  if (plan === undefined) return 'its data cannot be read without --key';
  // A restore turns to the upload only if a snapshot is absent.
  const counts = (id: string): boolean =>
    !plan.uploaded?.includes(restic.snapshot) || plan.files.some(({ key }) => key.endsWith(id));
  return snapshotsOf(restic).flatMap((id) => (counts(id) ? (plan.problems.get(id) ?? []) : []))[0];
}

/** A repository stays marked as lost only if the points that return use its replacement. */
async function planHealth(plans: ReadonlyMap<string, RepositoryPlan>, { history }: Search) {
  const { folder, schema } = RECORDS.repositoryHealth;
  const isReplaced = (repository: string): boolean => {
    const next = replacementOf(repository);
    return plans.has(next) || (history.newest(`${folder}${next}.json`) !== undefined && isReplaced(next));
  };
  const files: Version[] = [];
  const hide: string[] = [];
  for (const key of history.keys(folder)) {
    const parse = (body: Uint8Array) => schema.safeParse(parseJson(body)).data;
    const newest = await history.find(key, parse);
    const isUndone = newest?.value.isLost === true && !isReplaced(key.slice(folder.length, -'.json'.length));
    const wanted = isUndone
      ? await history.find(key, (body) => (parse(body)?.isLost === true ? undefined : parse(body)))
      : newest;
    if (wanted !== undefined) files.push(wanted.version);
    else if (isUndone && history.isVisible(key)) hide.push(key);
  }
  return { files, hide };
}

/** The archive, and Velero's files beside it. */
async function archiveFiles(manifest: PointManifest, search: Search) {
  const { store, history, signal } = search;
  const archive = storedArchiveKey(manifest);
  const isComplete = async (body: Uint8Array): Promise<boolean> => {
    const getRange: Store['getRange'] = async (_, { offset, length }) =>
      body.subarray(offset, offset + length);
    return (
      (await orError(checkArchive({ ...store, getRange }, manifest, signal), PointDamagedError)) === undefined
    );
  };
  const others = history.keys(backupFolder(manifest.name)).filter((key) => key !== archive);
  return [
    await history.best(archive, isComplete),
    ...(await inParallel(others, 1, (key) => bestVersion(key, search))),
  ];
}

/** How the files without a digest or schema begin, by their extension. */
const MAGIC: Readonly<Record<string, string>> = {
  gz: '\x1f\x8b',
  age: 'age-encryption.org/',
  html: '<',
  json: '{',
};

function bestVersion(key: string, { history, keyring }: Search): Promise<Version | undefined> {
  const [kind, extension] = [kindOfKey(key), key.slice(key.lastIndexOf('.') + 1)];
  return history.best(key, (body) =>
    kind !== undefined && 'schema' in kind && extension === 'json'
      ? parseRecord(kind, body, keyring).state === 'valid'
      : Buffer.from(body.subarray(0, 32))
          .toString('latin1')
          .startsWith(MAGIC[extension] ?? ''),
  );
}

/**
 * Can be repeated after an interruption. Snapshots follow their data and manifests come last, so that nothing
 * incomplete is listed. @throws StoreError
 */
export async function rollBack(
  store: VersionedStore,
  { point, restore, hide }: Rollback,
  signal: AbortSignal,
): Promise<void> {
  await inParallel(hide, CONCURRENT_REQUESTS, (key) => store.remove(key, signal));
  const stageOf = ({ key }: Version): number => {
    if (key.startsWith(MANIFESTS)) return nameOfKey(key) === point.manifest.name ? 3 : 2;
    return key.startsWith(REPOSITORIES) && key.includes('/snapshots/') ? 1 : 0;
  };
  for (const stage of [0, 1, 2, 3])
    await inParallel(
      restore.filter((version) => stageOf(version) === stage),
      CONCURRENT_REQUESTS,
      (version) => store.versions.restore(version, signal),
    );
}

/**
 * Reads the point's archive and all of its volume data from the current objects.
 * @returns what is missing or damaged
 * @throws StoreError
 */
export async function checkRollback(
  store: VersionedStore,
  { point: { manifest, digest } }: Rollback,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const damage = await orError(checkPoint(store, manifest.name, digest, signal), PointDamagedError);
  const problems = damage === undefined ? [] : [damage.message];
  const search = await startSearch(store, manifest.scenario, ({ isLatest }) => isLatest, signal);
  const plans = await planRepositories([manifest], search);
  for (const volume of manifest.volumes ?? []) {
    const packs = plans.get(volume.restic?.repository ?? '')?.packs ?? [];
    const damaged = await inParallel(packs, CONCURRENT_PACKS, async ({ key }) =>
      (await isIntact(store, key, signal)) ? [] : [`${key} has no intact version`],
    );
    const isForeign = traitsOf(volume)?.location === 'store' && volume.restic === undefined;
    const problem = isForeign
      ? `its data is in a repository of Velero's data mover, which this command can neither bring back nor check`
      : (problemOf(volume, plans) ?? damaged.flat()[0]);
    if (problem !== undefined) problems.push(`PVC ${pvcNameFromKey(volume.claim)}: ${problem}`);
  }
  return problems;
}
