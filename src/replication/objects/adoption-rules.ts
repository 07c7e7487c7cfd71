/** The rules that let a restore use a namespaced object that would otherwise be a conflict. Pure. */

import type { KubeObject } from '../../api/object.ts';
import { isOurs, SOURCE_UID_ANNOTATION, scenarioOf } from '../../api/ownership.ts';
import { isStandby } from '../../domain/data/standby/annotation.ts';
import { isRbac } from '../../domain/data/transforms/limits.ts';
import { type Adoption, isInFence, mayAdopt } from '../../domain/graph/gitops/adoption.ts';
import { hasSameTracker } from '../../domain/graph/gitops/tracking.ts';
import { allows, type Grant, isTenant, TO_PATCH } from '../../domain/records/access/grant.ts';
import { isInert } from '../../domain/records/journal/conflicts.ts';
import type { ScenarioName } from '../scenario.ts';
import { contentDifferences, isNamespacePolicy } from './shared-objects.ts';

export interface AdoptionContext {
  /** Whether no other application runs in the namespace. */
  readonly isPrepared?: boolean;
  /** For a PVC: whether the StatefulSet or custom resource that created it is the application's own. */
  readonly hasOwnCreator?: boolean;
}

/** `adopt` overwrites and labels the object, `accept` uses it unchanged. */
export type Reuse = 'adopt' | 'accept';

/** @returns undefined if the object is a conflict */
export function reuseOf(
  captured: KubeObject,
  existing: KubeObject,
  adoption: Adoption | undefined,
  context: AdoptionContext,
): Reuse | undefined {
  if (existing.kind === 'PersistentVolumeClaim')
    return adoption?.replacesPvcs === true && isOwnPvc(captured, existing, adoption, context)
      ? 'adopt'
      : undefined;
  if (scenarioOf(existing) !== undefined) return reuseOfShared(captured, existing, adoption);
  if (adoption === undefined) return undefined;
  if (mayAdopt(captured, existing, adoption)) return 'adopt';
  if (contentDifferences(captured, existing).length > 0) return undefined;
  if (isInFence(existing, adoption)) return 'adopt';
  // An identical Service or workload may still belong to a staging copy that has its own data.
  return isInert(existing) ? 'accept' : context.isPrepared === true ? 'adopt' : undefined;
}

/** Equal specs say nothing about the data, so they never make a PVC the application's own. */
export const isOwnPvc = (
  captured: KubeObject,
  existing: KubeObject,
  adoption: Adoption,
  { hasOwnCreator }: AdoptionContext,
): boolean =>
  scenarioOf(existing) === undefined &&
  (mayAdopt(captured, existing, adoption) ||
    (hasOwnCreator === true && (adoption.policy !== 'Identical' || isInFence(existing, adoption))));

/** Another scenario has restored the object. It is shared if it is a copy of the same object. */
function reuseOfShared(
  captured: KubeObject,
  existing: KubeObject,
  adoption: Adoption | undefined,
): Reuse | undefined {
  const { uid } = captured.metadata;
  const isSame =
    (uid !== undefined && existing.metadata.annotations?.[SOURCE_UID_ANNOTATION] === uid) ||
    // The original in a fenced region has the label of whichever scenario left first.
    (existing.metadata.uid !== undefined &&
      captured.metadata.annotations?.[SOURCE_UID_ANNOTATION] === existing.metadata.uid) ||
    (isInert(existing) && contentDifferences(captured, existing).length === 0);
  if (!isSame) return undefined;
  // The other scenario's standby is inactive, and that scenario may remove it.
  return adoption !== undefined && isStandby(existing) ? 'adopt' : 'accept';
}

/** Whether a policy or RBAC object in a tenant's namespace may be the administrator's, and so must not be replaced. */
export const isImposed = (
  captured: KubeObject,
  existing: KubeObject,
  scenario: ScenarioName,
  grant: Grant | undefined,
): boolean =>
  isTenant(grant) &&
  !allows(grant, TO_PATCH) &&
  (isNamespacePolicy(existing) || isRbac(existing) || existing.kind.endsWith('Policy')) &&
  !isOurs(existing, scenario) &&
  !hasSameTracker(captured, existing) &&
  contentDifferences(captured, existing).length > 0;
