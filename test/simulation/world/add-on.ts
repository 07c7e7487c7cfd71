/**
 * An operator that Antipode has no rules for, with a webhook, in its own namespace. It runs `login` from a Queue, and
 * creates a new PVC, password and cluster ID unless it finds them. It marks itself as the controller only of a dedicated Queue's Pod, and only a
 * label ties the password to the Queue. It passes a Queue's labels and annotations on to the objects that it creates.
 */
import { arrayAt, at, type Fields, isFields, textAt } from '../../../src/api/fields.ts';
import type { ModelCluster } from '../kubernetes/cluster.ts';
import { refusalOf, truth } from '../kubernetes/controllers/manager.ts';
import { referenceTo } from '../kubernetes/controllers/owned-objects.ts';
import { DEDICATED_POOL, POOL } from '../kubernetes/initial-objects.ts';
import { admits } from '../kubernetes/network-policy.ts';
import {
  type ApiObject,
  hasEnded,
  isTerminating,
  type Manifest,
  namespaceOf,
} from '../kubernetes/objects.ts';
import type { Container } from '../kubernetes/program.ts';
import {
  CLAIM_SPEC,
  isDedicated,
  mounting,
  PORT,
  podSpec,
  statefulSetSpec,
  workloadSpec,
} from './applications.ts';
import { withRequests } from './layouts.ts';
import type { Surroundings } from './surroundings.ts';

/** The name of its namespace, workload, image and field manager. */
export const ADD_ON = 'queue-operator';
/** Its Queue belongs to no application, so no fence covers it. */
export const TENANT = 'kube-public';
const GROUP = 'queues.example';
const RETRY_MILLIS = 1000;

const struct = (properties: object) => ({ type: 'object', properties });

function manifests(isNamespaced: boolean): Manifest[] {
  const [metadata, shared, labels] = [{ namespace: ADD_ON, name: ADD_ON }, { name: ADD_ON }, { app: ADD_ON }];
  const text = { type: 'string' };
  const conditions = { type: 'array', items: struct({ type: text, status: text }) };
  const status = struct({
    clusterId: text,
    conditions,
    parents: { type: 'array', items: struct({ parentRef: struct({ name: text }), conditions }) },
  });
  const schema = {
    openAPIV3Schema: struct({
      spec: struct({ size: { type: 'integer' }, dedicated: { type: 'boolean' }, nodeLabel: text }),
      status,
    }),
  };
  const pod = { serviceAccountName: ADD_ON, containers: [{ name: 'main', image: ADD_ON }] };
  return [
    {
      kind: 'CustomResourceDefinition',
      metadata: { name: `queues.${GROUP}` },
      spec: {
        group: GROUP,
        scope: 'Namespaced',
        names: { kind: 'Queue', plural: 'queues' },
        versions: [{ name: 'v1', served: true, storage: true, subresources: { status: {} }, schema }],
      },
    },
    { kind: 'Namespace', metadata: shared },
    { kind: 'ServiceAccount', metadata },
    {
      kind: 'ClusterRole',
      metadata: shared,
      rules: [
        { apiGroups: [GROUP], resources: ['queues', 'queues/status'], verbs: ['list', 'watch', 'patch'] },
      ],
    },
    ...(isNamespaced ? [{ kind: 'Namespace', metadata: { name: 'login' } }] : []),
    {
      kind: isNamespaced ? 'RoleBinding' : 'ClusterRoleBinding',
      metadata: isNamespaced ? { ...shared, namespace: 'login' } : shared,
      roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: ADD_ON },
      subjects: [{ kind: 'ServiceAccount', ...metadata }],
    },
    { kind: 'Service', metadata, spec: { selector: labels, ports: [{ port: 443 }] } },
    {
      kind: 'Deployment',
      metadata,
      spec: { replicas: 1, selector: { matchLabels: labels }, template: { metadata: { labels }, spec: pod } },
    },
    {
      kind: 'ValidatingWebhookConfiguration',
      metadata: shared,
      webhooks: [
        {
          name: `validate.${GROUP}`,
          admissionReviewVersions: ['v1'],
          sideEffects: 'None',
          failurePolicy: 'Fail',
          clientConfig: { service: metadata },
          rules: [
            {
              apiGroups: [GROUP],
              apiVersions: ['v1'],
              resources: ['queues'],
              operations: ['CREATE', 'UPDATE'],
            },
          ],
        },
      ],
    },
  ];
}

export const hasAddOn = ({ api }: ModelCluster): boolean =>
  api.get('Deployment', ADD_ON, ADD_ON) !== undefined;

