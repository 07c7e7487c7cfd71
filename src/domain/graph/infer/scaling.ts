/** Rules for autoscalers and PodDisruptionBudgets, which come after the workloads that they target. */

import { at, textAt } from '../../../api/fields.ts';
import { groupOf, type KubeObject } from '../../../api/object.ts';
import { kindOf } from '../../objects/kinds.ts';
import { selectorAt } from '../../objects/labels.ts';
import { conditionOf } from '../../objects/status.ts';
import { defineRule, inSameNamespace, type Rule, referenceByKey } from './rule.ts';

/**
 * Whether an autoscaler would start its workload from zero replicas, which it does not after a manual stop. Its status
 * is written after it has scaled down, so `ScaledToZero` alone could be missing from a capture.
 */
export const scalesFromZero = (object: KubeObject): boolean =>
  kindOf(object) === 'HorizontalPodAutoscaler.autoscaling' &&
  (conditionOf(object, 'ScaledToZero')?.status === 'True' ||
    (at(object, 'spec', 'minReplicas') === 0 &&
      conditionOf(object, 'ScalingActive')?.reason !== 'ScalingDisabled'));

export const scalingRules: readonly Rule[] = [
  defineRule('scale-target', ['HorizontalPodAutoscaler.autoscaling'], {
    description: 'An autoscaler comes after the workload whose replicas it sets.',
    find: (autoscaler) => {
      const target = at(autoscaler, 'spec', 'scaleTargetRef');
      const kind = textAt(target, 'kind');
      const group = groupOf(textAt(target, 'apiVersion') ?? '');
      if (kind === undefined) return [];
      return inSameNamespace(autoscaler, { group, kind, name: at(target, 'name') }, 'spec.scaleTargetRef');
    },
  }),
  defineRule('disruption-budget', ['PodDisruptionBudget.policy'], {
    description: 'A PodDisruptionBudget comes after the workloads whose pods it protects.',
    findAmong: (budget, inventory) => {
      const { namespace } = budget.metadata;
      const selector = selectorAt(budget, 'spec', 'selector');
      if (namespace === undefined || selector === undefined) return [];
      return inventory
        .workloadsMatching(namespace, selector)
        .flatMap((key) => referenceByKey(key, { field: 'spec.selector', optional: true }));
    },
  }),
];
