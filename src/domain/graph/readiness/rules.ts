/** The readiness rule of each well-known kind, and that of custom resources. */

import { arrayAt, at, fieldsAt, numberAt, textAt } from '../../../api/fields.ts';
import { type KubeObject, objectKey } from '../../../api/object.ts';
import { DATA_VOLUME, isStarted, runStrategyOf, VM } from '../../objects/kubevirt/kinds.ts';
import { conditionOf, readCondition } from '../../objects/status.ts';
import { storageClassOf } from '../../objects/storage-class.ts';
import { WEBHOOK_KINDS } from '../infer/extension.ts';
import { KAFKA_NODE_POOL } from '../operators/state.ts';
import { isAccountToken } from '../selection/account-token.ts';
import type { ReadinessRule } from '../types.ts';
import { daemonSet, deployment, replicaSet, statefulSet } from './replicas.ts';
import { describeMissingSignal } from './signals.ts';
import { describeCondition, failed, isStale, NOT_OBSERVED_MESSAGE, progressing, ready } from './verdict.ts';

export const INGRESS = 'Ingress.networking.k8s.io';

/** The readiness rule for some well-known kinds. docs/reference/readiness.md is generated from these. */
export interface KindReadiness {
  /** Kinds with their group, such as `Deployment.apps`. */
  readonly kinds: readonly string[];
  readonly rule: ReadinessRule;
  /** Describes when such an object is ready, for the reference page. */
  readonly description: string;
}

