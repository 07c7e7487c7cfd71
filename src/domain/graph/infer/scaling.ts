/** Rules for autoscalers and PodDisruptionBudgets, which come after the workloads that they target. */

import { at, textAt } from '../../../api/fields.ts';
import { groupOf } from '../../../api/object.ts';
import { selectorAt } from '../../objects/labels.ts';
import { defineRule, inSameNamespace, type Rule, referenceByKey } from './rule.ts';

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
    inspects: 'others',
    find: (budget, inventory) => {
      const { namespace } = budget.metadata;
      const selector = selectorAt(budget, 'spec', 'selector');
      if (namespace === undefined || selector === undefined) return [];
      return inventory
        .workloadsMatching(namespace, selector)
        .flatMap((key) => referenceByKey(key, { field: 'spec.selector', optional: true }));
    },
  }),
];
