/** The contract of the workload controllers, the garbage collector and admission policies. */
import { expect } from 'vitest';
import { referenceTo } from '../controllers/owned-objects.ts';
import { type Clauses, expectRefusal, including, saying, TERMINATING } from './client.ts';
import { claim, configMap, job, mounting, named, pod, service, template, workload } from './manifests.ts';

const RUNNING = { status: { phase: 'Running' } };
const UPGRADED = { containers: [{ name: 'main', image: 'app:2' }] };
const HELD = { finalizers: ['example.com/hold'] };
const RELEASE = { metadata: { finalizers: null } };

const withCondition = (condition: object) => ({ status: { conditions: including(condition) } });

const rollsOut =
  (type: string): Clauses[string] =>
  async (client) => {
    const deployment = await client.create(
      workload('Deployment', 'web', { replicas: 2, strategy: { type } }),
    );
    await client.until(deployment, { status: { observedGeneration: 1, availableReplicas: 2 } });
    await client.patch(deployment, { spec: { template: template('web', UPGRADED) } });
    await client.untilListed('Pod', [{ spec: UPGRADED }, { spec: UPGRADED }]);
    await client.until(deployment, {
      metadata: { generation: 2, annotations: { 'deployment.kubernetes.io/revision': '2' } },
      status: {
        replicas: 2,
        updatedReplicas: 2,
        readyReplicas: 2,
        conditions: including({ reason: 'NewReplicaSetAvailable' }),
      },
    });
    expect(await client.names('ReplicaSet')).toHaveLength(2);
    await client.remove(deployment);
    await client.untilListed('Pod', []);
  };