/** Built-in kinds that are not listed here are ready as soon as they exist. */
export const kindReadiness: readonly KindReadiness[] = [
  {
    kinds: ['Deployment.apps'],
    rule: deployment,
    description:
      'All desired replicas are available and updated, and no extra replicas remain. If the progress deadline has passed, Antipode reports it and keeps waiting. A paused Deployment without pods has failed.',
  },
  {
    kinds: ['StatefulSet.apps'],
    rule: statefulSet,
    description:
      'All desired replicas are available and no extra replicas remain. Replicas at or above the partition must be updated, unless the update strategy is `OnDelete`.',
  },
  {
    kinds: ['DaemonSet.apps'],
    rule: daemonSet,
    description:
      'A pod is available on every eligible node. The pods must be updated, unless the update strategy is `OnDelete`. The report warns if it had pods in the source and no node is eligible.',
  },
  {
    kinds: ['ReplicaSet.apps', 'ReplicationController'],
    rule: replicaSet,
    description: 'All desired replicas are available and no extra replicas remain.',
  },
  {
    kinds: ['Job.batch'],
    description: 'It is complete or suspended. A Job with the `Failed` condition has failed.',
    rule: (object) => {
      const failure = conditionOf(object, 'Failed');
      if (failure?.status === 'True') return failed(describeCondition(failure, 'the job has failed'));
      if (conditionOf(object, 'Complete')?.status === 'True') return ready;
      // A Job that was suspended in the source stays suspended, so there is nothing to wait for.
      if (at(object, 'spec', 'suspend') === true) return ready;
      const wanted = numberAt(object, 'spec', 'completions') ?? 1;
      const succeeded = numberAt(object, 'status', 'succeeded') ?? 0;
      return progressing(`${succeeded} of ${wanted} completions`);
    },
  },
  {
    kinds: ['Pod'],
    description: 'It is `Ready` or has succeeded. A Pod in phase `Failed` has failed.',
    rule: (object) => {
      const phase = textAt(object, 'status', 'phase');
      if (phase === 'Succeeded') return ready;
      if (phase === 'Failed')
        return failed(textAt(object, 'status', 'message') ?? 'its containers have failed');
      if (conditionOf(object, 'Ready')?.status === 'True') return ready;
      const [waiting] = arrayAt(object, 'status', 'containerStatuses').flatMap(
        (status) => textAt(status, 'state', 'waiting', 'reason') ?? [],
      );
      const scheduled = conditionOf(object, 'PodScheduled');
      if (scheduled?.status === 'False')
        return progressing(describeCondition(scheduled, 'not scheduled to a node yet'));
      return progressing(waiting === undefined ? 'its containers are not ready yet' : `waiting: ${waiting}`);
    },
  },
  {
    kinds: ['PersistentVolumeClaim'],
    description:
      'It is bound, or its StorageClass uses `WaitForFirstConsumer`. If the recovery point has data for it, that data must be restored too. A PVC in phase `Lost` has failed.',
    // A pending PVC with a WaitForFirstConsumer class counts as ready: it is bound only when a pod uses it, and that
    // pod is restored later.
    rule: (object, context) => {
      const phase = textAt(object, 'status', 'phase');
      if (phase === 'Bound') return ready;
      if (phase === 'Lost') return failed('its volume is lost');
      const storageClass = storageClassOf(object)?.name ?? '';
      const hasVolume = (textAt(object, 'spec', 'volumeName') ?? '') !== '';
      if (!hasVolume && context.bindingMode(storageClass) === 'WaitForFirstConsumer') return ready;
      return progressing(
        storageClass === '' ? 'waiting for a volume' : `waiting for a volume of class ${storageClass}`,
      );
    },
  },
  {
    kinds: ['CustomResourceDefinition.apiextensions.k8s.io'],
    description: 'It is `Established`. A CRD whose names conflict with those of another has failed.',
    rule: (object) => {
      const names = conditionOf(object, 'NamesAccepted');
      if (names?.status === 'False')
        return failed(describeCondition(names, 'its names conflict with another CRD'));
      return conditionOf(object, 'Established')?.status === 'True'
        ? ready
        : progressing('not established yet');
    },
  },
  {
    kinds: ['Service'],
    description: 'It exists. A Service of type `LoadBalancer` must also have an address.',
    rule: (object) => {
      if (textAt(object, 'spec', 'type') !== 'LoadBalancer') return ready;
      const hasAddress = arrayAt(object, 'status', 'loadBalancer', 'ingress').length > 0;
      return hasAddress ? ready : progressing('waiting for the address of its load balancer');
    },
  },
  {
    kinds: [INGRESS],
    description: 'It exists. If it had an address in the source, it must have one again. So must a Gateway.',
    // Some ingress controllers never report an address.
    rule: (object, context) => {
      const missingSignal = describeMissingSignal(object, context.shown(objectKey(object)));
      return missingSignal === undefined ? ready : progressing(missingSignal);
    },
  },
  {
    kinds: ['Secret'],
    description: 'It exists. A ServiceAccount token Secret must also have been populated with a token.',
    // A pod that mounts a token Secret before it is populated starts without a token.
    rule: (object) => {
      if (!isAccountToken(object)) return ready;
      const hasToken = (textAt(object, 'data', 'token') ?? '') !== '';
      return hasToken ? ready : progressing('waiting for the ServiceAccount token to be populated');
    },
  },
  {
    kinds: ['Namespace'],
    description: 'It is in phase `Active`.',
    rule: (object) =>
      textAt(object, 'status', 'phase') === 'Active' ? ready : progressing('not active yet'),
  },
  {
    kinds: ['ResourceQuota'],
    description:
      'The quota controller has calculated its status. Until then, the API server rejects every pod.',
    // The API server rejects every pod until the quota controller has calculated the status.
    rule: (object) => {
      const counted = fieldsAt(object, 'status', 'hard') ?? {};
      const isCounted = Object.keys(fieldsAt(object, 'spec', 'hard') ?? {}).every(
        (resource) => resource in counted,
      );
      return isCounted ? ready : progressing('waiting for the quota controller to calculate its status');
    },
  },
  {
    kinds: ['APIService.apiregistration.k8s.io'],
    description: 'It is `Available`.',
    rule: (object) => {
      const available = conditionOf(object, 'Available');
      if (available?.status === 'True') return ready;
      return progressing(available ? describeCondition(available, 'not available yet') : 'not available yet');
    },
  },
  {
    kinds: WEBHOOK_KINDS,
    description:
      'The Service of each webhook has a ready endpoint. Webhooks with `failurePolicy: Ignore` and Services that do not exist are not waited for.',
    // While a required webhook has no ready backend, the API server rejects the requests that it reviews. A webhook
    // whose Service does not exist is not waited for, because no later step would create it.
    rule: (object, context) => {
      const unready = backendsOf(object).find(
        ({ namespace, name }) => context.hasReadyEndpoint(namespace, name) === false,
      );
      return unready === undefined
        ? ready
        : progressing(`Service/${unready.namespace}/${unready.name} has no ready endpoints yet`);
    },
  },
  // The `Ready` conditions of KubeVirt and CDI may rightly stay false.
  {
    kinds: [VM],
    description:
      'It is `Ready` or halted. With `runStrategy: Manual`, it is also ready if it was not running in the source.',
    rule: (vm, context) => {
      const strategy = runStrategyOf(vm);
      if (strategy === 'Halted' || conditionOf(vm, 'Ready')?.status === 'True') return ready;
      const wasReady = context.shown(objectKey(vm)).includes('Ready');
      if (strategy === 'Manual' && !isStarted(vm) && !wasReady) return ready;
      const failure = conditionOf(vm, 'Failure');
      if (failure?.status === 'True') return progressing(describeCondition(failure, 'it cannot be started'));
      const status = textAt(vm, 'status', 'printableStatus');
      return progressing(
        status === undefined ? NOT_OBSERVED_MESSAGE : `its status is ${status}, and it is not Ready`,
      );
    },
  },
  {
    kinds: [DATA_VOLUME],
    description: 'It exists; its PVC is waited for instead. A DataVolume in phase `Failed` has failed.',
    // A DataVolume cannot succeed before its PVC exists, and that is restored after it.
    rule: (object) =>
      textAt(object, 'status', 'phase') === 'Failed' ? failed('its import has failed') : ready,
  },
  {
    kinds: [KAFKA_NODE_POOL],
    rule: () => ready,
    description: 'It exists. Its Kafka is restored after it, and is waited for instead.',
  },
];

