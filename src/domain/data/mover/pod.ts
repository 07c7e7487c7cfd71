/** The manifest of a mover Pod, and what its status means. Pure. */

import {
  arrayAt,
  definedFields,
  type Fields,
  fieldsAt,
  numberAt,
  parseJson,
  textAt,
} from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { PURPOSE_LABEL } from '../../../api/ownership.ts';
import { parseQuantity } from '../../base/quantity.ts';
import { elapsed, fromRfc3339, type Instant, type Millis } from '../../base/time.ts';
import { MOVER_NAME, MOVER_NAMESPACE } from '../../objects/own-names.ts';
import { mountMatcher } from '../../objects/pod-template.ts';
import { conditionOf } from '../../objects/status.ts';
import type { MoverSettings } from './settings.ts';
import {
  type FailureReason,
  failure,
  type MoverFailure,
  type MoverResult,
  moverResult,
  PATHS,
  TOKEN_FILE,
  volumeMountOf,
  WORK_DIRECTORY,
} from './task.ts';

const COMMAND = ['/usr/local/bin/node', '/app/dist/mover/main.js'];
/** To read any file, and to restore owners, modes, file capabilities and devices. All are within Pod Security `baseline`. */
const CAPABILITIES = ['CHOWN', 'DAC_OVERRIDE', 'FOWNER', 'FSETID', 'MKNOD', 'SETFCAP'];

/** Reads the files of any container. A random SELinux level could not, and would relabel a volume for every Pod. */
const ALL_CATEGORIES = 's0:c0.c1023';

export const MOVER_CONTAINER = 'mover';
/** An eviction starts a long copy again, but a waiting Pod must not keep its node. */
const EVICTION = {
  avoided: { 'karpenter.sh/do-not-disrupt': 'true' },
  allowed: { 'cluster-autoscaler.kubernetes.io/safe-to-evict': 'true' },
};
const WAITS_LABEL = 'antipode.dev/waits';
/** Whether it was created to take successive tasks. */
export const isWaitingPod = ({ metadata }: KubeObject): boolean =>
  metadata.labels?.[WAITS_LABEL] !== undefined;
/** A sidecar keeps the Pod from being admitted or from ending. */
export const OPT_OUT_LABELS = { 'sidecar.istio.io/inject': 'false', 'kuma.io/sidecar-injection': 'disabled' };
const NO_SIDECARS = {
  'linkerd.io/inject': 'disabled',
  'consul.hashicorp.com/connect-inject': 'false',
};
export const OPT_OUT_ANNOTATIONS = { ...NO_SIDECARS, ...EVICTION.avoided };

/**
 * All Pods of the namespace are movers, and each prefers the node with the fewest. Karpenter honours this when it adds
 * nodes, so with a `maxSkew` of 1 each pending mover would get its own.
 */
const SPREAD = {
  topologyKey: 'kubernetes.io/hostname',
  whenUnsatisfiable: 'ScheduleAnyway',
  labelSelector: { matchExpressions: [{ key: PURPOSE_LABEL, operator: 'Exists' }] },
};

export interface PodRequest {
  readonly name: string;
  readonly marks: Pick<KubeObject['metadata'], 'labels' | 'annotations'>;
  /** Names of PVCs in the mover's namespace. */
  readonly volume?: {
    readonly claim: string;
    readonly readOnly: boolean;
    /** The node must not change it either: it is the application's own volume, or a read-only clone. */
    readonly isSourceReadOnly?: boolean;
  };
  /** Further PVCs, which are only read. */
  readonly moreClaims?: readonly string[];
  /** Makes it a Pod that takes successive tasks. */
  readonly waiting?: MoverSettings['waiting'];
  /** It requests no CPU or memory, so it fits on a full node. It then gets only idle CPU time, and is evicted first. */
  readonly isUnreserved?: true;
  readonly seed?: string | undefined;
  /** How the container gets those PVCs. With `None`, the kubelet neither mounts nor formats them. Default: Mount. */
  readonly use?: 'Mount' | 'Device' | 'None';
  /** The Pod gets a token that only the driver's SnapshotMetadataService accepts. */
  readonly trackingAudience?: string | undefined;
  /** Fields of the Pod spec that choose its node. */
  readonly scheduling?: Fields;
  /** That of the application, if it has a fixed one. */
  readonly seLinuxLevel?: string | undefined;
  readonly seLinuxChangePolicy?: 'Recursive' | undefined;
  /** restic writes it into its locks. */
  readonly hostname?: string;
  /** Azure injects a workload identity only into Pods that ask for it. */
  readonly usesAzureIdentity?: boolean;
}

const REQUESTS = { cpu: '100m', memory: '128Mi' } as const;

