/**
 * Default duration estimates (priors), each with its rationale. They apply until executions provide measurements, and
 * any forecast that relies on them is labelled as an estimate.
 */
import { parseRefKey } from '../../../api/object.ts';
import { millis, seconds } from '../../base/time.ts';
import { isCustom, kindOfRef } from '../../objects/kinds.ts';
import type { Prior } from './forecast-quantile.ts';

const prior = (p50: number, p95: number): Prior => ({ p50: seconds(p50), p95: seconds(p95) });

/** Prepare lists each kind once, in parallel, which takes seconds even for thousands of objects. */
export const PREPARE_PRIOR: Prior = prior(2, 10);

/**
 * With `--events`, as documented, external-dns publishes a change within five seconds. Without it, it syncs once a
 * minute. The provider's servers need a few more seconds, and some need up to 30 s.
 */
export const DNS_PRIOR: Prior = prior(6, 90);

/** Two requests per object (read and write) to an API server in another region, which may be busy. */
const APPLY_PER_OBJECT: Prior = { p50: millis(50), p95: millis(250) };

/** Scheduling, pulling an image of a few hundred MB, starting, and one or two probe periods. */
const PODS = prior(20, 90);
const READY_BY_KIND: ReadonlyMap<string, Prior> = new Map([
  ['Deployment.apps', PODS],
  ['ReplicaSet.apps', PODS],
  ['ReplicationController', PODS],
  ['DaemonSet.apps', PODS],
  ['Pod', PODS],
  // Pods start sequentially, each attaches a volume, and databases replay their log first.
  ['StatefulSet.apps', prior(45, 180)],
  // A Job starts like any pod and then has to run to completion.
  ['Job.batch', prior(30, 180)],
  // The provider's API provisions the volume, unless binding waits for the first consumer.
  ['PersistentVolumeClaim', prior(5, 30)],
  // Ready once the API server serves the kind.
  ['CustomResourceDefinition.apiextensions.k8s.io', prior(1, 5)],
  ['APIService.apiregistration.k8s.io', prior(5, 30)],
  // Ready immediately, unless the provider has to create a load balancer.
  ['Service', prior(1, 30)],
  ['Ingress.networking.k8s.io', prior(1, 30)],
]);
/** Ready at the next poll. */
const IMMEDIATE: Prior = { p50: millis(0), p95: millis(500) };
/** Custom resources are reconciled by an unknown controller. */
const RECONCILED = prior(5, 60);

/** Attaching a cloud disk, which may first have to leave another node. */
const ATTACH = prior(15, 45);

export const withAttachments = ({ p50, p95 }: Prior, count: number): Prior => ({
  p50: millis(p50 + ATTACH.p50 * count),
  p95: millis(p95 + ATTACH.p95 * count),
});

export function applyPrior(objects: number): Prior {
  return { p50: millis(APPLY_PER_OBJECT.p50 * objects), p95: millis(APPLY_PER_OBJECT.p95 * objects) };
}

/** @param unit id of a unit: the refKey of its main object */
export function readyPrior(unit: string): Prior {
  const ref = parseRefKey(unit);
  if (ref === undefined) return IMMEDIATE;
  const known = READY_BY_KIND.get(kindOfRef(ref));
  if (known !== undefined) return known;
  return isCustom(ref.group) ? RECONCILED : IMMEDIATE;
}