/**
 * By convention, a custom resource reports its state with the conditions `Stalled` and `Reconciling` (kstatus),
 * `Ready` or `Available`. These are waited for, as are any other signals that it showed in the source. A resource
 * with no signals, now or in the source, is ready as soon as it exists.
 */
export const customResource: ReadinessRule = (object, context) => {
  const stalled = conditionOf(object, 'Stalled');
  if (stalled?.status === 'True') return failed(describeCondition(stalled, 'its controller reports Stalled'));
  const missingSignal = describeMissingSignal(object, context.shown(objectKey(object)));
  if (isStale(readCondition(object['status']), object))
    return progressing(missingSignal ?? NOT_OBSERVED_MESSAGE);
  const reconciling = conditionOf(object, 'Reconciling');
  if (reconciling?.status === 'True')
    return progressing(describeCondition(reconciling, 'its controller is still reconciling it'));
  const condition = conditionOf(object, 'Ready') ?? conditionOf(object, 'Available');
  if (condition !== undefined && isStale(condition, object)) return progressing(NOT_OBSERVED_MESSAGE);
  if (condition !== undefined && condition.status !== 'True')
    return progressing(describeCondition(condition, 'not ready yet'));
  return missingSignal === undefined ? ready : progressing(missingSignal);
};

/** Returns the Services of the required webhooks in a configuration (those without `failurePolicy: Ignore`). */
export function backendsOf(
  configuration: KubeObject,
): readonly { readonly namespace: string; readonly name: string }[] {
  return arrayAt(configuration, 'webhooks').flatMap((webhook) => {
    const namespace = textAt(webhook, 'clientConfig', 'service', 'namespace');
    const name = textAt(webhook, 'clientConfig', 'service', 'name');
    const isOptional = textAt(webhook, 'failurePolicy') === 'Ignore';
    return namespace === undefined || name === undefined || isOptional ? [] : [{ namespace, name }];
  });
}