/** Keeps the objects that exist, such as a restored CRD. */
export function installAddOn({ api }: ModelCluster, isNamespaced = false): void {
  for (const manifest of manifests(isNamespaced)) {
    const { namespace = '', name = '' } = manifest.metadata;
    if (api.get(manifest.kind, namespace, name) === undefined) api.create(manifest);
  }
}

const acceptanceOf = (queue: ApiObject): string | undefined =>
  textAt(arrayAt(arrayAt(queue, 'status', 'parents')[0], 'conditions')[0], 'status');

/** A Queue that its parent has never accepted gets no traffic, although it is `Ready`. */
export const isRejected = (queue: ApiObject): boolean => acceptanceOf(queue) === 'False';

/** As CloudNativePG does, it creates the Pod itself, and replaces it when the Queue changes. @throws Refusal */
function keepPod({ api }: ModelCluster, queue: ApiObject): void {
  const [namespace, name, nodeLabel] = [namespaceOf(queue), 'web-0', textAt(queue, 'spec', 'nodeLabel')];
  const [key, value] = nodeLabel === undefined ? [POOL, DEDICATED_POOL] : [nodeLabel, 'true'];
  const pod = api.get('Pod', namespace, name);
  if (pod === undefined)
    api.create(
      {
        kind: 'Pod',
        metadata: {
          namespace,
          name,
          labels: { app: 'web', queue: queue.metadata.name },
          ownerReferences: [referenceTo(queue)],
        },
        spec: {
          ...withRequests(podSpec(new Map([['data', 'data-web-0']]))),
          nodeSelector: { [key]: value },
          tolerations: [{ key: POOL, operator: 'Exists' }],
        },
      },
      ADD_ON,
    );
  else if (hasEnded(pod) || pod.spec.nodeSelector?.[key] !== value) api.remove(pod);
}

/** As RabbitMQ's operator does, it puts the Queue's UID in an immutable field, and lets a stop hook wait for a week. */
function strictSpec(queue: ApiObject): Fields {
  const [container] = arrayAt(mounting(['data']), 'containers').filter(isFields);
  const lifecycle = { preStop: { exec: { command: ['sleep', 'infinity'] } } };
  const metadata = { name: 'data', annotations: { queue: queue.metadata.uid } };
  return {
    ...workloadSpec('web', {
      containers: [{ ...container, lifecycle }],
      terminationGracePeriodSeconds: 604_800,
    }),
    serviceName: 'web',
    volumeClaimTemplates: [{ metadata, spec: CLAIM_SPEC }],
  };
}

/** As Strimzi does, it removes Antipode's annotations from its PVC, here once the Pod has started. */
function dropAnnotations({ api }: ModelCluster, namespace: string): void {
  const pvc = api.get('PersistentVolumeClaim', namespace, 'data-web-0');
  const foreign = Object.keys(pvc?.metadata.annotations ?? {}).filter((key) =>
    key.startsWith('antipode.dev/'),
  );
  if (pvc === undefined || foreign.length === 0 || api.get('Pod', namespace, 'web-0') === undefined) return;
  api.patch(
    pvc,
    { metadata: { annotations: Object.fromEntries(foreign.map((key) => [key, null])) } },
    ADD_ON,
  );
}

/**
 * As MariaDB's operator does, it gives the Queue a ClusterRoleBinding that names it as its owner, and refuses any other.
 * @returns whether the binding is its own
 * @throws Refusal
 */
function keepBinding({ api }: ModelCluster, queue: ApiObject): boolean {
  const account = { kind: 'ServiceAccount', namespace: namespaceOf(queue), name: 'agent' };
  const { kind, ...place } = account;
  const [name, ownerReferences] = [`${place.namespace}:agent`, [referenceTo(queue)]];
  if (api.get(kind, place.namespace, place.name) === undefined)
    api.create({ kind, metadata: { ...place, ownerReferences } }, ADD_ON);
  const roleRef = {
    apiGroup: 'rbac.authorization.k8s.io',
    kind: 'ClusterRole',
    name: 'system:auth-delegator',
  };
  const binding =
    api.get('ClusterRoleBinding', '', name) ??
    api.create(
      { kind: 'ClusterRoleBinding', metadata: { name, ownerReferences }, roleRef, subjects: [account] },
      ADD_ON,
    );
  return binding.metadata.ownerReferences !== undefined;
}

export class ModelAddOn {
  readonly #world: Surroundings;
  /** The ID with which the volume was formatted. With any other, a Queue does not become ready. */
  #clusterId: string | undefined;

  constructor(world: Surroundings) {
    this.#world = world;
  }