/** The kubelet rejects a Pod that names a full node, and the scheduler leaves any other pending. */
export const lacksRoom = (pod: KubeObject): boolean =>
  /^OutOf(cpu|memory)$/.test(textAt(pod, 'status', 'reason') ?? '') ||
  /Insufficient (cpu|memory)/.test(conditionOf(pod, 'PodScheduled')?.message ?? '');

export function moverPod(request: PodRequest, settings: MoverSettings, taskSecret: string): KubeObject {
  const { name, marks, volume, seed, hostname, use = 'Mount', trackingAudience: audience } = request;
  const { waiting, moreClaims = [], seLinuxChangePolicy } = request;
  const { ephemeralStorage, env, imagePullSecrets } = settings;
  const { priorityClassName } = waiting ?? settings;
  // The tasks for its volumes may run at the same time.
  const forAllTasks = (limit: string): string =>
    moreClaims.length === 0
      ? limit
      : String(Math.ceil(parseQuantity(limit) ?? 0) * Math.min(moreClaims.length + 1, settings.maxPods));
  const mounts = [
    { name: PATHS.task, readOnly: true, source: { secret: { secretName: taskSecret } } },
    {
      name: PATHS.scratch,
      readOnly: false,
      source: { emptyDir: { sizeLimit: forAllTasks(settings.cacheSize) } },
    },
    ...(audience === undefined
      ? []
      : [
          {
            name: PATHS.tracking,
            readOnly: true,
            source: { projected: { sources: [{ serviceAccountToken: { audience, path: TOKEN_FILE } }] } },
          },
        ]),
  ];
  const names = use === 'Device' ? { volume: PATHS.device, seed: PATHS.seedDevice } : PATHS;
  const claims = [
    ...(volume === undefined
      ? []
      : [claimMount(names.volume, volume.claim, volume.readOnly, volume.isSourceReadOnly)]),
    ...moreClaims.map((claim, index) => claimMount(volumeMountOf(index + 1), claim, true, true)),
    ...(seed === undefined ? [] : [claimMount(names.seed, seed, true, true)]),
  ];
  const container = {
    name: MOVER_CONTAINER,
    image: settings.image,
    imagePullPolicy: settings.imagePullPolicy,
    command: COMMAND,
    ...(env && { env }),
    ...(waiting && { stdin: true, stdinOnce: true }),
    workingDir: WORK_DIRECTORY,
    terminationMessagePath: `${WORK_DIRECTORY}/${PATHS.result}`,
    terminationMessagePolicy: 'FallbackToLogsOnError',
    resources: {
      requests: {
        ...(waiting === undefined ? REQUESTS : { cpu: '10m', memory: '64Mi' }),
        ...(request.isUnreserved && { cpu: '0', memory: '0' }),
        ...(ephemeralStorage !== undefined && { 'ephemeral-storage': ephemeralStorage }),
      },
      limits: { memory: forAllTasks(settings.memory) },
    },
    securityContext: {
      allowPrivilegeEscalation: false,
      readOnlyRootFilesystem: true,
      capabilities: { drop: ['ALL'], add: CAPABILITIES },
    },
    ...(use === 'Device' && {
      volumeDevices: claims.map((claim) => ({
        name: claim.name,
        devicePath: `${WORK_DIRECTORY}/${claim.name}`,
      })),
    }),
    volumeMounts: [...mounts, ...(use === 'Mount' ? claims : [])].map((mount) => ({
      name: mount.name,
      mountPath: `${WORK_DIRECTORY}/${mount.name}`,
      readOnly: mount.readOnly,
    })),
  };
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      namespace: MOVER_NAMESPACE,
      name,
      labels: {
        ...marks.labels,
        ...OPT_OUT_LABELS,
        ...(waiting && { [WAITS_LABEL]: 'true' }),
        ...(request.usesAzureIdentity === true && { 'azure.workload.identity/use': 'true' }),
      },
      annotations: {
        ...marks.annotations,
        ...NO_SIDECARS,
        ...EVICTION[waiting === undefined ? 'avoided' : 'allowed'],
      },
      // `kubectl drain` refuses a Pod that has no controller.
      ...(waiting && {
        ownerReferences: [
          {
            apiVersion: 'v1',
            kind: 'ConfigMap',
            name: MOVER_NAME,
            uid: waiting.configMapUid,
            controller: true,
          },
        ],
      }),
    },
    spec: {
      ...request.scheduling,
      // A Windows workload keeps its selector: it could not use a volume that was formatted on Linux.
      nodeSelector: { 'kubernetes.io/os': 'linux', ...fieldsAt(request.scheduling, 'nodeSelector') },
      ...definedFields({ hostname, priorityClassName, imagePullSecrets }),
      topologySpreadConstraints: [{ ...SPREAD, maxSkew: settings.maxPods }],
      restartPolicy: 'Never',
      serviceAccountName: MOVER_NAME,
      automountServiceAccountToken: false,
      enableServiceLinks: false,
      terminationGracePeriodSeconds: 15,
      // With fsGroup the kubelet would change the owners of the application's files.
      securityContext: {
        ...(volume !== undefined && { seLinuxOptions: { level: request.seLinuxLevel ?? ALL_CATEGORIES } }),
        // An API server that lacks this field drops it.
        ...(seLinuxChangePolicy && { seLinuxChangePolicy }),
        runAsUser: 0,
        runAsGroup: 0,
        seccompProfile: { type: 'RuntimeDefault' },
      },
      containers: [container],
      volumes: [...mounts, ...claims].map((mount) => ({ name: mount.name, ...mount.source })),
    },
  };
}

