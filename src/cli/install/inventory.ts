/** Lists what Antipode has created in a cluster, in the order of removal, and decides what `uninstall` keeps. */

import { numberAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { CHECK_LABEL, FENCE_LABEL, KEPT_LABEL, PURPOSE_LABEL, SCENARIO_LABEL } from '../../api/ownership.ts';
import { GROUP } from '../../api/v1alpha1/common.ts';
import { kinds } from '../../api/v1alpha1/kinds.ts';
import { storedRegion } from '../../api/v1alpha1/stored.ts';
import { REPORT_KEY_SECRET } from '../../controllers/dr-execution/report/report-key.ts';
import { LEDGER_NAME } from '../../controllers/notifications/ledger-config-map.ts';
import { fateOf } from '../../domain/data/mover/leftovers.ts';
import { isReleased } from '../../domain/data/volumes/surviving-volume.ts';
import { mayDelete } from '../../domain/executions/deletion/may-delete.ts';
import { DR_TEST_LABEL } from '../../domain/executions/dr-test/network-policies.ts';
import { METHOD_KINDS } from '../../domain/objects/method-kinds.ts';
import { isFenceAgent, MOVER_NAMESPACE, STAND_IN_LABEL } from '../../domain/objects/own-names.ts';
import { KEY_SECRET } from '../../domain/objects/point-format/recovery-key.ts';
import { leaseNameOf } from '../../domain/records/scenario/shards.ts';
import { RECORD_LABEL } from '../../recovery/dns/external-dns.ts';
import { removeDrTest } from '../../recovery/dr-test/remove.ts';
import { isStandIn } from '../../replication/restore/dry-run/stand-in-namespace.ts';
import { lateContents } from '../../replication/volumes/clean/late-contents.ts';
import {
  GROUPED,
  removeContent,
  removeObjects,
  SINGLE,
} from '../../replication/volumes/clean/remove-snapshots.ts';
import { endRetention } from '../../replication/volumes/kept-volumes.ts';
import { creatorOf, MOVER_INPUT_LABEL } from '../../replication/volumes/kinds.ts';
import { findTemporaries, removeTemporary } from '../../replication/volumes/mover/cleanup.ts';
import { deleteVolume, findAttachedAliases } from '../../replication/volumes/persistent-volumes.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import {
  type KindName,
  listOf,
  MAX_PARALLEL_REQUESTS,
  removeFinalizers,
} from '../../system/kube/requests.ts';
import {
  ADMISSION_POLICIES,
  ADMISSION_POLICY_BINDINGS,
  CONFIG_MAPS,
  CRDS,
  DEPLOYMENTS,
  LEASES,
  NAMESPACES,
  PERSISTENT_VOLUMES,
  PODS,
  PVCS,
  SECRETS,
  SERVICES,
} from '../../system/kube/resource-types.ts';
import { inParallel } from '../../system/runtime/parallel.ts';
import { tokenSecret } from '../region/token.ts';
import { InstallError } from './error.ts';
import { belongsTo } from './preflight.ts';
import { type InstalledRelease, installedManifest, isFromChart, objectsIn, revisionsOf } from './releases.ts';
import type { Site, SiteOptions } from './sites.ts';
import { type Item, liftFences, suspensionItems } from './undo-moves.ts';
import { findVolumeChecks } from './volume-check.ts';
import { describe, liveObject, type Run, removeAll, waitUntil } from './wait.ts';

export interface UninstallOptions extends SiteOptions {
  readonly deleteData?: boolean;
  readonly removeFences?: boolean;
  readonly force?: boolean;
}

async function listAll(
  cluster: Cluster,
  types: readonly KindName[],
  options: Parameters<typeof listOf>[2],
  { signal }: Run,
): Promise<readonly KubeObject[]> {
  return (await Promise.all(types.map((type) => listOf(cluster, type, options, signal)))).flat();
}

const withNames = (objects: readonly KubeObject[], names: readonly (string | undefined)[]) =>
  objects.filter(({ metadata }) => names.includes(metadata.name));

const OWN_KINDS = kinds.map(({ kind }) => ({ group: GROUP, kind }));

export const ownResources = (cluster: Cluster, run: Run): Promise<readonly KubeObject[]> =>
  listAll(cluster, OWN_KINDS, {}, run);

/**
 * `helm uninstall` would delete the mover's namespace with the pre-filled volumes, so the release's other objects are
 * deleted one by one. Its records go last, oldest first, so that an interrupted removal finds the rest.
 */
async function releaseItems(release: InstalledRelease | undefined, run: Run): Promise<readonly Item[]> {
  if (release === undefined) return [];
  const { site, namespace, name } = release;
  const objects: KubeObject[] = [];
  for (const object of objectsIn(await installedManifest(release, run))) {
    if (object.kind === NAMESPACES.kind || object.kind === CRDS.kind) continue;
    const live = await liveObject(site.cluster, object, run.signal);
    if (live !== undefined && !belongsTo(release, live))
      throw new InstallError(
        `${describe(live)} in ${site.context} is managed by Flux or another release: remove it there first`,
      );
    const token =
      object.kind === 'ServiceAccount'
        ? await liveObject(site.cluster, tokenSecret({ namespace, name: object.metadata.name }), run.signal)
        : undefined;
    objects.push(...[token, live].filter((one) => one !== undefined));
  }
  const records = await revisionsOf(release, run.signal);
  return [{ what: `Helm release ${namespace}/${name}`, objects: [...objects, ...records] }];
}

