/** The registry of inference rules. To add a family of references, create a file in this folder and list it here. */

import type { KubeObject } from '../../../api/object.ts';
import { isCustomResource, kindOf } from '../../objects/kinds.ts';
import { accessRules } from './access.ts';
import { controllerKeyRule } from './controller-keys.ts';
import { extensionRules } from './extension.ts';
import { kubevirtRules } from './kubevirt.ts';
import { settingRules } from './named-in-settings.ts';
import { istioRules, networkRules } from './network.ts';
import { operatorRules } from './operators.ts';
import { affinityRule, podConstraintRules } from './pod-constraints.ts';
import { podRules } from './pods.ts';
import { CUSTOM, type InventoryRule, type ObjectRule, type Rule } from './rule.ts';
import { scalingRules } from './scaling.ts';
import { serviceNameRules } from './service-names.ts';
import { storageRules } from './storage.ts';
import { structureRules } from './structure.ts';
import { waveRule } from './waves.ts';

export const inferenceRules: readonly Rule[] = [
  ...podRules,
  ...storageRules,
  ...networkRules,
  ...podConstraintRules,
  ...accessRules,
  ...scalingRules,
  ...extensionRules,
  affinityRule,
  controllerKeyRule,
  ...serviceNameRules,
  ...settingRules,
  ...operatorRules,
  ...istioRules,
  ...kubevirtRules,
  waveRule,
];

/** The rules whose targets are only looked up in protected namespaces. See `Rule.protectedNamespacesOnly`. */
export const protectedNamespaceRules: ReadonlySet<string> = new Set(
  inferenceRules
    .filter(
      ({ protectedNamespacesOnly, certainty }) => protectedNamespacesOnly === true || certainty === 'likely',
    )
    .map(({ name }) => name),
);

/** The rules that apply to one kind. */
export interface KindRules {
  readonly own: readonly ObjectRule[];
  readonly inventory: readonly InventoryRule[];
}

/** Returns the rules for an object's kind. It is called for every object, so it must not search. */
export type RuleTable = (object: KubeObject) => KindRules;

/** Only the rules for dependencies without which an object cannot be created. */
export const structureTable: RuleTable = tableOf(structureRules);

export const inferenceTable: RuleTable = tableOf([...structureRules, ...inferenceRules]);

function tableOf(rules: readonly Rule[]): RuleTable {
  const byKind = new Map<string, KindRules>();
  return (object) =>
    byKind.getOrInsertComputed(kindOf(object), (kind) => {
      const names = isCustomResource(object) ? [kind, CUSTOM] : [kind];
      const applicable = rules.filter(
        ({ kinds }) => kinds === 'all' || names.some((one) => kinds.includes(one)),
      );
      return {
        own: applicable.filter((rule) => 'find' in rule),
        inventory: applicable.filter((rule) => 'findAmong' in rule),
      };
    });
}
