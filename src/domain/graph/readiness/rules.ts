/** Readiness rules for the kinds that have no replica counts. */
import { arrayAt, at, fieldsAt, numberAt, textAt } from '../../../api/fields.ts';
import { type KubeObject, objectKey } from '../../../api/object.ts';
import { isStarted, runStrategyOf } from '../../objects/kubevirt/kinds.ts';
import { conditionOf } from '../../objects/status.ts';
import { storageClassOf } from '../../objects/storage-class.ts';
import { isAccountToken } from '../selection/account-token.ts';
import type { ReadinessRule } from '../types.ts';
import { describeMissingSignal } from './signals.ts';
import {
  awaitObservedGeneration,
  describeCondition,
  failed,
  isCurrentlyTrue,
  isStale,
  NOT_OBSERVED_MESSAGE,
  progressing,
  ready,
} from './verdict.ts';

export const job: ReadinessRule = (object) => {
  const failure = conditionOf(object, 'Failed');
  if (failure?.status === 'True') return failed(describeCondition(failure, 'the job has failed'));
  if (conditionOf(object, 'Complete')?.status === 'True') return ready;
  // A Job that was suspended in the source stays suspended, so there is nothing to wait for.
  if (at(object, 'spec', 'suspend') === true) return ready;
  const wanted = numberAt(object, 'spec', 'completions') ?? 1;
  const succeeded = numberAt(object, 'status', 'succeeded') ?? 0;
  return progressing(`${succeeded} of ${wanted} completions`);
};

export const pod: ReadinessRule = (object) => {
  const phase = textAt(object, 'status', 'phase');
  if (phase === 'Succeeded') return ready;
  if (phase === 'Failed') return failed(textAt(object, 'status', 'message') ?? 'its containers have failed');
  if (conditionOf(object, 'Ready')?.status === 'True') return ready;
  const waiting = arrayAt(object, 'status', 'containerStatuses').flatMap(
    (status) => textAt(status, 'state', 'waiting', 'reason') ?? [],
  );
  const scheduled = conditionOf(object, 'PodScheduled');
  if (scheduled?.status === 'False')
    return progressing(describeCondition(scheduled, 'not scheduled to a node yet'));
  return progressing(
    waiting[0] === undefined ? 'its containers are not ready yet' : `waiting: ${waiting[0]}`,
  );
};

/**
 * A pending PVC with a WaitForFirstConsumer class counts as ready: it is bound only when a pod uses it, and that
 * pod is restored later.
 */
export const pvc: ReadinessRule = (object, context) => {
  const phase = textAt(object, 'status', 'phase');
  if (phase === 'Bound') return ready;
  if (phase === 'Lost') return failed('its volume is lost');
  const storageClass = storageClassOf(object)?.name ?? '';
  const hasVolume = (textAt(object, 'spec', 'volumeName') ?? '') !== '';
  if (!hasVolume && context.bindingMode(storageClass) === 'WaitForFirstConsumer') return ready;
  return progressing(
    storageClass === '' ? 'waiting for a volume' : `waiting for a volume of class ${storageClass}`,
  );
};

export const crd: ReadinessRule = (object) => {
  const names = conditionOf(object, 'NamesAccepted');
  if (names?.status === 'False')
    return failed(describeCondition(names, 'its names conflict with another CRD'));
  return conditionOf(object, 'Established')?.status === 'True' ? ready : progressing('not established yet');
};

export const service: ReadinessRule = (object) => {
  if (textAt(object, 'spec', 'type') !== 'LoadBalancer') return ready;
  const hasAddress = arrayAt(object, 'status', 'loadBalancer', 'ingress').length > 0;
  return hasAddress ? ready : progressing('waiting for the address of its load balancer');
};

/** Some ingress controllers never report an address. */
export const ingress: ReadinessRule = (object, context) => {
  const missingSignal = describeMissingSignal(object, context.shown(objectKey(object)));
  return missingSignal === undefined ? ready : progressing(missingSignal);
};

export const namespaceObject: ReadinessRule = (object) =>
  textAt(object, 'status', 'phase') === 'Active' ? ready : progressing('not active yet');

/** A pod that mounts a token Secret before it is populated starts without a token. */
export const secret: ReadinessRule = (object) => {
  if (!isAccountToken(object)) return ready;
  const hasToken = (textAt(object, 'data', 'token') ?? '') !== '';
  return hasToken ? ready : progressing('waiting for the ServiceAccount token to be populated');
};

/** The API server rejects every pod until the quota controller has calculated the status. */
export const quota: ReadinessRule = (object) => {
  const counted = fieldsAt(object, 'status', 'hard') ?? {};
  const isCounted = Object.keys(fieldsAt(object, 'spec', 'hard') ?? {}).every(
    (resource) => resource in counted,
  );
  return isCounted ? ready : progressing('waiting for the quota controller to calculate its status');
};

export const apiService: ReadinessRule = (object) => {
  const available = conditionOf(object, 'Available');
  if (available?.status === 'True') return ready;
  return progressing(
    available === undefined ? 'not available yet' : describeCondition(available, 'not available yet'),
  );
};

/**
 * By convention, a custom resource reports its state with the conditions `Stalled` and `Reconciling` (kstatus),
 * `Ready` or `Available`. These are waited for, as are any other signals that it showed in the source. A resource
 * with no signals, now or in the source, is ready as soon as it exists.
 */
export const customResource: ReadinessRule = (object, context) => {
  const stalled = conditionOf(object, 'Stalled');
  if (stalled?.status === 'True') return failed(describeCondition(stalled, 'its controller reports Stalled'));
  const unobserved =
    numberAt(object, 'status', 'observedGeneration') === undefined
      ? undefined
      : awaitObservedGeneration(object);
  const missingSignal = describeMissingSignal(object, context.shown(objectKey(object)));
  if (unobserved !== undefined) return progressing(missingSignal ?? NOT_OBSERVED_MESSAGE);
  const reconciling = conditionOf(object, 'Reconciling');
  if (reconciling?.status === 'True')
    return progressing(describeCondition(reconciling, 'its controller is still reconciling it'));
  const condition = conditionOf(object, 'Ready') ?? conditionOf(object, 'Available');
  if (condition !== undefined && !isCurrentlyTrue(condition, object)) {
    return progressing(
      isStale(condition, object) ? NOT_OBSERVED_MESSAGE : describeCondition(condition, 'not ready yet'),
    );
  }
  return missingSignal === undefined ? ready : progressing(missingSignal);
};

// Readiness rules for the kinds of KubeVirt and CDI, whose `Ready` conditions may rightly stay false.

export const virtualMachine: ReadinessRule = (vm, context) => {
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
};

/** A DataVolume cannot succeed before its PVC exists, and that is restored after it. */
export const dataVolume: ReadinessRule = (object) =>
  textAt(object, 'status', 'phase') === 'Failed' ? failed('its import has failed') : ready;

/**
 * While a required webhook has no ready backend, the API server rejects the requests that it reviews. A webhook
 * whose Service does not exist is not waited for, because no later step would create it.
 */
export const webhooks: ReadinessRule = (object, context) => {
  const unready = backendsOf(object).find(
    ({ namespace, name }) => context.hasReadyEndpoint(namespace, name) === false,
  );
  return unready === undefined
    ? ready
    : progressing(`Service/${unready.namespace}/${unready.name} has no ready endpoints yet`);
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
