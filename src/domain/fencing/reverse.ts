/**
 * A scenario's spec as it holds while the application runs in its recovery region: regions and
 * addresses exchanged, and everything called as it is called there. So nobody edits the spec
 * after a move, and nothing that copies or restores knows of directions. Pure.
 */
import type { DRScenarioSpec, DRScenarioStatus } from '../../api/v1alpha1/dr-scenario.ts';
import type { TransformSpec } from '../../api/v1alpha1/dr-scenario-transforms.ts';
import type { Placement, Reversed } from '../../api/v1alpha1/placement.ts';
import { renaming } from '../renaming.ts';

type Direction = Pick<Placement, 'reversed'> | undefined;

/** Undefined too when somebody has given the spec other regions since. */
export function reversalOf({ source, recovery }: DRScenarioSpec, placement: Direction): Reversed | undefined {
  const { reversed } = placement ?? {};
  return reversed?.home === source.region && reversed.away === recovery.region ? reversed : undefined;
}

export function oriented(spec: DRScenarioSpec, placement: Direction): DRScenarioSpec {
  const reversal = reversalOf(spec, placement);
  return reversal === undefined ? spec : reversedSpec(spec, reversal.strangers);
}

/** The accepted spec, in the direction in which protection flows. */
export const specInForce = ({ acceptedSpec, placement }: DRScenarioStatus): DRScenarioSpec | undefined =>
  acceptedSpec && oriented(acceptedSpec, placement);

/** Expressions of the user stay as they are written. */
export function reversedSpec(spec: DRScenarioSpec, strangers: readonly string[]): DRScenarioSpec {
  const { resources, dependencies, replication, dns, verification } = spec;
  const there = renaming(spec);
  const named = (text: string) => text.replace(/^[^/]+(?=\/)/, there);
  const key = (text: string) => text.replace(/(?<=^[^/]+\/)[^/]+(?=\/)/, there);
  const exclude = [...(resources.exclude ?? []).map(key), ...strangers];
  const { snapshotClass: _, recoverySnapshotClass, mover, ...volumes } = replication.volumes;
  return {
    ...spec,
    source: spec.recovery,
    recovery: spec.source,
    resources: {
      ...resources,
      namespaces: resources.namespaces.map(there),
      ...(exclude.length > 0 && { exclude }),
    },
    dependencies: {
      ...dependencies,
      edges: dependencies.edges.map(({ before, after }) => ({ before: key(before), after: key(after) })),
    },
    replication: {
      ...replication,
      transforms: replication.transforms.flatMap(inverse).toReversed(),
      hooks: replication.hooks.map((hook) => ({ ...hook, namespace: there(hook.namespace) })),
      volumes: {
        ...volumes,
        ...(recoverySnapshotClass !== undefined && { snapshotClass: recoverySnapshotClass }),
        ...(mover && { mover: { ...mover, allowLiveCopy: (mover.allowLiveCopy ?? []).map(named) } }),
        claims: volumes.claims.map((one) => ({ ...one, claim: named(one.claim) })),
      },
    },
    dns: {
      ...dns,
      records: dns.records.map((one) => ({ ...one, source: one.recovery, recovery: one.source })),
    },
    verification: {
      ...verification,
      checks: verification.checks.map(({ http, exec, job, ...check }) => ({
        ...check,
        ...(http && { http: { ...http, service: named(http.service) } }),
        ...(exec && { exec: { ...exec, namespace: there(exec.namespace) } }),
        ...(job && { job: { fromCronJob: named(job.fromCronJob) } }),
      })),
    },
  };
}

/** What is not one to one, and patches, come back by a merge (merge.ts). */
function inverse({
  name,
  match,
  storageClasses,
  ingressClasses,
  images,
  nodeLabels,
  namespaces,
}: TransformSpec): readonly TransformSpec[] {
  const mappings = {
    ...(storageClasses && { storageClasses: backwards(storageClasses) }),
    ...(ingressClasses && { ingressClasses: backwards(ingressClasses) }),
    ...(images && { images: backwards(images) }),
    ...(nodeLabels && { nodeLabels: backwards(nodeLabels) }),
    ...(namespaces && { namespaces: backwards(namespaces) }),
  };
  const kept = Object.entries(mappings).filter(([, pairs]) => pairs.length > 0);
  return kept.length === 0
    ? []
    : [{ name, ...(match !== undefined && { match }), ...Object.fromEntries(kept) }];
}

function backwards<Pair extends { key?: string; from: string; to: string }>(pairs: readonly Pair[]): Pair[] {
  return pairs
    .filter((pair) =>
      pairs.every((other) => other === pair || other.to !== pair.to || other.key !== pair.key),
    )
    .map((pair) => ({ ...pair, from: pair.to, to: pair.from }));
}