/**
 * Unless the source is read-only too, SELinux nodes relabel the files, which locks a running application out.
 * An ordinary clone stays writable, because its file system may have to replay its journal.
 */
const claimMount = (name: string, claimName: string, readOnly: boolean, isSourceReadOnly = false) => ({
  name,
  readOnly,
  source: { persistentVolumeClaim: { claimName, ...(isSourceReadOnly && { readOnly: true }) } },
});

/** The level with which a Pod uses a PVC. Pod Security `baseline` forbids most values of the other SELinux options. */
export function seLinuxLevelOf(podSpec: unknown, claim: string): string | undefined {
  const containers = [...arrayAt(podSpec, 'containers'), ...arrayAt(podSpec, 'initContainers')];
  return [...containers.filter(mountMatcher(podSpec, claim)), podSpec]
    .map((part) => textAt(part, 'securityContext', 'seLinuxOptions', 'level'))
    .find(Boolean);
}

export type SeLinuxSettings = Pick<PodRequest, 'seLinuxLevel' | 'seLinuxChangePolicy'>;

/**
 * The kubelet mounts a volume with an SELinux context if the Pod has a fixed level and does not opt out. It starts no
 * second Pod on that volume with another context, or with none, so a mover beside a Pod must make the same choice.
 */
export function seLinuxBeside(podSpec: unknown, claim: string): SeLinuxSettings {
  const seLinuxLevel = seLinuxLevelOf(podSpec, claim);
  const hasContext =
    seLinuxLevel !== undefined && textAt(podSpec, 'securityContext', 'seLinuxChangePolicy') !== 'Recursive';
  return { seLinuxLevel, seLinuxChangePolicy: hasContext ? undefined : 'Recursive' };
}

export const taskSecretOf = (pod: KubeObject): string =>
  textAt(
    arrayAt(pod, 'spec', 'volumes').find((volume) => textAt(volume, 'name') === PATHS.task),
    'secret',
    'secretName',
  ) ?? '';

export type PodState =
  | { readonly kind: 'starting'; readonly detail: string | undefined }
  | { readonly kind: 'running' }
  | { readonly kind: 'ended'; readonly result: MoverResult; readonly taskId?: number | undefined };

export function podState(pod: KubeObject): PodState {
  const container = arrayAt(pod, 'status', 'containerStatuses').find(
    (status) => textAt(status, 'name') === MOVER_CONTAINER,
  );
  const state = (...path: string[]): string | undefined => textAt(container, 'state', ...path);
  const phase = textAt(pod, 'status', 'phase');
  // The container's state is reported seconds before the Pod's phase.
  const exitReason = state('terminated', 'reason');
  if (exitReason === 'OOMKilled')
    return { kind: 'ended', result: failure('OutOfMemory', 'the Pod was OOMKilled') };
  if (exitReason !== undefined || phase === 'Succeeded' || phase === 'Failed') {
    const message = state('terminated', 'message');
    const detail = textAt(pod, 'status', 'message') ?? message ?? 'the Pod was killed';
    const result = moverResult.safeParse(parseJson(message ?? '')).data ?? failure('Interrupted', detail);
    return { kind: 'ended', result, taskId: numberAt(parseJson(message ?? ''), 'taskId') };
  }
  if (phase === 'Running') return { kind: 'running' };
  const scheduled = conditionOf(pod, 'PodScheduled');
  const waiting =
    state('waiting', 'reason') === 'ContainerCreating' ? undefined : state('waiting', 'message');
  return { kind: 'starting', detail: scheduled?.status === 'False' ? scheduled.message : waiting };
}

