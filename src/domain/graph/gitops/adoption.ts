/** Decides which existing objects in a target region are the application's own although Antipode did not create them. Pure. */

import { controllerOf, type KubeObject, objectKey } from '../../../api/object.ts';
import { scenarioOf } from '../../../api/ownership.ts';
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import type { Side } from '../../../api/v1alpha1/placement.ts';
import { type LabelSelector, matches } from '../../objects/labels.ts';
import { namespaceMapper } from '../../objects/namespace-mapping.ts';
import { hasSameTracker } from './tracking.ts';

export interface Adoption {
  readonly policy: 'Identical' | 'Tracked' | 'All';
  /** The scenario's namespaces in the region. Dependencies in other namespaces serve other applications too. */
  readonly namespaces: readonly string[];
  /** Whether the move replaces PVCs, which needs a fence. Their volumes are retained. */
  readonly replacesPvcs: boolean;
  /** Set if the region is fenced for this application. */
  readonly fenced?: Pick<Side, 'namespaces' | 'members'> | undefined;
  /** The exclusions with which the application left the region. They have the keys of the region's own objects. */
  readonly excluded?: readonly string[] | undefined;
  readonly selector?: LabelSelector | undefined;
}

export const adoptionPolicyOf = ({ gitOps }: Pick<DRScenarioSpec, 'gitOps'>): Adoption['policy'] =>
  gitOps?.adopt ?? (gitOps?.fenceStandby === true ? 'Tracked' : 'Identical');

export const adoptionOf = (
  spec: DRScenarioSpec,
  target: Pick<Adoption, 'replacesPvcs' | 'fenced' | 'excluded'>,
): Adoption => ({
  policy: adoptionPolicyOf(spec),
  namespaces: spec.resources.namespaces.map(namespaceMapper(spec)),
  selector: spec.resources.labelSelector,
  ...target,
});

export const wasExcluded = (existing: KubeObject, adoption: Adoption | undefined): boolean =>
  adoption?.excluded?.includes(objectKey(existing)) === true;

/** A fence of a whole namespace says nothing about a Service or Secret that was never the application's. */
export const isInFence = (existing: KubeObject, adoption: Adoption): boolean =>
  adoption.fenced?.namespaces.includes(existing.metadata.namespace ?? '') === true &&
  !wasExcluded(existing, adoption);

/** Whether `existing` may be overwritten whatever its content. Objects of controllers and other scenarios never may. */
export function mayAdopt(captured: KubeObject, existing: KubeObject, adoption: Adoption): boolean {
  const { namespace = '', labels = {} } = existing.metadata;
  if (!adoption.namespaces.includes(namespace) || scenarioOf(existing) !== undefined) return false;
  if (controllerOf(existing) !== undefined) return false;
  const { policy, fenced, selector } = adoption;
  if (policy === 'All') return true;
  if (!isInFence(existing, adoption)) return policy === 'Tracked' && hasSameTracker(captured, existing);
  const isSelected = fenced?.members === undefined || (selector !== undefined && matches(selector, labels));
  return isSelected || hasSameTracker(captured, existing);
}

/** The fields with which a standby's manifests keep a workload from running. */
export const ACTIVATION_FIELDS: readonly string[] = ['spec.replicas', 'spec.suspend'];
