/** The recovery cluster is disconnected and deleted, and an empty one takes its place later. */

import { at } from '../../../src/api/fields.ts';
import { CLUSTER_ANNOTATION } from '../../../src/domain/executions/health/cluster-identity.ts';
import { checkLastWrite } from '../invariants/last-write.ts';
import type { ModelCluster } from '../kubernetes/cluster.ts';
import type { ApiObject } from '../kubernetes/objects.ts';
import { dr } from '../world/cli.ts';
import { executions, scenarios, unfinished, verdictOf } from '../world/resources.ts';
import { uidOf } from '../world/strangers.ts';
import type { World } from '../world/world.ts';
import { type Actions, choice, inObjective } from './action.ts';

const REGION = 'north';
export const NO_CLUSTER = `no cluster ${REGION}`;
/** Within the RPO, beyond it, and long enough for a prune. */
const DURATIONS = [40, 300, 800];

/** A new cluster has the chart and the add-ons, but nothing that the operator created. */
function empty(region: ModelCluster, uid: string): void {
  const backup = region.api.backup();
  const isOperators = ({ kind, metadata }: ApiObject): boolean =>
    metadata.labels?.['antipode.dev/scenario'] !== undefined ||
    ['PersistentVolume', 'VolumeAttachment'].includes(kind) ||
    (metadata.namespace === 'antipode-data' && ['Pod', 'PersistentVolumeClaim'].includes(kind));
  const objects = backup.objects
    .filter((object) => !isOperators(object))
    .map((one) =>
      one.metadata.uid === uidOf(region) ? { ...one, metadata: { ...one.metadata, uid } } : one,
    );
  region.api.restore({ ...backup, objects });
  for (const storage of [region.disks, region.snapshots, region.allocations]) storage.clear();
}

function replaceCluster(world: World, seconds: number): void {
  const { objective, faults } = world;
  const region = world.cluster(REGION);
  const health = (): ApiObject | undefined => objective.api.get('RegionHealth', '', REGION);
  const edit = (patch: object): void => {
    const object = health();
    if (object !== undefined) objective.api.patch(object, patch);
  };
  const clusterRef = at(health(), 'spec', 'clusterRef');
  const uid = `new-${REGION}-${world.now}`;
  const connect = (): void =>
    edit({ metadata: { annotations: { [CLUSTER_ANNOTATION]: uid } }, spec: { clusterRef } });
  edit({ spec: { clusterRef: null } });
  region.stop();
  empty(region, uid);
  faults.begin(NO_CLUSTER, seconds, () => {
    region.start();
    connect();
  });
  // The user also repairs what a restore of the objective cluster's etcd brings back.
  objective.api.onChange(({ object }) => {
    const isUndone = health()?.metadata.annotations?.[CLUSTER_ANNOTATION] !== uid;
    if (object.kind === 'RegionHealth' && uidOf(region) === uid && isUndone && !faults.has(NO_CLUSTER))
      faults.begin(NO_CLUSTER, 10, connect);
  });
}

/** The cluster must hold nothing that exists only there. */
const isOnlyStandby = (world: World): boolean =>
  !world.cluster(REGION).isDown &&
  world.faults.quietSeconds() > 0 &&
  verdictOf(world, REGION) === 'Healthy' &&
  unfinished(world).length === 0 &&
  executions(world).every(({ spec }) => ['Test', 'Capture', 'Restore'].includes(spec?.kind ?? '')) &&
  scenarios(world).every(({ status }) => status?.phase === 'Protected' && status.placement === undefined) &&
  world.applications().every((application) => world.recentHarms(application).length === 0);

/** The dry run decides like the command, whose removals need Helm. What it accepts must not cost a write. */
async function disconnect(world: World): Promise<boolean> {
  const { isOk } = await dr(world, `region disconnect ${REGION} --dry-run`);
  const region = world.cluster(REGION);
  if (!isOk || region.isDown || verdictOf(world, REGION) !== 'Healthy') return false;
  if (world.faults.quietSeconds() > 90)
    for (const disk of region.disks.values()) checkLastWrite(world, disk, region);
  if (isOnlyStandby(world)) replaceCluster(world, 40);
  return true;
}

export const STANDBY_ACTIONS: Actions = {
  disconnect: {
    command: 'region disconnect',
    choices: inObjective((world) => choice('', () => disconnect(world))),
  },
  'replace-standby': {
    weight: 0.7,
    choices: inObjective(
      (world) =>
        isOnlyStandby(world) &&
        DURATIONS.flatMap((seconds) => choice(`${seconds}s`, () => replaceCluster(world, seconds))),
    ),
  },
};
