/**
 * Builds the manifest of a recovery point from a Velero backup: the archived objects that belong to the scenario,
 * their restore order, and how the data of each PVC is stored. The archive is not modified and may contain more.
 */
import { textAt } from '../../../api/fields.ts';
import { groupOf, type KubeObject, objectKey, refKey } from '../../../api/object.ts';
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import type { Instant } from '../../../domain/base/time.ts';
import { pvcsSharingFiles, separationWarnings } from '../../../domain/data/volumes/same-storage.ts';
import { isBoundTo } from '../../../domain/data/volumes/volume-binding.ts';
import { excludedSince } from '../../../domain/executions/protection/excluded-since.ts';
import { kindName, kindOf, kindOfRef } from '../../../domain/objects/kinds.ts';
import type { PointManifest, PointObject } from '../../../domain/objects/point-format/point.ts';
import type { ResourceType } from '../../../system/kube/cluster.ts';
import { refTo } from '../../../system/kube/confined-cluster.ts';
import { sizeOf } from '../../../system/memory/object-size.ts';
import { exceeds } from '../../../system/memory/size-limits.ts';
import { baselinesFromManifest, updateBaselines } from '../../capture/baselines.ts';
import { draftOf } from '../../capture/build-manifest.ts';
import { type Collection, collectFrom, dependencyDetailsOf, restoreOrderOf } from '../../capture/collect.ts';
import { PointDamagedError, type Regions, type Unorderable } from '../../engine.ts';
import { objectDigest } from '../../objects/digest.ts';
import { digesting, eachObject } from '../../points/archive.ts';
import { archiveKey } from '../../points/layout.ts';
import { storedParts } from '../../points/points.ts';
import type { ScenarioIdentity } from '../../scenario.ts';
import type { SourceReader } from '../../source/reader.ts';
import { withSource } from '../../volumes/choose/facts.ts';
import { volumesOf } from '../results/volume-info.ts';
import type { VeleroDeps } from '../settings.ts';
import { wantsData } from './request.ts';

export interface BackupContents extends Pick<Regions, 'baselines' | 'lastGood'> {
  readonly name: string;
  /** The content of `<backup>-volumeinfo.json.gz`. */
  readonly volumeInfo: unknown;
  /**
   * The state of the source when the backup was requested. It adds what the archive lacks: the kinds that the
   * cluster serves, and the owners that determine which objects to exclude. Undefined for an imported backup.
   */
  readonly live: Collection | undefined;
  /** Warnings about the source and the hooks. */
  readonly warnings?: readonly string[];
  /** The previous recovery point, if any. */
  readonly before?: PointManifest | undefined;
  /** Whether the source region is known to be healthy. Default false. */
  readonly isHealthy?: boolean;
  /** Uid of the objective cluster, when known. */
  readonly objective?: string | undefined;
  /** The backup contains every change before this time. */
  readonly capturedAt: Instant;
}

export type Assembled =
  | {
      readonly kind: 'assembled';
      readonly manifest: PointManifest;
      /** refKeys of everything in the archive. */
      readonly archived: ReadonlySet<string>;
    }
  | Unorderable;

export type BackupDeps = Pick<VeleroDeps, 'store' | 'clock' | 'memory'>;

/** An archive can have more than the scenario selects, so it gets the limits of all scenarios together. */
async function readBackup(name: string, { store, memory }: BackupDeps, signal: AbortSignal) {
  const size = { total: 0, inMemory: 0 };
  const { chunks, digest } = digesting(storedParts(store, name, archiveKey(name), signal));
  const objects = new Map<string, KubeObject>();
  await eachObject(chunks, (object) => {
    const retained = memory.offload(object);
    size.total += sizeOf(retained).total;
    size.inMemory += sizeOf(retained).inMemory;
    if (!exceeds(size, memory.limits.operator)) return objects.set(objectKey(object), retained);
    throw new PointDamagedError(
      `the objects in ${archiveKey(name)} exceed the operator's limits: back up fewer namespaces, or raise its resources.limits.memory`,
    );
  });
  return { objects, archive: { ...digest(), objects: objects.size } };
}

