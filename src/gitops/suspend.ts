/**
 * Suspends and resumes deployers. Each scenario records its suspension in a label on the deployer, so Antipode resumes
 * only what it has suspended, and only when no other scenario still needs that.
 */

import type { KubeObject } from '../api/object.ts';
import { SUSPENSION_LABEL_PREFIX, scenarioLabel } from '../api/ownership.ts';
import { DEPLOYER_GROUPS, isSuspended, suspension } from '../domain/gitops/deployers.ts';
import type { FenceTarget } from '../fencing/fence.ts';
import type { ScenarioName } from '../replication/scenario.ts';
import type { FoundDeployer } from './find-deployers.ts';

export const suspensionLabel = (scenario: ScenarioName): string =>
  `${SUSPENSION_LABEL_PREFIX}${scenarioLabel(scenario)}`;

/** The label's value: the suspension lasts until the execution ends, or until the application leaves the region. */
type Until = 'ExecutionEnds' | 'ApplicationLeaves';

const suspensionsOf = ({ metadata }: KubeObject): readonly string[] =>
  Object.keys(metadata.labels ?? {}).filter((key) => key.startsWith(SUSPENSION_LABEL_PREFIX));

/** Idempotent. A deployer that a user has suspended is left alone. @throws KubeError */
export async function suspendDeployer(
  { cluster, scenario, assertLeading }: FenceTarget,
  { type, object, undoes }: FoundDeployer,
  signal: AbortSignal,
): Promise<void> {
  const label = suspensionLabel(scenario);
  if (isSuspended(object) && suspensionsOf(object).length === 0) return;
  // An earlier attempt may already have overwritten the fields that showed the interference.
  const isHeld = undoes !== undefined || (isSuspended(object) && isHeldBy(object, label));
  const until: Until = isHeld ? 'ApplicationLeaves' : 'ExecutionEnds';
  const { annotations, spec } = suspension(object, true);
  assertLeading();
  await cluster.mergePatch(
    type,
    object.metadata,
    { metadata: { labels: { [label]: until }, annotations }, spec },
    signal,
  );
}

const isHeldBy = ({ metadata }: KubeObject, label: string): boolean =>
  metadata.labels?.[label] === ('ApplicationLeaves' satisfies Until);

/** Ends the suspensions that last no longer than `until`. @returns the deployers that the scenario keeps suspended. @throws KubeError */
export async function resumeDeployers(
  { cluster, scenario, assertLeading }: FenceTarget,
  until: Until,
  signal: AbortSignal,
): Promise<readonly KubeObject[]> {
  const label = suspensionLabel(scenario);
  const held: KubeObject[] = [];
  for (const [kind, group] of Object.entries(DEPLOYER_GROUPS)) {
    const type = await cluster.typeFor({ group, kind }, signal);
    if (type === undefined) continue;
    for (const object of (await cluster.list(type, { labelSelector: label }, signal)).items) {
      if (until === 'ExecutionEnds' && isHeldBy(object, label)) {
        held.push(object);
        continue;
      }
      const { annotations, spec } = suspensionsOf(object).length === 1 ? suspension(object, false) : {};
      const { resourceVersion } = object.metadata;
      const metadata = { resourceVersion, labels: { [label]: null }, annotations };
      assertLeading();
      await cluster.mergePatch(type, object.metadata, { metadata, spec }, signal);
    }
  }
  return held;
}
