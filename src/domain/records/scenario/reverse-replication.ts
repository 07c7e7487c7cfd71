/**
 * Derives the spec that applies while the application runs in its recovery region: regions and addresses are
 * swapped, and names are mapped to that region. Users therefore need not edit the spec after a move, and the capture
 * and restore code is unaware of the direction. Pure.
 */

import { definedFields } from '../../../api/fields.ts';
import type { DRScenarioSpec, DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import type { TransformSpec } from '../../../api/v1alpha1/dr-scenario-transforms.ts';
import type { Placement, Reversed } from '../../../api/v1alpha1/placement.ts';
import type { Unparsed } from '../../../api/v1alpha1/stored.ts';
import { namespaceMapper, renameNamespaceInKey } from '../../objects/namespace-mapping.ts';
import { reversedReplicator } from './replicator-subjects.ts';

type Direction = Pick<Placement, 'reversed'> | undefined;
type Regions = Unparsed<Pick<DRScenarioSpec, 'source' | 'recovery'>>;

/** Returns undefined if replication is not reversed, or the spec's regions have been changed since. */
export function reversalOf<Reversal extends Unparsed<Reversed>>(
  { source, recovery }: Regions,
  placement: { readonly reversed?: Reversal | undefined } | undefined,
): Reversal | undefined {
  const { reversed } = placement ?? {};
  return reversed?.home === source?.region && reversed?.away === recovery?.region ? reversed : undefined;
}

/** Returns the names of the regions in the current direction of replication. */
export function orientedRegions(
  spec: Regions = {},
  placement?: Unparsed<Direction>,
): { readonly from: string; readonly to: string } {
  const [home = '', away = ''] = [spec.source?.region, spec.recovery?.region];
  return reversalOf(spec, placement) === undefined ? { from: home, to: away } : { from: away, to: home };
}

export function oriented(spec: DRScenarioSpec, placement: Direction): DRScenarioSpec {
  const reversal = reversalOf(spec, placement);
  return reversal === undefined ? spec : reversedSpec(spec, reversal.strangers);
}

/** Returns the accepted spec in the current direction of replication. */
export const effectiveSpec = ({ acceptedSpec, placement }: DRScenarioStatus): DRScenarioSpec | undefined =>
  acceptedSpec && oriented(acceptedSpec, placement);

/** The transforms for a point of the current recovery region, from before a move, that is used in the current source. */
export function transformsOfHistory({ acceptedSpec: spec, placement }: DRScenarioStatus): TransformSpec[] {
  if (spec === undefined) return [];
  return (reversalOf(spec, placement) === undefined ? reversedSpec(spec, []) : spec).replication.transforms;
}

/** User-defined expressions are not rewritten. */
export function reversedSpec(spec: DRScenarioSpec, strangers: readonly string[]): DRScenarioSpec {
  const { resources, dependencies, replication, dns, verification } = spec;
  const mapNamespace = namespaceMapper(spec);
  const mapName = (text: string) => text.replace(/^[^/]+(?=\/)/, mapNamespace);
  const mapKey = (text: string) => renameNamespaceInKey(text, mapNamespace);
  const exclude = [...(resources.exclude ?? []).map(mapKey), ...strangers];
  const { snapshotClass: _, recoverySnapshotClass, mover, ...volumes } = replication.volumes;
  return {
    ...spec,
    source: spec.recovery,
    recovery: spec.source,
    resources: {
      ...resources,
      namespaces: resources.namespaces.map(mapNamespace),
      ...(resources.include && { include: resources.include.map(mapKey) }),
      ...(exclude.length > 0 && { exclude }),
    },
    dependencies: {
      ...dependencies,
      edges: dependencies.edges.map(({ before, after }) => ({
        before: mapKey(before),
        after: mapKey(after),
      })),
    },
    replication: {
      ...replication,
      transforms: replication.transforms.flatMap(inverse).toReversed(),
      ...(replication.replicators && {
        replicators: replication.replicators.map((each) => reversedReplicator(each, mapName, mapKey)),
      }),
      hooks: replication.hooks.map((hook) => ({ ...hook, namespace: mapNamespace(hook.namespace) })),
      volumes: {
        ...volumes,
        ...(recoverySnapshotClass !== undefined && { snapshotClass: recoverySnapshotClass }),
        ...(mover && {
          mover: {
            ...mover,
            allowLiveCopy: (mover.allowLiveCopy ?? []).map(mapName),
            ...(mover.blocks && { blocks: mover.blocks.map(mapName) }),
            ...(mover.spare && { spare: mover.spare.map(mapName) }),
            ...(mover.volatile && { volatile: mover.volatile.map(mapName) }),
            ...(mover.exclude && {
              exclude: mover.exclude.map((entry) => ({ ...entry, claim: mapName(entry.claim) })),
            }),
          },
        }),
        claims: volumes.claims.map((entry) => ({ ...entry, claim: mapName(entry.claim) })),
      },
    },
    dns: {
      ...dns,
      records: dns.records.map((entry) => ({ ...entry, source: entry.recovery, recovery: entry.source })),
    },
    verification: {
      ...verification,
      checks: verification.checks.map(({ http, exec, job, ...check }) => ({
        ...check,
        ...(http && { http: { ...http, service: mapName(http.service) } }),
        ...(exec && { exec: { ...exec, namespace: mapNamespace(exec.namespace) } }),
        ...(job && { job: { fromCronJob: mapName(job.fromCronJob) } }),
      })),
    },
  };
}

/** Inverts the one-to-one mappings. Patches and other mappings are reverted by the merge in revert-transforms.ts. */
function inverse({ name, match, ...transform }: TransformSpec): readonly TransformSpec[] {
  const kept = (['storageClasses', 'ingressClasses', 'images', 'nodeLabels', 'text', 'namespaces'] as const)
    .map((field) => [field, invertPairs(transform[field] ?? [])] as const)
    .filter(([, pairs]) => pairs.length > 0);
  return kept.length === 0 ? [] : [{ name, ...definedFields({ match }), ...Object.fromEntries(kept) }];
}

type Pair = { readonly key?: string; readonly from: string; readonly to: string };

const invertPairs = (pairs: readonly Pair[]): Pair[] =>
  pairs
    .filter((pair) =>
      pairs.every((other) => other === pair || other.to !== pair.to || other.key !== pair.key),
    )
    .map((pair) => ({ ...pair, from: pair.to, to: pair.from }));
