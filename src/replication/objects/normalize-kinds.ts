/**
 * Per-kind rules for removing the fields that one cluster's API server or controllers fill in, so that another cluster
 * can fill them in again. choices.ts puts back those that a user set. Kinds without an entry need no changes.
 */
import { at, type Fields, isFields, numberAt, omit, textAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { WAITED_FOR_LABEL } from '../../domain/data/volumes/pvc-data-state.ts';
import { kindOf } from '../../domain/objects/kinds.ts';
import type { PointFormat } from '../../domain/objects/point-format/point.ts';
import { drop, dropEntries, edit, filtered } from './editing.ts';

export interface KindRule {
  readonly labels: readonly string[];
  readonly annotations: readonly string[];
  /** @param body the object without apiVersion, kind, metadata and status */
  readonly body: (body: Fields, format: PointFormat) => Fields;
}

const EMPTY_RULE: KindRule = { labels: [], annotations: [], body: (body) => body };

export function ruleFor(object: KubeObject): KindRule {
  const id = kindOf(object);
  if (id === 'Job.batch' && at(object, 'spec', 'manualSelector') === true) return EMPTY_RULE;
  if (id === 'ServiceAccount') return { ...EMPTY_RULE, body: serviceAccount(object.metadata.name) };
  return { ...EMPTY_RULE, ...RULES[id] };
}

/** The API server adds these to a Job's template (in some versions also the Job) and builds the selector from them. */
const JOB_LABELS: readonly string[] = [
  'controller-uid',
  'job-name',
  'batch.kubernetes.io/controller-uid',
  'batch.kubernetes.io/job-name',
];

/** These record when a token was last used and when it was invalidated. */
const TOKEN_LABELS: readonly string[] = [
  'kubernetes.io/legacy-token-last-used',
  'kubernetes.io/legacy-token-invalid-since',
];

const RULES: Readonly<Record<string, Partial<KindRule>>> = {
  Namespace: { labels: ['kubernetes.io/metadata.name'], body: (body) => drop(body, ['spec', 'finalizers']) },
  Service: { body: service },
  PersistentVolumeClaim: {
    annotations: [
      'pv.kubernetes.io/',
      'volume.kubernetes.io/selected-node',
      'volume.kubernetes.io/storage-provisioner',
      'volume.beta.kubernetes.io/storage-provisioner',
    ],
    body: unbindPvc,
  },
  Secret: { labels: TOKEN_LABELS, annotations: ['kubernetes.io/service-account.uid'], body: secret },
  Pod: { annotations: ['kubernetes.io/limit-ranger', 'kubernetes.io/config.'], body: pod },
  'Deployment.apps': { body: workload },
  'ReplicaSet.apps': { body: workload },
  'DaemonSet.apps': { body: workload },
  ReplicationController: { body: workload },
  'StatefulSet.apps': { body: statefulSet },
  'CronJob.batch': { body: cronJob },
  'Job.batch': { labels: JOB_LABELS, body: job },
  'ControllerRevision.apps': { body: (body) => edit(body, ['data'], withSortedKeys) },
};

/**
 * The data of a ControllerRevision is immutable and compared byte for byte. Server-side apply sorts its keys, so only
 * a revision that was created with sorted keys can be applied again. Digests do not depend on the order.
 */
function withSortedKeys(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withSortedKeys);
  if (!isFields(value)) return value;
  return Object.fromEntries(
    Object.keys(value)
      .toSorted()
      .map((key) => [key, withSortedKeys(value[key])]),
  );
}

/** Old servers write `creationTimestamp: null` into templates. */
function workload(body: Fields): Fields {
  return drop(body, ['spec', 'template', 'metadata', 'creationTimestamp']);
}

function cronJob(body: Fields): Fields {
  const plain = drop(body, ['spec', 'jobTemplate', 'metadata', 'creationTimestamp']);
  return drop(plain, ['spec', 'jobTemplate', 'spec', 'template', 'metadata', 'creationTimestamp']);
}

function service(body: Fields, format: PointFormat): Fields {
  let result = body;
  const isHeadless = at(body, 'spec', 'clusterIP') === 'None';
  // 'None' is the user's choice of a headless Service; an address is the cluster's choice.
  if (!isHeadless) result = drop(drop(result, ['spec', 'clusterIP']), ['spec', 'clusterIPs']);
  // External clients depend on node ports, so they are preserved where available (restore/offer-choices.ts).
  // Format 1 digests exclude them, and cluster-internal Services have none.
  const isInternal = !['NodePort', 'LoadBalancer'].includes(textAt(body, 'spec', 'type') ?? '');
  if (format === 1 || isInternal) result = drop(result, ['spec', 'ports', '*', 'nodePort']);
  result = drop(result, ['spec', 'healthCheckNodePort']);
  result = drop(result, ['spec', 'loadBalancerIP']);
  return ipFamilies(result, isHeadless && at(body, 'spec', 'selector') === undefined);
}

