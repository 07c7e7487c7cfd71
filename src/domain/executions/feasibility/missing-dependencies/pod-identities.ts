/**
 * Finds the ServiceAccounts that use EKS Pod Identity. Its associations are per cluster and outside Kubernetes, so
 * the only trace is the token volume that EKS injects into the source's Pods.
 */

import { arrayAt, textAt } from '../../../../api/fields.ts';
import type { KubeObject } from '../../../../api/object.ts';
import { accountsOf } from '../../../graph/selection/serving-objects.ts';
import { kindOf } from '../../../objects/kinds.ts';
import { accountOf } from '../../../objects/pod-template.ts';
import type { MissingDependency } from '../../../records/scenario/feasibility-finding.ts';

/** @param listed all objects in the protected namespaces, including the Pods that are not replicated */
export function missingPodIdentities(
  replicated: readonly KubeObject[],
  listed: readonly KubeObject[],
  recovery: string,
): readonly MissingDependency[] {
  const associated = new Set(listed.filter(hasIdentityToken).map(accountOf));
  if (associated.size === 0) return [];
  const used = new Set(replicated.flatMap(accountsOf));
  return [...associated]
    .filter((account) => used.has(account))
    .map((account) => `system:serviceaccount:${account.replace('/', ':')}`)
    .toSorted()
    .map((subject) => ({
      object: subject,
      message: `its Pods use EKS Pod Identity, whose associations are per cluster: without one in ${recovery} they would start but be denied cloud access`,
      remedy: `run aws eks create-pod-identity-association for this ServiceAccount and the cluster of ${recovery}, unless that is done`,
    }));
}

const hasIdentityToken = (object: KubeObject): boolean =>
  kindOf(object) === 'Pod' &&
  arrayAt(object, 'spec', 'volumes').some((volume) => textAt(volume, 'name') === 'eks-pod-identity-token');
