/** Builds the patch that stops a running workload. It uses the standby rules, so the change can be undone. */

import { type Fields, isFields } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { parsePointer, valueAt } from '../../base/json-pointer.ts';
import { kindOf } from '../../objects/kinds.ts';
import { VM } from '../../objects/kubevirt/kinds.ts';
import { haltSetting } from '../../objects/kubevirt/run-state.ts';
import { isStandby, STANDBY_ANNOTATION, withStandbyAnnotation } from './annotation.ts';
import { inert, withSettings } from './inert.ts';

export type StopPlan =
  /** A JSON merge patch. */
  | { readonly kind: 'patch'; readonly patch: object }
  | { readonly kind: 'at-rest' }
  /** No rule says how to stop this kind. */
  | { readonly kind: 'unknown' };

/** Changes only `spec`. The finalizers of a live object belong to the controllers that added them. */
export function planStop(live: KubeObject, crd?: KubeObject): StopPlan {
  if (isStandby(live)) return { kind: 'at-rest' };
  // A standby holds VMs back, because even a halted one imports its disks. An existing one can be halted.
  const standby = kindOf(live) === VM ? withSettings(live, [haltSetting(live)]) : inert(live, crd);
  if (standby.kind === 'held-back') return { kind: 'unknown' };
  const changes = standby.changes.filter(({ field }) => field.startsWith('/spec/'));
  if (changes.length === 0) return { kind: 'at-rest' };
  const annotation = withStandbyAnnotation(live, changes).metadata.annotations?.[STANDBY_ANNOTATION];
  const fields = changes.map(({ field }) => {
    const path = parsePointer(field) ?? [];
    return nestedPatch(path, valueAt(standby.object, path) ?? null);
  });
  const patch = fields.reduce(mergePatches, {
    metadata: { annotations: { [STANDBY_ANNOTATION]: annotation } },
  });
  return { kind: 'patch', patch };
}

function nestedPatch([name = '', ...below]: readonly string[], value: unknown): Fields {
  return { [name]: below.length === 0 ? value : nestedPatch(below, value) };
}

function mergePatches(a: Fields, b: Fields): Fields {
  const both = Object.entries(b).map(([name, value]) => {
    const before = a[name];
    return [name, isFields(before) && isFields(value) ? mergePatches(before, value) : value] as const;
  });
  return { ...a, ...Object.fromEntries(both) };
}