/** The operator stops first. It would record each deleted scenario in the store, and `recover --all` would skip them. */
export async function objectiveItems(
  { cluster, context }: Site,
  release: InstalledRelease | undefined,
  refusal: () => Promise<string | undefined>,
  options: UninstallOptions,
  run: Run,
): Promise<readonly Item[]> {
  const namespace = release?.namespace ?? options.operatorNamespace;
  const list = (type: KindName, labelSelector = '') =>
    listOf(cluster, type, { namespace, labelSelector }, run.signal);
  const operators = { labelSelector: 'app.kubernetes.io/component in (operator,observer)' };
  const running = async (type: KindName) =>
    (await listOf(cluster, type, operators, run.signal)).filter(isFromChart);
  const [deployments, resources, secrets] = await Promise.all([
    running(DEPLOYMENTS),
    ownResources(cluster, run),
    list(SECRETS),
  ]);
  const foreign = deployments.find((one) => release === undefined || !belongsTo(release, one));
  if (foreign !== undefined)
    throw new InstallError(
      `${describe(foreign)} in ${context} is managed by a GitOps tool, kubectl or another release: remove it there first`,
    );
  const kubeconfigs = resources.flatMap((one) =>
    one.kind === 'RegionHealth' ? storedRegion(one).spec?.clusterRef?.secretName : [],
  );
  const crds = await Promise.all(
    kinds.map(({ plural }) => cluster.get(CRDS, { name: `${plural}.${GROUP}` }, run.signal)),
  );
  return [
    {
      what: 'the operator',
      objects: [...deployments, ...(await running(PODS))],
      isChanging: true,
      remove: async () => {
        const scale = async (replicas: (deployment: KubeObject) => unknown) => {
          for (const one of deployments) {
            const spec = { replicas: replicas(one) };
            await cluster.mergePatch(DEPLOYMENTS, one.metadata, { spec }, run.signal);
          }
        };
        await scale(() => 0);
        await waitUntil(run, async () =>
          (await running(PODS)).length === 0
            ? undefined
            : `the operator's Pods are still terminating in ${context}`,
        );
        // Until now, it could have begun a move.
        const refused = await refusal();
        if (refused === undefined) return removeAll(cluster, deployments, run);
        await scale((one) => numberAt(one, 'spec', 'replicas') || 1);
        throw new InstallError(`the operator was started again, because ${refused}`);
      },
    },
    { what: "the regions' credentials", objects: withNames(secrets, kubeconfigs) },
    {
      what: 'resources, without their stored data',
      isChanging: true,
      objects: resources,
      remove: () => removeResources(cluster, run),
    },
    { what: 'CRDs', objects: crds.filter((crd) => crd !== undefined) },
    {
      what: "the operator's state",
      isChanging: true,
      objects: [
        ...(await list(LEASES)).filter(({ metadata }) => metadata.name.startsWith(leaseNameOf(undefined))),
        ...(await list(CONFIG_MAPS)).filter(({ metadata }) => metadata.name.startsWith(LEDGER_NAME)),
        ...(await list(PODS, CHECK_LABEL)),
      ],
    },
    {
      what: 'the keys and credentials that open the bucket',
      objects: withNames(secrets, [KEY_SECRET.name, REPORT_KEY_SECRET, 'bucket', 'bucket-ca']),
      isKept: !options.deleteData,
    },
    ...(await suspensionItems(cluster, !options.removeFences, run)),
    ...(await releaseItems(release, run)),
    {
      what: 'DNS records',
      objects: await listAll(cluster, [SERVICES], { labelSelector: RECORD_LABEL }, run),
      isKept: true,
    },
  ];
}

async function removeResources(cluster: Cluster, run: Run): Promise<void> {
  const resources = await ownResources(cluster, run);
  await inParallel(resources, MAX_PARALLEL_REQUESTS, async (object) => {
    const type = await cluster.typeFor(object, run.signal);
    if (type !== undefined)
      await removeFinalizers(cluster, type, object, (name) => name.startsWith(`${GROUP}/`), run.signal);
  });
  await removeAll(cluster, resources, run);
}