  /** The operator's program. It reacts faster than Antipode can send its next request. */
  run(region: ModelCluster, container: Container): void {
    // A copy in a DR test has no permissions.
    if (container.namespace !== ADD_ON) return;
    const isGranted = region.api.get('RoleBinding', 'login', ADD_ON) !== undefined;
    if (this.#world.setup.operatorScope === 'namespace' && !isGranted) return container.exit(1);
    let isRetrying = false;
    const reconcileAll = (): void => {
      const refusals = region.api
        .all('Queue')
        .flatMap((queue) => refusalOf(() => this.#reconcile(region, queue)) ?? []);
      if ((refusals.length === 0 && !region.api.all('Queue').some(isRejected)) || isRetrying) return;
      isRetrying = true;
      container.after(RETRY_MILLIS, () => {
        isRetrying = false;
        reconcileAll();
      });
    };
    region.api.onChange(({ object }) => {
      if (object.kind === 'Queue' || object.metadata.labels?.['queue'] !== undefined)
        container.after(1, reconcileAll);
    });
    container.after(1, reconcileAll);
  }

  #reconcile(cluster: ModelCluster, queue: ApiObject): void {
    const { api, name: region } = cluster;
    if (isTerminating(queue)) return;
    const namespace = namespaceOf(queue);
    if (namespace === TENANT) return void api.patchSubresource(queue, { status: { clusterId: region } });
    const isTest = namespace.startsWith('drill-');
    // Strimzi's Topic Operator ends with the namespace, so nothing removes its finalizers.
    if (isTest) api.patch(queue, { metadata: { finalizers: [`${GROUP}/cleanup`] } }, ADD_ON);
    const { labels: inherited, annotations = {} } = queue.metadata;
    const labels = { ...inherited, queue: queue.metadata.name };
    const clusterId = textAt(queue, 'status', 'clusterId') ?? queue.metadata.uid;
    const state = [
      {
        kind: 'Secret',
        metadata: { namespace, name: 'password', labels, annotations },
        stringData: { password: clusterId },
      },
      {
        kind: 'PersistentVolumeClaim',
        metadata: { namespace, name: 'data-web-0', labels, annotations },
        spec: CLAIM_SPEC,
      },
    ];
    const missing = state.filter(
      ({ kind, metadata }) => api.get(kind, namespace, metadata.name) === undefined,
    );
    for (const object of missing) api.create(object, ADD_ON);
    if (this.#world.setup.habits === 'strict') dropAnnotations(cluster, namespace);
    if (this.#clusterId !== undefined)
      this.#world.judge(
        'state-regenerated',
        missing[0] && `${ADD_ON} created a new ${missing[0].kind} for ${namespace} in ${region}`,
      );
    this.#clusterId ??= clusterId;
    if (isDedicated(queue)) {
      // Its status says nothing about the Pod.
      api.patchSubresource(queue, { status: { clusterId } });
      return keepPod(cluster, queue);
    }
    const isStrict = this.#world.setup.habits === 'strict';
    const inherits = this.#world.setup.template === 'inherited';
    const isBound = !isStrict || isTest || keepBinding(cluster, queue);
    const metadata = {
      namespace,
      name: 'web',
      labels,
      annotations,
      ownerReferences: [{ ...referenceTo(queue), controller: isStrict || inherits }],
    };
    const replicas = this.#world.setup.database === 'cluster' ? 2 : 1;
    const spec = { ...(isStrict ? strictSpec(queue) : statefulSetSpec('web', ['data'])), replicas };
    const version = api.get('Secret', namespace, 'password')?.metadata.resourceVersion;
    // As a Redis operator does, it undoes a stop, and restarts its Pods whenever one of these changes.
    const inheritance = inherits && {
      spec: {
        replicas,
        template: { metadata: { labels: inherited ?? {}, annotations: { ...annotations, version } } },
      },
    };
    const set = api.patch(
      api.get('StatefulSet', namespace, 'web') ?? api.create({ kind: 'StatefulSet', metadata, spec }, ADD_ON),
      { metadata: { labels, annotations }, ...inheritance },
      ADD_ON,
    );
    const isReached = api
      .all('Pod', ADD_ON)
      .some((own) => api.all('Pod', namespace).some((pod) => admits(api, own, pod, PORT)));
    const isReady =
      isBound &&
      (!isTest || isReached) &&
      clusterId === this.#clusterId &&
      at(set, 'status', 'readyReplicas') === replicas;
    const isAccepted = acceptanceOf(queue) === 'True' || !this.#world.faults.has(`rejecting ${region}`);
    // As with Gateways, the parent has another name in each region.
    const parent = {
      parentRef: { name: region },
      conditions: [{ type: 'Accepted', status: truth(isAccepted) }],
    };
    api.patchSubresource(queue, {
      status: { clusterId, conditions: [{ type: 'Ready', status: truth(isReady) }], parents: [parent] },
    });
  }
}