/**
 * The default IP families depend on the cluster. Only a dual-stack policy is kept, except on a headless Service
 * without a selector, where it is the server's default.
 */
function ipFamilies(body: Fields, defaultsToDual: boolean): Fields {
  const policy = textAt(body, 'spec', 'ipFamilyPolicy');
  const isDefault = policy === 'SingleStack' || (defaultsToDual && policy === 'RequireDualStack');
  const result = drop(body, ['spec', 'ipFamilies']);
  return isDefault ? drop(result, ['spec', 'ipFamilyPolicy']) : result;
}

/**
 * Selector labels that pinned a restored PVC to one volume: its own, or the one from Velero's data mover. A PVC that
 * kept them could never bind to another volume.
 */
const VOLUME_PINNING_LABELS = ['velero.io/dynamic-pv-restore', WAITED_FOR_LABEL] as const;

/** Unbinds a PVC. Its volume exists only in the source, and the point records that volume separately. */
function unbindPvc(body: Fields): Fields {
  const unbound = drop(body, ['spec', 'volumeName']);
  const free = VOLUME_PINNING_LABELS.reduce(
    (pvc, label) => drop(pvc, ['spec', 'selector', 'matchLabels', label]),
    unbound,
  );
  if (free === unbound) return unbound;
  return edit(edit(free, ['spec', 'selector', 'matchLabels'], nonEmpty), ['spec', 'selector'], nonEmpty);
}

const nonEmpty = (value: unknown): unknown =>
  isFields(value) && Object.keys(value).length === 0 ? undefined : value;

/** Each cluster's token controller fills in token Secrets. All other Secrets are preserved exactly. */
function secret(body: Fields): Fields {
  if (body['type'] !== 'kubernetes.io/service-account-token') return body;
  return dropEntries(body, ['data'], ['token', 'ca.crt', 'namespace']);
}

/** Generated token and image-pull Secrets are named `<account>-token-xxxxx`, `<account>-dockercfg-xxxxx`. */
function serviceAccount(name: string): (body: Fields) => Fields {
  const isKept = (reference: unknown): boolean => {
    const secretName = textAt(reference, 'name') ?? '';
    return !['token', 'dockercfg'].some(
      (kind) =>
        secretName.startsWith(`${name}-${kind}-`) &&
        /^[a-z0-9]{5}$/.test(secretName.slice(name.length + kind.length + 2)),
    );
  };
  return (body) => edit(edit(body, ['secrets'], filtered(isKept)), ['imagePullSecrets'], filtered(isKept));
}

function statefulSet(body: Fields): Fields {
  return edit(workload(body), ['spec', 'volumeClaimTemplates', '*'], (claim) =>
    isFields(claim) ? drop(omit(claim, ['status']), ['metadata', 'creationTimestamp']) : claim,
  );
}

function job(body: Fields): Fields {
  const plain = workload(drop(body, ['spec', 'selector']));
  return dropEntries(plain, ['spec', 'template', 'metadata', 'labels'], JOB_LABELS);
}

const TOKEN_VOLUME = /^kube-api-access-[a-z0-9]{5}$/;

const withoutInjectedTokens = filtered((volume) => !TOKEN_VOLUME.test(textAt(volume, 'name') ?? ''));

/** Removes what scheduling and admission added to a bare Pod. The ServiceAccount token is injected again. */
function pod(body: Fields): Fields {
  // `priority` and `preemptionPolicy` are computed from the class; admission refuses other values.
  // Ephemeral containers cannot be given at creation; `serviceAccount` repeats serviceAccountName.
  const assigned = ['nodeName', 'priority', 'preemptionPolicy', 'ephemeralContainers', 'serviceAccount'];
  let result = edit(body, ['spec'], (spec) => (isFields(spec) ? omit(spec, assigned) : spec));
  result = edit(result, ['spec', 'volumes'], withoutInjectedTokens);
  for (const containers of ['containers', 'initContainers'])
    result = edit(result, ['spec', containers, '*', 'volumeMounts'], withoutInjectedTokens);
  const withoutInjected = filtered((toleration) => !isInjectedToleration(toleration));
  return edit(result, ['spec', 'tolerations'], withoutInjected);
}

/** Matches the tolerations that the DefaultTolerationSeconds admission plugin adds. */
function isInjectedToleration(toleration: unknown): boolean {
  const key = textAt(toleration, 'key');
  return (
    (key === 'node.kubernetes.io/not-ready' || key === 'node.kubernetes.io/unreachable') &&
    numberAt(toleration, 'tolerationSeconds') === 300
  );
}