/** @param objective the UID of the objective cluster, because other installations may use the same region */
export async function regionItems(
  { cluster, context }: Site,
  release: InstalledRelease | undefined,
  objective: string | undefined,
  options: UninstallOptions,
  run: Run,
): Promise<readonly Item[]> {
  const { signal, clock } = run;
  const labelled = (labelSelector: string, ...types: KindName[]) =>
    listAll(cluster, types, { labelSelector }, run);
  const isOurs = (object: KubeObject) =>
    options.takeOver ? creatorOf(object).objective !== undefined : creatorOf(object).objective === objective;
  const found = await findTemporaries(cluster, signal);
  const foreign = found.find(({ object }) => creatorOf(object).objective !== undefined && !isOurs(object));
  if (foreign !== undefined && !options.force)
    throw new InstallError(
      `${describe(foreign.object)} in ${context} belongs to another objective cluster, which may still use this region: check --objective. Pass --take-over to remove that cluster's objects too, or --force to leave them`,
    );
  // An application's PVC may still be waiting for a snapshot that was imported to restore it.
  const unneeded = found.filter(
    (one) =>
      isOurs(one.object) && one.purpose !== 'restore' && fateOf({ ...one, owner: 'gone' }).kind === 'remove',
  );
  const unneededObjects = unneeded.map(({ object }) => object);
  const isAttached = await findAttachedAliases(unneededObjects, cluster, signal);
  const temporary = unneeded.filter(({ object }) => !isAttached(object));
  const tests = (await labelled(DR_TEST_LABEL, NAMESPACES)).filter(isOurs);
  const late = lateContents(clock);
  const ofPoints = async (...types: KindName[]) =>
    (await labelled(`${PURPOSE_LABEL}=point`, ...types)).filter(isOurs);
  const retained = [
    ...(await labelled(KEPT_LABEL, PERSISTENT_VOLUMES)),
    ...found
      .flatMap(({ role, object }) => (role === 'set-aside' || role === 'hand-over' ? object : []))
      .filter(isReleased),
  ];
  const moverNamespace = withNames(await labelled('', NAMESPACES), [MOVER_NAMESPACE]);
  const copies = await listAll(cluster, [PVCS, SECRETS], { namespace: MOVER_NAMESPACE }, run);
  const data = copies.filter(
    (one) =>
      !temporary.some(({ object }) => object.metadata.uid === one.metadata.uid) &&
      !isFenceAgent(one) &&
      one.metadata.ownerReferences === undefined,
  );
  const isKept = !options.deleteData;
  const released = (object: KubeObject) => mayDelete(object, { kind: 'Released' });
  return [
    {
      what: 'DR tests',
      isChanging: true,
      objects: tests,
      remove: async () => {
        for (const id of new Set(tests.flatMap(({ metadata }) => metadata.labels?.[DR_TEST_LABEL] ?? [])))
          await waitUntil(run, () => removeDrTest(cluster, id, signal));
      },
    },
    {
      what: 'the namespaces of dry runs',
      isChanging: true,
      objects: (await labelled(STAND_IN_LABEL, NAMESPACES)).filter(isStandIn),
    },
    {
      what: "the mover's temporary objects",
      isChanging: true,
      objects: temporary.map(({ object }) => object),
      remove: async () => {
        for (const one of temporary)
          await removeTemporary(one, { region: cluster, late, now: clock.now() }, signal);
      },
    },
    {
      what: 'aliases of attached volumes, which you can delete once those are detached',
      objects: unneededObjects.filter(isAttached),
      isKept: true,
    },
    { what: 'test volumes', objects: await findVolumeChecks(cluster, signal) },
    {
      what: 'snapshots of recovery points',
      isChanging: true,
      objects: (await ofPoints(GROUPED.content, SINGLE.content)).filter(
        ({ metadata }) => metadata.labels?.[MOVER_INPUT_LABEL] === undefined,
      ),
      isKept,
      remove: async () => {
        for (const family of [GROUPED, SINGLE]) {
          await removeObjects((await ofPoints(family.snapshot)).map(released), family, cluster, late, signal);
          for (const content of await ofPoints(family.content))
            await removeContent(released(content), family, cluster, signal);
        }
      },
    },
    {
      what: 'retained volumes',
      objects: retained,
      isKept,
      remove: async (volumes) => {
        for (const volume of volumes)
          await (isReleased(volume)
            ? deleteVolume(released(volume), cluster, signal)
            : endRetention(cluster, volume, signal));
      },
    },
    {
      what: data.length === 0 ? "the mover's namespace" : 'pre-filled volumes and regional copies',
      isChanging: true,
      objects: [...moverNamespace, ...data],
      isKept: isKept && data.length > 0,
    },
    {
      what: 'fences, which prevent split-brain',
      objects: await labelled(FENCE_LABEL, ADMISSION_POLICY_BINDINGS, ADMISSION_POLICIES),
      isKept: !options.removeFences,
      remove: (fences) => liftFences(cluster, fences, run),
    },
    ...(await suspensionItems(cluster, !options.removeFences, run)),
    ...(await releaseItems(release, run)),
    {
      what: 'restored applications and standbys',
      objects: await labelled(`${SCENARIO_LABEL},!${DR_TEST_LABEL}`, NAMESPACES),
      isKept: true,
    },
    ...(await Promise.all(
      Object.entries(METHOD_KINDS).map(async ([method, { source, recovery }]) => ({
        what: `${method} replication`,
        objects: await labelled(SCENARIO_LABEL, ...source, ...recovery),
        isKept: true,
      })),
    )),
  ];
}