export const WORKLOADS: Clauses = {
  // First, so that it does not queue behind the deleted namespaces of other clauses.
  'a deleted namespace takes no new objects, and waits for finalizers': async (client) => {
    const held = await client.create(configMap('held', {}, HELD));
    const namespace = await client.remove(named('Namespace', client.namespace));
    await client.until(held, TERMINATING);
    await expectRefusal(client.create(configMap('a')), 403, saying('because it is being terminated'));
    await client.stays(namespace, { status: { phase: 'Terminating' } });
    await client.patch(held, RELEASE);
    await client.untilGone(namespace);
  },

  'a Deployment rolls its Pods, and they are deleted with it': rollsOut('RollingUpdate'),

  'a Deployment recreates its Pods, and they are deleted with it': rollsOut('Recreate'),

  'a recreated Deployment adopts the Pods that were orphaned': async (client) => {
    const manifest = workload('Deployment', 'web');
    await client.until(await client.create(manifest), { status: { readyReplicas: 1 } });
    const pods = await client.names('Pod');
    await client.remove(manifest, { propagationPolicy: 'Orphan' });
    await client.untilGone(manifest);
    await client.until(await client.create(manifest), { status: { readyReplicas: 1 } });
    expect(await client.names('Pod')).toEqual(pods);
  },

  'a StatefulSet numbers and updates its Pods, and retains PVCs as its policy says': async (client) => {
    const { storageClassName } = client.subject.storage;
    const set = await client.create(
      workload('StatefulSet', 'db', {
        replicas: 2,
        volumeClaimTemplates: [claim('data', { storageClassName })],
        persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Delete' },
      }),
    );
    await client.until(set, { status: { readyReplicas: 2, currentReplicas: 2, updatedReplicas: 2 } });
    await client.patch(set, { spec: { replicas: 1, template: template('db', UPGRADED) } });
    await client.untilListed('Pod', [{ metadata: { name: 'db-0' }, spec: UPGRADED, ...RUNNING }]);
    expect(await client.names('PersistentVolumeClaim', { labelSelector: 'app=db' })).toEqual([
      'data-db-0',
      'data-db-1',
    ]);
    await client.remove(set);
    await client.untilListed('PersistentVolumeClaim', []);
  },

  'a Job completes, and by default leaves its Pod when it is deleted': async (client) => {
    const created = await client.create(job('task'));
    await client.until(created, {
      status: {
        succeeded: 1,
        conditions: [{ type: 'SuccessCriteriaMet' }, { type: 'Complete', status: 'True' }],
      },
    });
    await client.remove(created);
    await client.untilGone(created);
    await client.untilListed('Pod', [
      { metadata: { labels: { 'job-name': 'task' } }, status: { phase: 'Succeeded' } },
    ]);
  },

  'suspending a Job deletes its Pod without counting a failure': async (client) => {
    const created = await client.create(
      job('task', {
        backoffLimit: 0,
        template: template('task', { restartPolicy: 'Never', ...mounting('absent') }),
      }),
    );
    await client.until(created, { status: { active: 1 } });
    await client.patch(created, { spec: { suspend: true } });
    await client.until(created, withCondition({ type: 'Suspended', status: 'True' }));
    await client.untilListed('Pod', []);
    await client.patch(created, { spec: { suspend: false } });
    await client.until(created, { status: { active: 1, conditions: [{ reason: 'JobResumed' }] } });
  },

  'a Pod waits for its scheduling gates and its PVC': async (client) => {
    const created = await client.create(
      pod('a', { ...mounting('data'), schedulingGates: [{ name: 'wait' }] }),
    );
    await client.stays(created, withCondition({ reason: 'SchedulingGated' }));
    await client.patch(created, { spec: { schedulingGates: null } });
    await client.until(
      created,
      withCondition({ reason: 'Unschedulable', ...saying('persistentvolumeclaim "data" not found') }),
    );
    await client.create(claim('data'));
    await client.until(created, RUNNING);
    expect(await client.remove(created)).toMatchObject({ metadata: { deletionGracePeriodSeconds: 30 } });
    await client.untilGone(created);
  },

  'a Service gets an address and the endpoints of its Pods': async (client) => {
    const created = await client.create(service('web', { type: 'LoadBalancer' }));
    await client.create(pod('web'));
    await client.until(created, { status: { loadBalancer: { ingress: [{ ip: expect.any(String) }] } } });
    await client.untilListed('EndpointSlice', [
      {
        metadata: { labels: { 'kubernetes.io/service-name': 'web' } },
        ports: [{ port: 80 }],
        endpoints: [{ conditions: { ready: true }, targetRef: { name: 'web' } }],
      },
    ]);
  },

  'foreground deletion waits for dependents, and spares those with another owner': async (client) => {
    const [owner, other] = [await client.create(configMap('owner')), await client.create(configMap('other'))];
    const held = await client.create(
      configMap('held', {}, { ...HELD, ownerReferences: [referenceTo(owner)] }),
    );
    const shared = await client.create(
      configMap(
        'shared',
        {},
        { ownerReferences: [referenceTo(owner), { ...referenceTo(other), controller: false }] },
      ),
    );
    await client.remove(owner, { propagationPolicy: 'Foreground' });
    await client.until(held, TERMINATING);
    await client.until(shared, { metadata: { ownerReferences: [{ name: 'other' }] } });
    await client.stays(owner, { metadata: { finalizers: ['foregroundDeletion'] } });
    await client.patch(held, RELEASE);
    await client.untilGone(owner);
  },

  'an object whose owner has another UID is collected': async (client) => {
    const reference = { ...referenceTo(await client.create(configMap('owner'))), uid: client.namespace };
    await client.untilGone(await client.create(configMap('a', {}, { ownerReferences: [reference] })));
  },

  "a bound admission policy denies a controller's Pods until it is removed": async (client) => {
    const { namespace: name } = client;
    await client.create(
      named('ValidatingAdmissionPolicy', name, {
        spec: {
          matchConstraints: {
            namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': name } },
            resourceRules: [
              { apiGroups: [''], apiVersions: ['v1'], resources: ['pods'], operations: ['CREATE'] },
            ],
          },
          variables: [{ name: 'labels', expression: 'object.metadata.?labels.orValue({})' }],
          validations: [
            { expression: "object.metadata.name != 'probe'", message: 'enforced' },
            {
              expression: "request.dryRun || variables.labels[?'app'].orValue('') != 'web'",
              message: 'fenced',
              reason: 'Forbidden',
            },
          ],
        },
      }),
    );
    const binding = await client.create(
      named('ValidatingAdmissionPolicyBinding', name, {
        spec: { policyName: name, validationActions: ['Deny'] },
      }),
    );
    await client.eventually(() =>
      expectRefusal(client.create(pod('probe'), '?dryRun=All'), 422, saying('enforced')),
    );
    await client.create(pod('web'), '?dryRun=All');
    await expectRefusal(client.create(pod('web')), 403, {
      message: `pods "web" is forbidden: ValidatingAdmissionPolicy '${name}' with binding '${name}' denied request: fenced`,
    });
    const deployment = await client.create(workload('Deployment', 'web'));
    await client.until(
      deployment,
      withCondition({ type: 'ReplicaFailure', reason: 'FailedCreate', ...saying('fenced') }),
    );
    await client.remove(binding);
    await client.until(deployment, { status: { readyReplicas: 1 } });
  },
};
