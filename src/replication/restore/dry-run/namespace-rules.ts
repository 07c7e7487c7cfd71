/** Works out the rules that a namespace will have after a restore: its labels, ResourceQuotas and LimitRanges. */
import { isDeepStrictEqual } from 'node:util';
import { type KubeObject, objectKey } from '../../../api/object.ts';
import { SCENARIO_LABEL } from '../../../api/ownership.ts';
import { uniqueBy } from '../../../domain/base/alike.ts';
import { NAME_LABEL } from '../../../domain/executions/feasibility/stand-in-limits.ts';
import { LIMIT_RANGES, NAMESPACES, RESOURCE_QUOTAS } from '../../../system/kube/resource-types.ts';
import { withoutKeys } from '../../objects/editing.ts';
import { normalize } from '../../objects/normalize.ts';
import { type DecisionContext, decideInTarget } from '../decide-in-target.ts';
import { completeNamespace } from '../existing-namespace.ts';

export interface NamespaceRules {
  readonly namespace: KubeObject;
  /** Its LimitRanges and ResourceQuotas. */
  readonly policies: readonly KubeObject[];
  /** Those of them that the restore creates or changes. */
  readonly written: readonly KubeObject[];
}

const POLICY_TYPES = [LIMIT_RANGES, RESOURCE_QUOTAS];

/**
 * @param existing the namespace in the target
 * @returns undefined if the target has these rules already
 * @throws KubeError
 */
export async function pendingRules(
  context: DecisionContext,
  name: string,
  existing: KubeObject | undefined,
  signal: AbortSignal,
): Promise<NamespaceRules | undefined> {
  const { cluster, point } = context;
  const written: KubeObject[] = [];
  for (const type of POLICY_TYPES)
    for (const { key } of point.manifest.objects) {
      const captured = key.startsWith(`${type.kind}/${name}/`) ? point.object(key) : undefined;
      if (captured === undefined) continue;
      const live = existing && (await cluster.get(type, captured.metadata, signal));
      if (isDeepStrictEqual(live?.['spec'], captured['spec'])) continue;
      const { kind } = await decideInTarget(context, key, { captured, existing: live, type }, signal);
      if (kind === 'create' || kind === 'update' || kind === 'adopt') written.push(captured);
    }
  const namespace = await restoredNamespace(context, name, existing, signal);
  if (namespace === undefined) return undefined;
  if (existing === undefined) return { namespace, policies: written, written };
  if (written.length === 0 && isDeepStrictEqual(metadataOf(namespace), metadataOf(existing)))
    return undefined;
  const lists = await Promise.all(
    POLICY_TYPES.map((type) => cluster.list(type, { namespace: name }, signal)),
  );
  const policies = [...lists.flatMap(({ items }) => items), ...written];
  return { namespace, written, policies: uniqueBy(policies, objectKey) };
}

async function restoredNamespace(
  context: DecisionContext,
  name: string,
  existing: KubeObject | undefined,
  signal: AbortSignal,
): Promise<KubeObject | undefined> {
  const key = `Namespace/${name}`;
  const captured = context.point.object(key);
  if (captured === undefined || existing === undefined) return captured ?? existing;
  const { kind } = await decideInTarget(context, key, { captured, existing, type: NAMESPACES }, signal);
  if (kind === 'accept')
    return (await completeNamespace(context, captured, existing, { dryRun: true }, signal)).existing;
  const [before, after] = [metadataOf(existing), metadataOf(captured)];
  const labels = { ...before.labels, ...after.labels };
  return {
    ...existing,
    metadata: { name, labels, annotations: { ...before.annotations, ...after.annotations } },
  };
}

/** The labels and annotations that admission may read, without the mark of ownership. */
export function metadataOf(object: KubeObject): Pick<KubeObject['metadata'], 'labels' | 'annotations'> {
  const { labels, annotations = {} } = normalize(object).metadata;
  return { labels: withoutKeys(labels, [SCENARIO_LABEL, NAME_LABEL]) ?? {}, annotations };
}
