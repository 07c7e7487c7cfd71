/** Checks that the installed CRDs match this version. */

import type { KubeObject } from '../../api/object.ts';
import { crdMismatch, readCrds } from '../../controllers/crd-versions.ts';
import { counted } from '../../domain/base/first-few.ts';
import { conditionOf } from '../../domain/objects/status.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { type Finding, finding, good } from './finding.ts';

const ABOUT = 'definitions';
const INSTALL = "upgrade the operator's Helm chart, which installs the CRDs";

/** @throws KubeError */
export async function checkCrds(objective: Cluster, signal: AbortSignal): Promise<readonly Finding[]> {
  const crds = await readCrds(objective, signal);
  const wrong = crds.flatMap(({ name, crd }) => checkCrd(name, crd) ?? []);
  return wrong.length > 0 ? wrong : [good(ABOUT, `${counted(crds.length, 'CRD')} match this version`)];
}

function checkCrd(name: string, installed: KubeObject | undefined): Finding | undefined {
  if (installed === undefined) return finding('Wrong', ABOUT, `${name} is not installed`, INSTALL);
  if (conditionOf(installed, 'Established')?.status !== 'True')
    return finding('Wrong', ABOUT, `${name} is not established`, `see kubectl describe crd ${name}`);
  const message = crdMismatch(installed);
  const remedy = `use the matching CLI, or ${INSTALL}`;
  return message === undefined ? undefined : finding('Wrong', ABOUT, message, remedy);
}