/** @throws PointDamagedError when the archive cannot be read, StoreError, InvalidRulesError */
export async function assemble(
  contents: BackupContents,
  scenario: ScenarioIdentity,
  spec: DRScenarioSpec,
  deps: BackupDeps,
  signal: AbortSignal,
): Promise<Assembled> {
  const { name, live, capturedAt, objective, before, isHealthy = false, baselines } = contents;
  const leftOut = live?.leftOut ?? [];
  const types = live?.kinds.all ?? [];
  const { objects, archive } = await readBackup(name, deps, signal);
  const hidden = new Set(leftOut.map(({ key }) => key));
  const reader = { ...archiveReader({ objects, types, hidden }), grant: live?.grant };
  const selected = await collectFrom(spec, reader, signal);
  const collection = {
    ...selected,
    resourceVersions: {},
    listed: live?.listed ?? selected.listed,
    unselected: live?.unselected ?? new Map(),
    leftOut: [...leftOut, ...selected.leftOut.filter(({ key }) => !hidden.has(key))],
    notChosen: live?.notChosen ?? selected.notChosen,
    injectors: live?.injectors ?? [],
    denied: live?.denied ?? [],
  };
  const order = restoreOrderOf(collection, spec, []);
  if (order.kind !== 'graph') return order;
  const known = baselines ?? baselinesFromManifest(before, spec.source.region);
  const excluded = excludedSince(before, collection.leftOut);
  const draft = draftOf({
    name,
    scenario,
    spec,
    collection,
    dependencies: dependencyDetailsOf(collection),
    baselines: updateBaselines(collection, known, { isHealthy, at: deps.clock.now() }),
    lastGood: contents.lastGood,
    graph: order.graph,
    orderWarnings: order.warnings,
    warnings: [...excluded.warnings, ...(contents.warnings ?? [])],
    excluded,
    capturedAt,
    clock: deps.clock,
  });
  const isBlock = (key: string): boolean =>
    textAt(collection.included.get(key)?.object, 'spec', 'volumeMode') === 'Block';
  const pvcs = draft.volumesWithoutData.map((key) => ({ key, isBlock: isBlock(key) }));
  const boundVolumeOf = (key: string) => {
    const claim = collection.included.get(key)?.object;
    const named = objects.get(`PersistentVolume/${textAt(claim, 'spec', 'volumeName')}`);
    return claim && named && isBoundTo(named, claim) ? named : undefined;
  };
  const volumes = volumesOf(pvcs, contents.volumeInfo, wantsData(spec)).map((volume) =>
    withSource(volume, boundVolumeOf(volume.claim), spec),
  );
  const sharingFiles = pvcsSharingFiles(volumes, boundVolumeOf);
  // An unbound PVC has no data, so it is no reason to refuse an imported backup.
  const hasData = (key: string): boolean =>
    live !== undefined || textAt(collection.included.get(key)?.object, 'spec', 'volumeName') !== undefined;
  return {
    kind: 'assembled',
    archived: new Set(objects.keys()),
    manifest: {
      ...draft,
      warnings: [...(draft.warnings ?? []), ...separationWarnings(sharingFiles)],
      ...(sharingFiles.length > 0 && { sharingFiles }),
      ...(objective === undefined ? {} : { objective }),
      objects: draft.objects.map((object) =>
        isEdited(object, live) ? { ...object, resourceVersion: '' } : object,
      ),
      ...(volumes.length === 0 ? {} : { volumes: [...volumes] }),
      volumesWithoutData: volumes
        .filter(({ strategy }) => strategy === 'Exclude')
        .map(({ claim }) => claim)
        .filter(hasData),
      archive,
    },
  };
}

/**
 * Whether Velero modified an object while archiving it, for example by raising a PVC's size to that of its snapshot.
 * The caller clears the resourceVersion of such an object, so that it is not mistaken for a corrupt copy.
 */
function isEdited({ key, digest, resourceVersion }: PointObject, live: BackupContents['live']): boolean {
  const before = live?.included.get(key)?.object;
  return before?.metadata.resourceVersion === resourceVersion && objectDigest(before) !== digest;
}

// Presents the objects of a backup as a SourceReader, so that the same code selects a scenario's objects from an
// archive and from the live cluster.

export interface Archived {
  /** By refKey. */
  readonly objects: ReadonlyMap<string, KubeObject>;
  /** The known kinds of the source cluster. Other kinds are inferred from the archived objects. */
  readonly types: readonly ResourceType[];
  /** The refKeys of objects that the reader omits. */
  readonly hidden: ReadonlySet<string>;
}

export function archiveReader({ objects, types, hidden }: Archived): SourceReader {
  const known = new Map(types.map((type) => [kindOfRef(type), type]));
  const visible = new Map([...objects].filter(([key]) => !hidden.has(key)));
  for (const object of visible.values()) known.getOrInsertComputed(kindOf(object), () => typeOf(object));
  const lookup = (group: string, kind: string) => known.get(kindName(group, kind));
  return {
    kinds: { all: [...known.values()], lookup, failed: [] },
    get: async (type, key) => visible.get(refKey(refTo(type, key))),
    list: async (type, namespace) => ({
      items: [...visible.values()].filter(
        (object) =>
          kindOf(object) === kindOfRef(type) &&
          (namespace === undefined || object.metadata.namespace === namespace),
      ),
      resourceVersion: '',
    }),
  };
}

/** Infers a type from an object. The plural name is a guess, which collection never uses. */
export function typeOf({ apiVersion, kind, metadata }: KubeObject): ResourceType {
  return {
    group: groupOf(apiVersion),
    version: apiVersion.slice(apiVersion.indexOf('/') + 1),
    resource: `${kind.toLowerCase()}s`,
    kind,
    namespaced: metadata.namespace !== undefined,
    verbs: ['get', 'list', 'create'],
  };
}
