/**
 * Tracks the readiness baselines of a scenario's objects from one capture to the next (see
 * domain/data/readiness-baseline), and decides when unchanged objects must be evaluated again. A move saves the
 * baselines in the store before it fences its source.
 */

import { z } from 'zod';
import { definedFields, isFields, textAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import {
  type BaselineCheck,
  isBaselineExpired,
  nextBaseline,
  type ReadinessBaseline,
  type ScenarioBaselines,
  unreadyStateOf,
} from '../../domain/data/readiness-baseline/baseline.ts';
import {
  type Backend,
  backendKey,
  backendOf,
  readyEndpoints,
} from '../../domain/data/readiness-baseline/endpoints.ts';
import {
  isAbsenceNormal,
  nextPodRecord,
  type PodCheck,
  podsByOwner,
} from '../../domain/data/readiness-baseline/pods.ts';
import {
  revisionsByOwner,
  runningTemplateOf,
  survivingTemplate,
} from '../../domain/data/readiness-baseline/running-template.ts';
import { bindingModeOf } from '../../domain/data/volumes/provisioning.ts';
import { instanceStateOf } from '../../domain/graph/kubevirt/instance-state.ts';
import { readinessSignalsOf } from '../../domain/graph/readiness/signals.ts';
import type { ReadinessContext } from '../../domain/graph/types.ts';
import { kindOf } from '../../domain/objects/kinds.ts';
import { siblingKey, VM, VMI } from '../../domain/objects/kubevirt/kinds.ts';
import { ZONE_LABEL } from '../../domain/objects/nodes.ts';
import { claimNamesOf } from '../../domain/objects/pod-template.ts';
import { type PointManifest, pointObject } from '../../domain/objects/point-format/point.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { getOne, MAX_PARALLEL_REQUESTS, unlessForbidden } from '../../system/kube/requests.ts';
import { NODES } from '../../system/kube/resource-types.ts';
import { inParallel } from '../../system/runtime/parallel.ts';
import { decrypt, encrypt } from '../../system/store/age.ts';
import { currentKey, type Store } from '../../system/store/store.ts';
import { objectDigest } from '../objects/digest.ts';
import { normalizeWithoutOwners } from '../objects/normalize.ts';
import { recordPrefix } from '../points/layout.ts';
import { jsonFile, parseJson, readRecord, writeRecord } from '../points/record-file.ts';
import { RECORDS } from '../points/records.ts';
import type { ScenarioName } from '../scenario.ts';
import type { SourceObject } from '../source/source.ts';
import type { Collection } from './collect.ts';

export const NO_BASELINES: ScenarioBaselines = {
  objects: new Map(),
  isKnown: false,
  wasHealthy: false,
  instances: new Map(),
  pods: new Map(),
  digests: new Map(),
};

/**
 * Loads the baselines from a point. Only readiness survives a move, so that one failed probe during the first capture
 * does not become the normal state. Templates and signals can differ between regions.
 * @param region the current source
 */
export function baselinesFromManifest(
  manifest: PointManifest | undefined,
  region: string,
): ScenarioBaselines {
  const pods = new Map(
    manifest?.objects.flatMap((one) => (one.pods === undefined ? [] : [[one.key, one.pods]])),
  );
  if (manifest?.sourceRegion !== region) {
    const known = manifest?.isStandingKnown === true ? manifest.objects : [];
    return {
      ...NO_BASELINES,
      pods,
      objects: new Map(known.map(({ key, stood, backend }) => [key, { stood, backend }])),
    };
  }
  const instances = new Map(
    manifest.objects.flatMap(({ key, instance }) =>
      instance === undefined ? [] : [[key, instance] as const],
    ),
  );
  const digests = new Map(manifest.objects.map(({ key, digest }) => [key, digest]));
  if (manifest.isStandingKnown !== true) return { ...NO_BASELINES, instances, pods, digests };
  const objects = manifest.objects.map(({ key, stood, worseSince, shown, ran, backend }) => {
    return [key, { stood, worseSince, shown, ran, backend }] as const;
  });
  return { objects: new Map(objects), isKnown: true, wasHealthy: false, instances, pods, digests };
}

export function updateBaselines(
  collection: Pick<Collection, 'included' | 'listed' | 'unselected' | 'support'>,
  before: ScenarioBaselines,
  observation: PodCheck & { readonly isFenced?: boolean | undefined },
): ScenarioBaselines {
  const digests = new Map([...collection.included].map(([key, { object }]) => [key, objectDigest(object)]));
  const isEdited = (key: string): boolean => before.digests.get(key) !== digests.get(key);
  const slices = slicesByService(collection.listed);
  const context = contextOf(collection, slices);
  const backendFor = (key: string): Backend | undefined => {
    const earlier = before.objects.get(key)?.backend;
    const owner = earlier && collection.included.get(backendKey(key, earlier))?.object;
    // Endpoints that an outage or a fence has removed are still expected.
    const isDisturbed =
      owner !== undefined && (!observation.isHealthy || unreadyStateOf(owner, context) !== undefined);
    return backendOf(key, slices.get(key) ?? [], collection) ?? (isDisturbed ? earlier : undefined);
  };
  const seen = [...collection.listed.values(), ...(collection.unselected?.values() ?? [])].map(
    ({ object }) => object,
  );
  const revisionsOf = revisionsByOwner(seen);
  const objects = [...collection.included].flatMap(([key, { object }]) => {
    const ran = runningTemplateOf(object, revisionsOf(object));
    const observed = { stood: unreadyStateOf(object, context), shown: readinessSignalsOf(object), ran };
    const known = before.objects.get(key);
    // A fence hides whether an edit has repaired the object, so its earlier failure no longer excuses it.
    const mayBeRepaired = observation.isFenced === true && before.digests.has(key) && isEdited(key);
    const earlier = known && {
      ...known,
      ...(mayBeRepaired && { stood: undefined }),
      ran: known.ran && survivingTemplate(known.ran, object, revisionsOf(object)),
    };
    const baseline = nextBaseline(observed, earlier, observation);
    const backend = key.startsWith('Service/') ? backendFor(key) : undefined;
    return baseline === undefined ? [] : [[key, { ...baseline, ...(backend && { backend }) }] as const];
  });
  const instances = [...collection.included].flatMap(([key, { object }]) => {
    if (kindOf(object) !== VM) return [];
    const instance = collection.listed.get(siblingKey(object, VMI))?.object;
    const state = instanceStateOf(object, { ...observation, instance, before: before.instances.get(key) });
    return state === undefined ? [] : [[key, state] as const];
  });
  return {
    objects: new Map(objects),
    instances: new Map(instances),
    pods: recordPods(collection, seen, before, isEdited, {
      ...observation,
      normalize: normalizeWithoutOwners,
    }),
    digests,
    isKnown: before.isKnown || observation.isHealthy,
    wasHealthy: observation.isHealthy,
  };
}

function recordPods(
  { included, listed, unselected }: Parameters<typeof updateBaselines>[0],
  seen: readonly KubeObject[],
  before: ScenarioBaselines,
  isEdited: (key: string) => boolean,
  check: PodCheck,
): ScenarioBaselines['pods'] {
  const owned = podsByOwner(
    seen,
    (key) => (listed.get(key) ?? included.get(key) ?? unselected?.get(key))?.object,
    (key) => included.has(key),
  );
  const records = [...new Set([...owned.keys(), ...before.pods.keys()])].flatMap((key) => {
    const owner = included.get(key)?.object;
    const record =
      owner &&
      nextPodRecord(owner, owned.get(key) ?? [], before.pods.get(key) ?? [], {
        ...check,
        isEdited: isEdited(key),
      });
    return record === undefined || record.length === 0 ? [] : [[key, record] as const];
  });
  return new Map(records);
}

/** Whether baselines can have changed even though the objects have not. */
export function areBaselinesDue(
  { objects, pods, wasHealthy }: ScenarioBaselines,
  { isHealthy, at: now }: BaselineCheck,
): boolean {
  if (isHealthy !== wasHealthy) return true;
  const hasExpiredPods = [...pods.values()].flat().some((group) => isAbsenceNormal(group, now));
  return isHealthy && (hasExpiredPods || [...objects.values()].some((one) => isBaselineExpired(one, now)));
}

/** Provides the other source objects that a readiness check needs. */
function contextOf(
  { included, support }: Parameters<typeof updateBaselines>[0],
  slices: ReadonlyMap<string, readonly KubeObject[]>,
): ReadinessContext {
  return {
    bindingMode: (storageClass) => {
      const found = included.get(`StorageClass.storage.k8s.io/${storageClass}`)?.object;
      return found && bindingModeOf(found);
    },
    hasReadyEndpoint: (namespace, service) =>
      slices.get(`Service/${namespace}/${service}`)?.some((slice) => readyEndpoints([slice]).length > 0),
    shown: () => [],
    rules: support.rules?.readiness ?? [],
  };
}

/** Returns EndpointSlices by the key of their Service. */
function slicesByService(
  listed: ReadonlyMap<string, SourceObject>,
): ReadonlyMap<string, readonly KubeObject[]> {
  const slices = [...listed].flatMap(([key, { object }]) =>
    key.startsWith('EndpointSlice.discovery.k8s.io/') ? [object] : [],
  );
  return Map.groupBy(
    slices,
    ({ metadata: { namespace, labels } }) => `Service/${namespace}/${labels?.['kubernetes.io/service-name']}`,
  );
}

/** Converts a baseline to the fields that the manifest stores for one object. */
export const baselineFields = ({ stood, worseSince, shown = [], ran, backend }: ReadinessBaseline) =>
  definedFields({ stood, worseSince, shown: shown.length > 0 ? [...shown] : undefined, ran, backend });

/**
 * Finds the zones of the nodes on which Pods mount PVCs, for the record of the Pods.
 * A node keeps its zone, so only those that the last record lacks are read. @throws KubeError
 */
export async function readZones(
  { listed, unselected }: Collection,
  before: ScenarioBaselines,
  source: Cluster,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, string | undefined>> {
  const recorded = [...before.pods.values()].flat().flatMap(({ mounts = [] }) => mounts);
  const zones = new Map(recorded.map(({ node = '', zone }) => [node, zone]));
  const nodes = [...listed, ...(unselected ?? [])].flatMap(([key, { object }]) =>
    key.startsWith('Pod/') && claimNamesOf(object['spec']).length > 0
      ? (textAt(object, 'spec', 'nodeName') ?? [])
      : [],
  );
  const unknown = [...new Set(nodes)].filter((name) => !zones.has(name));
  await inParallel(unknown, MAX_PARALLEL_REQUESTS, async (name) => {
    const node = await unlessForbidden(getOne(source, NODES, { name }, signal), 'forbidden' as const);
    if (node !== 'forbidden') zones.set(name, node?.metadata.labels?.[ZONE_LABEL]);
  });
  return zones;
}

// Keeps what a move read before it fenced its source, which an operator that restarts cannot read again.

const { shape } = pointObject;
const mapOf = <T>(value: z.ZodType<T>) =>
  z.array(z.tuple([z.string(), value])).transform((entries) => new Map(entries));

const savedBaselines = z.object({
  objects: mapOf(pointObject.pick({ stood: true, worseSince: true, shown: true, ran: true, backend: true })),
  instances: mapOf(shape.instance.unwrap()),
  pods: mapOf(shape.pods.unwrap()),
  digests: mapOf(z.string()),
  isKnown: z.boolean(),
  wasHealthy: z.boolean(),
});

const saved = z
  .object({ baselines: savedBaselines, deletedPvcs: z.array(z.custom<KubeObject>(isFields)) })
  .partial();

export interface Reading {
  readonly baselines?: ScenarioBaselines | undefined;
  /** The PVCs that only the source's Pods kept. */
  readonly deletedPvcs?: readonly KubeObject[] | undefined;
}

interface Move {
  readonly scenario: ScenarioName;
  /** The UID of its DRExecution. */
  readonly execution: string;
}

const readingKey = ({ scenario }: Move): string => `${recordPrefix(RECORDS.reading, scenario)}latest.json`;

/** Pod specs can hold secrets, so nothing is saved without a recovery key. @throws StoreError, KubeError */
export async function saveReading(
  store: Store,
  move: Move,
  { baselines, deletedPvcs }: Reading,
  signal: AbortSignal,
): Promise<void> {
  const key = await currentKey(store, signal);
  if (key === undefined) return;
  const fields = Object.entries(baselines ?? {}).map(([name, value]) => [
    name,
    value instanceof Map ? [...value] : value,
  ]);
  const plain = jsonFile({ baselines: baselines && Object.fromEntries(fields), deletedPvcs });
  const encrypted = Buffer.from(await encrypt(plain, key)).toString('base64');
  const record = { execution: move.execution, encrypted };
  await writeRecord(store, RECORDS.reading, readingKey(move), record, signal);
}

/** @throws StoreError, KubeError */
export async function savedReading(store: Store, move: Move, signal: AbortSignal): Promise<Reading> {
  const record = await readRecord(store, RECORDS.reading, readingKey(move), signal);
  const keyring = await store.keyring?.(signal);
  if (record?.execution !== move.execution || keyring === undefined) return {};
  const plain = await decrypt(Buffer.from(record.encrypted, 'base64'), keyring.keys);
  return saved.safeParse(parseJson(plain)).data ?? {};
}
