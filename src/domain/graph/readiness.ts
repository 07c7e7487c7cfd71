/**
 * Decides whether a live object is ready. It follows kstatus (sigs.k8s.io/cli-utils/pkg/kstatus), with four
 * differences:
 * - A Job is ready only when it is complete, because its dependants rely on its effects.
 * - A crash-looping Pod is waited for, because most crash only until their dependencies are up.
 * - A Deployment past its progress deadline is waited for, because it may still become ready.
 * - A webhook configuration is ready when its backend is.
 *
 * A user's readiness rule that matches the object takes precedence.
 */

import type { KubeObject } from '../../api/object.ts';
import { isCustomResource, kindOf } from '../objects/kinds.ts';
import { DATA_VOLUME, VM } from '../objects/kubevirt/kinds.ts';
import { WEBHOOK_KINDS } from './infer/extension.ts';
import { KAFKA_NODE_POOL } from './operators/state.ts';
import { daemonSet, deployment, replicaSet, statefulSet } from './readiness/replicas.ts';
import {
  apiService,
  crd,
  customResource,
  dataVolume,
  ingress,
  job,
  namespaceObject,
  pod,
  pvc,
  quota,
  secret,
  service,
  virtualMachine,
  webhooks,
} from './readiness/rules.ts';
import { readinessSignalsOf } from './readiness/signals.ts';
import { progressing, ready } from './readiness/verdict.ts';
import { isAccountToken } from './selection/account-token.ts';
import type { Readiness, ReadinessContext, ReadinessRule } from './types.ts';
import { readinessByRules } from './user-rules/readiness.ts';

const INGRESS = 'Ingress.networking.k8s.io';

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
    rule: job,
    description: 'It is complete or suspended. A Job with the `Failed` condition has failed.',
  },
  {
    kinds: ['Pod'],
    rule: pod,
    description: 'It is `Ready` or has succeeded. A Pod in phase `Failed` has failed.',
  },
  {
    kinds: ['PersistentVolumeClaim'],
    rule: pvc,
    description:
      'It is bound, or its StorageClass uses `WaitForFirstConsumer`. If the recovery point has data for it, that data must be restored too. A PVC in phase `Lost` has failed.',
  },
  {
    kinds: ['CustomResourceDefinition.apiextensions.k8s.io'],
    rule: crd,
    description: 'It is `Established`. A CRD whose names conflict with those of another has failed.',
  },
  {
    kinds: ['Service'],
    rule: service,
    description: 'It exists. A Service of type `LoadBalancer` must also have an address.',
  },
  {
    kinds: [INGRESS],
    rule: ingress,
    description: 'It exists. If it had an address in the source, it must have one again. So must a Gateway.',
  },
  {
    kinds: ['Secret'],
    rule: secret,
    description: 'It exists. A ServiceAccount token Secret must also have been populated with a token.',
  },
  { kinds: ['Namespace'], rule: namespaceObject, description: 'It is in phase `Active`.' },
  {
    kinds: ['ResourceQuota'],
    rule: quota,
    description:
      'The quota controller has calculated its status. Until then, the API server rejects every pod.',
  },
  { kinds: ['APIService.apiregistration.k8s.io'], rule: apiService, description: 'It is `Available`.' },
  {
    kinds: WEBHOOK_KINDS,
    rule: webhooks,
    description:
      'The Service of each webhook has a ready endpoint. Webhooks with `failurePolicy: Ignore` and Services that do not exist are not waited for.',
  },
  {
    kinds: [VM],
    rule: virtualMachine,
    description:
      'It is `Ready` or halted. With `runStrategy: Manual`, it is also ready if it was not running in the source.',
  },
  {
    kinds: [DATA_VOLUME],
    rule: dataVolume,
    description: 'It exists; its PVC is waited for instead. A DataVolume in phase `Failed` has failed.',
  },
  {
    kinds: [KAFKA_NODE_POOL],
    rule: () => ready,
    description: 'It exists. Its Kafka is restored after it, and is waited for instead.',
  },
];

const RULES: ReadonlyMap<string, ReadinessRule> = new Map(
  kindReadiness.flatMap(({ kinds, rule }) => kinds.map((kind) => [kind, rule] as const)),
);

/** Whether an object has to become ready after it is created. This includes custom resources and token Secrets. */
export function hasReadiness(object: KubeObject): boolean {
  const kind = kindOf(object);
  if (kind === 'Secret') return isAccountToken(object);
  if (kind === INGRESS) return readinessSignalsOf(object).length > 0;
  return RULES.has(kind) || isCustomResource(object);
}

/** Whether an object is a custom resource for which only its status and its Pods show that it works. */
export const isJudgedByStatus = (object: KubeObject): boolean =>
  isCustomResource(object) && !RULES.has(kindOf(object));

/** @param object the live object, including its status */
export function readinessOf(object: KubeObject, context: ReadinessContext): Readiness {
  if (object.metadata.deletionTimestamp !== undefined) return progressing('it is being deleted');
  const byUserRule = readinessByRules(context.rules, object);
  if (byUserRule !== undefined) return byUserRule;
  const rule = RULES.get(kindOf(object));
  if (rule !== undefined) return rule(object, context);
  return isCustomResource(object) ? customResource(object, context) : ready;
}
