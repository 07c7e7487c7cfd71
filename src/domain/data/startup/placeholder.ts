/**
 * Builds placeholders: idle Pods that keep members of a StatefulSet from starting. Pure.
 *
 * A placeholder has a required anti-affinity to those members across all nodes. The scheduler applies it in both
 * directions, so a member and its placeholder never run together, with any podManagementPolicy and even if the
 * StatefulSet is scaled. No workload is changed, and the kubelet ends a placeholder at its deadline if the operator
 * is gone.
 */
import { arrayAt, type Fields, fieldsAt, pick, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { distinctName, PLACEHOLDER_LABEL } from '../../../api/ownership.ts';
import { FENCE_EXEMPT_LABEL } from '../../../api/v1alpha1/dr-scenario-replicators.ts';
import type { Millis } from '../../base/time.ts';
import { REQUIRED } from '../../objects/nodes.ts';
import { HELPER_NAME } from '../../objects/own-names.ts';
import { conditionOf } from '../../objects/status.ts';
import type { Member } from './members.ts';

const MEMBERS_ANNOTATION = 'antipode.dev/placeholder-for';

export interface PlaceholderSettings {
  readonly executionUid: string;
  readonly lifetime: Millis;
  /** It has to start while the region is still fenced. */
  readonly isFenced: boolean;
  /** Its owner. A Pod with a controller is neither captured nor adopted. */
  readonly pvc: KubeObject;
}

export const isPlaceholder = ({ metadata }: KubeObject): boolean =>
  metadata.labels?.[PLACEHOLDER_LABEL] !== undefined;

/** The names of the Pods that a placeholder keeps from starting. */
export const heldBy = ({ metadata }: KubeObject): readonly string[] =>
  metadata.annotations?.[MEMBERS_ANNOTATION]?.split(',') ?? [];

/** Whether the scheduler has rejected a Pod because of another Pod's anti-affinity. Only its message shows that. */
export const wasExcluded = (pod: KubeObject): boolean =>
  textAt(pod, 'spec', 'nodeName') === undefined &&
  conditionOf(pod, 'PodScheduled')?.message?.includes('existing pods anti-affinity') === true;

export const SHARED_FIELDS = [
  'imagePullSecrets',
  'nodeSelector',
  'tolerations',
  'priorityClassName',
  'runtimeClassName',
  'schedulerName',
  'securityContext',
  'serviceAccountName',
  'hostUsers',
];

function containerOf({ pod: { spec }, container }: Member): Fields | undefined {
  const all = [...arrayAt(spec, 'containers'), ...arrayAt(spec, 'initContainers')];
  return fieldsAt(all.find((one) => textAt(one, 'name') === container));
}

interface Parts {
  readonly purpose: 'prepare' | 'order';
  readonly held: readonly Member[];
  readonly labels?: Readonly<Record<string, string>> | undefined;
  readonly spec: Fields;
  readonly container: Fields;
}

function placeholder(member: Member, parts: Parts, settings: PlaceholderSettings): KubeObject {
  const { purpose, labels, spec, container } = parts;
  const { namespace = '', name, uid = '' } = settings.pvc.metadata;
  const values = parts.held.map((one) => one.name);
  const lifetime = Math.ceil(settings.lifetime / 1000);
  const exclusion = {
    labelSelector: {
      matchExpressions: [{ key: 'statefulset.kubernetes.io/pod-name', operator: 'In', values }],
    },
    topologyKey: 'kubernetes.io/os',
  };
  const identity = [member.name, member.profile.name, settings.executionUid];
  const antiAffinity = fieldsAt(spec, 'affinity', 'podAntiAffinity');
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      namespace,
      name: distinctName(`antipode-${purpose}-${member.name}`, identity, 63),
      labels: {
        ...labels,
        [PLACEHOLDER_LABEL]: purpose,
        ...(settings.isFenced && { [FENCE_EXEMPT_LABEL]: 'true' }),
      },
      annotations: { [MEMBERS_ANNOTATION]: values.join(',') },
      ownerReferences: [{ apiVersion: 'v1', kind: 'PersistentVolumeClaim', name, uid, controller: true }],
    },
    spec: {
      ...pick(fieldsAt(member.pod, 'spec'), SHARED_FIELDS),
      ...spec,
      affinity: {
        ...fieldsAt(spec, 'affinity'),
        podAntiAffinity: { ...antiAffinity, [REQUIRED]: [...arrayAt(antiAffinity, REQUIRED), exclusion] },
      },
      activeDeadlineSeconds: lifetime,
      // One without volumes need not wait for its kubelet.
      terminationGracePeriodSeconds: purpose === 'order' ? 0 : 1,
      automountServiceAccountToken: false,
      // The gate is never set, so no Service sends requests to it.
      readinessGates: [{ conditionType: PLACEHOLDER_LABEL }],
      containers: [
        {
          ...pick(containerOf(member), ['name', 'image', 'imagePullPolicy', 'securityContext']),
          ...container,
          command: ['sh', '-c', `trap 'exit 0' TERM; sleep ${lifetime} & wait`],
        },
      ],
    },
  };
}

/** The Pod in which `beforeStart` runs. It has the member's labels and constraints, because it may decide its volume's zone. */
export function preparingPod(member: Member, settings: PlaceholderSettings): KubeObject {
  const { pod } = member;
  const spec = {
    ...pick(fieldsAt(pod, 'spec'), ['volumes', 'affinity', 'topologySpreadConstraints']),
    // A DR test's Pods wait until they are isolated.
    initContainers: arrayAt(pod.spec, 'initContainers').filter((one) => textAt(one, 'name') === HELPER_NAME),
    restartPolicy: 'Never',
  };
  const own = containerOf(member);
  // An omitted init container may write a file for a subPath. The kubelet would mount a directory in its place.
  const scratch = arrayAt(pod, 'spec', 'volumes')
    .filter((one) => fieldsAt(one, 'emptyDir') !== undefined)
    .map((one) => textAt(one, 'name'));
  const volumeMounts = arrayAt(own, 'volumeMounts').filter(
    (mount) =>
      textAt(mount, 'subPath') === undefined ||
      textAt(mount, 'mountPath') === '/tmp' ||
      !scratch.includes(textAt(mount, 'name')),
  );
  const container = { ...pick(own, ['env', 'envFrom', 'resources']), volumeMounts };
  const { labels } = pod.metadata;
  return placeholder(member, { purpose: 'prepare', held: [member], labels, spec, container }, settings);
}

/** GKE Autopilot refuses a Pod with a required anti-affinity that requests less CPU, instead of raising the request. */
export function withAutopilotCpu(pod: KubeObject): KubeObject {
  const container = fieldsAt(arrayAt(pod, 'spec', 'containers')[0]);
  const raised = (part: string): Fields => ({ ...fieldsAt(container, 'resources', part), cpu: '500m' });
  const resources = { requests: raised('requests'), limits: raised('limits') };
  return { ...pod, spec: { ...fieldsAt(pod, 'spec'), containers: [{ ...container, resources }] } };
}

const SMALL = { cpu: '50m', memory: '32Mi' };

/** Holds back the members that start later. It only has to be scheduled, so it also works if its image has no shell. */
export function orderingPod(
  seed: Member,
  held: readonly Member[],
  settings: PlaceholderSettings,
): KubeObject {
  const spec = { restartPolicy: 'OnFailure' };
  const container = { resources: { requests: SMALL, limits: SMALL } };
  return placeholder(seed, { purpose: 'order', held, spec, container }, settings);
}