const EXPLANATIONS: Readonly<Record<FailureReason, readonly [cause: string, fix: string]>> = {
  WrongKey: [
    'the recovery key does not open its repository',
    'Install the original key with kubectl dr key install',
  ],
  NoRepository: ['its repository is not in the bucket', 'Restore the folder antipode/volumes/ of the bucket'],
  RepositoryDamaged: ['its repository is damaged', 'The next capture repairs it from the source'],
  RepositoryLost: [
    'its repository can no longer be opened',
    'The next capture copies the PVC into a new one',
  ],
  Locked: [
    'its repository is locked by another mover',
    'It is retried, and an abandoned lock expires after 30 minutes',
  ],
  Unreadable: [
    'files cannot be read',
    'Repair or delete them. An NFS export must allow root (no_root_squash)',
  ],
  DeviceFailed: ['the block device cannot be copied', 'Check its storage, and the free space of the node'],
  NoFileSystem: [
    'the CSI driver did not present its file system as a block device, or it was never formatted',
    'Remove the PVC from spec.replication.volumes.mover.blocks to copy its files',
  ],
  BucketFull: [
    'the bucket has no space or quota left',
    'Raise its quota, or delete recovery points unless it keeps versions',
  ],
  VolumeFull: ['the volume is too small for the data', 'Request more storage in the PVC, or in a transform'],
  VolumeNotEmpty: [
    'the volume is not new',
    'Reserve or delete the unused PersistentVolumes of its StorageClass',
  ],
  PathUnusable: [
    'the files cannot be put back',
    'Check the path with kubectl dr files. It starts at the top of the volume, not at its mount point',
  ],
  Stalled: ['the copy stalled', 'Check that the region reaches the bucket'],
  Interrupted: ['the mover Pod ended early', 'It is retried'],
  InvalidTask: ['the mover image does not match the operator', 'Upgrade the chart in the region'],
  OutOfMemory: ['the mover ran out of memory', 'Raise the chart value mover.memory in the region'],
  NotStarted: [
    'the mover Pod did not start',
    `If its volume's node is full, make room on the node for a Pod that requests ${REQUESTS.cpu} of CPU and ${REQUESTS.memory} of memory. Otherwise see kubectl -n ${MOVER_NAMESPACE} get events in the region`,
  ],
  RcloneFailed: ['rclone failed', 'Check both buckets and their credentials'],
  BucketPromoted: [
    'the target bucket was promoted by a later move',
    'Complete that move, or use another bucket',
  ],
  DatabaseDamaged: [
    'a database is damaged',
    'Check the same file in the source, and test a newer recovery point',
  ],
  DatabaseBusy: [
    'a database cannot be read',
    'Repeat the test, with the chart value mover.cacheSize at twice the size of the file',
  ],
  ResticFailed: ['restic failed', 'Unless that names another cause, check the bucket and its credentials'],
};

/** The cause and the fix, without a final full stop. */
export function explainFailure({ reason, detail }: MoverFailure, region: string): string {
  const [cause, fix] = EXPLANATIONS[reason];
  return `in ${region}, ${cause} (${detail}). ${fix}`;
}

// How far a mover Pod is with its task. The Pod is the only record, so any process can resume following it.

/** When the Pod got its task, by the operator's clock, because the region's clock may differ. */
export const STARTED_ANNOTATION = 'antipode.dev/started-at';

export const startOfTask = ({ metadata }: KubeObject): Instant | undefined =>
  fromRfc3339(metadata.annotations?.[STARTED_ANNOTATION] ?? metadata.creationTimestamp ?? '');

export type PodRun = { readonly pod: KubeObject; readonly age: Millis } & (
  | { readonly kind: 'PodStarting' | 'PodRunning' | 'PodTerminating' }
  /** It has not started within its timeout. */
  | { readonly kind: 'PodOverdue' }
  /** The operator was interrupted before it created the Pod's Secret, or can no longer send it a task. */
  | { readonly kind: 'PodWithoutTask' }
  | { readonly kind: 'PodEnded'; readonly result: MoverResult }
);

export interface RunFacts {
  readonly now: Instant;
  readonly startTimeout: Millis;
  readonly lacksTask: boolean;
}

export function podRun(pod: KubeObject, { now, startTimeout, lacksTask }: RunFacts): PodRun {
  const run = { pod, age: elapsed(startOfTask(pod) ?? now, now) };
  if (pod.metadata.deletionTimestamp !== undefined) return { ...run, kind: 'PodTerminating' };
  const state = podState(pod);
  if (state.kind === 'ended') return { ...run, kind: 'PodEnded', result: state.result };
  if (state.kind === 'running') return { ...run, kind: 'PodRunning' };
  if (lacksTask) return { ...run, kind: 'PodWithoutTask' };
  return { ...run, kind: run.age < startTimeout ? 'PodStarting' : 'PodOverdue' };
}
