/** Compares the installed CRDs with this version. The API server drops the fields that a CRD of another one lacks. */
import type { KubeObject } from '../api/object.ts';
import { SERIES_LABEL } from '../api/ownership.ts';
import { GROUP } from '../api/v1alpha1/common.ts';
import { kinds } from '../api/v1alpha1/kinds.ts';
import type { Cluster } from '../system/kube/cluster.ts';
import { CRDS } from '../system/kube/resource-types.ts';
import { RELEASE_SERIES } from '../system/version.ts';

/** @throws KubeError */
export const readCrds = (objective: Cluster, signal: AbortSignal) =>
  Promise.all(
    kinds.map(async ({ plural }) => {
      const name = `${plural}.${GROUP}`;
      return { name, crd: await objective.get(CRDS, { name }, signal) };
    }),
  );

export function crdMismatch({ metadata: { name, labels } }: KubeObject): string | undefined {
  const series = labels?.[SERIES_LABEL] ?? '0.5 or earlier';
  return series === RELEASE_SERIES
    ? undefined
    : `the CRD ${name} is from Antipode ${series}, not ${RELEASE_SERIES}`;
}
