/** Keeps the recorded Pods of an object from contradicting the transforms of that object. Pure. */

import { isDeepStrictEqual } from 'node:util';
import { at, fieldsAt, isFields, pick } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { isCustomResource } from '../../objects/kinds.ts';
import { containersOf, podTemplatesOf } from '../../objects/pod-template.ts';
import { type PodGroup, wantedPodsOf } from '../../objects/point-format/pod-record.ts';
import type { CompiledTransforms } from './compile.ts';
import { mentionFinder } from './mentions.ts';
import { type Transformed, transformObject } from './transform-object.ts';

const CONSTRAINTS = ['nodeSelector', 'tolerations', 'affinity', 'topologySpreadConstraints'];

/** Operators use the names of a Pod's fields, at any depth of their resources. */
function valuesNamed(name: string, value: unknown): readonly unknown[] {
  if (Array.isArray(value)) return value.flatMap((item) => valuesNamed(name, item));
  return Object.entries(isFields(value) ? value : {}).flatMap(([key, item]) =>
    key === name ? [item] : valuesNamed(name, item),
  );
}

/** Applies an object's transforms to its groups, and to the whole Pods in them that a DR test starts. */
export function transformRecord(
  pods: readonly PodGroup[],
  before: KubeObject,
  outcome: Extract<Transformed, { kind: 'transformed' }>,
  compiled: CompiledTransforms,
): PodGroup[] {
  const apply = (groups: readonly PodGroup[]) =>
    transformPods(mapPods(groups, before, outcome, compiled), before, outcome.object);
  const replicas = isCustomResource(before) ? wantedPodsOf(before) : undefined;
  return apply(pods).map((group) => {
    const specOf = (pod: KubeObject) => apply([{ ...group, spec: fieldsAt(pod, 'spec') ?? {} }])[0]?.spec;
    const mounts = group.mounts?.map((one) =>
      one.pod ? { ...one, pod: { ...one.pod, spec: specOf(one.pod) } } : one,
    );
    // Points of earlier releases lack the number that a patch may have lowered.
    return { ...(replicas !== undefined && { replicas }), ...group, ...(mounts && { mounts }) };
  });
}

/** A changed constraint gets its new value, or is dropped if the object does not have exactly one. */
export function transformPods(pods: readonly PodGroup[], before: KubeObject, after: KubeObject): PodGroup[] {
  const changes = CONSTRAINTS.flatMap((name) => {
    const values = valuesNamed(name, after['spec']);
    if (isDeepStrictEqual(values, valuesNamed(name, before['spec']))) return [];
    const value = values.length === 1 ? values[0] : undefined;
    const isAffinity = name === 'affinity' && isFields(value);
    return [
      [name, isAffinity ? pick(value, ['nodeAffinity', 'podAffinity', 'podAntiAffinity']) : value] as const,
    ];
  });
  return pods.map((group) => ({ ...group, spec: { ...group.spec, ...Object.fromEntries(changes) } }));
}

/**
 * Applies the mappings of names, node labels and text to an object's recorded Pods. A patch cannot be applied to them,
 * so one that may change their number or size marks them as outdated.
 */
function mapPods(
  pods: readonly PodGroup[],
  before: KubeObject,
  { object: after, changes }: Extract<Transformed, { kind: 'transformed' }>,
  compiled: CompiledTransforms,
): PodGroup[] {
  const applied = compiled.transforms.filter(
    ({ name, match }) => match === undefined || changes.some(({ transform }) => transform === name),
  );
  const isPatched = changes.some(
    ({ transform, field }) =>
      field.startsWith('spec') &&
      !CONSTRAINTS.some((name) => field.includes(name)) &&
      applied.some(({ name, patch }) => name === transform && patch.length > 0),
  );
  const isOutdated = isCustomResource(after)
    ? isPatched
    : !isDeepStrictEqual(sizesOf(before), sizesOf(after));
  const mappings = { ...compiled, transforms: applied.map((transform) => ({ ...transform, patch: [] })) };
  return pods.map((group) => {
    const metadata = { name: before.metadata.name, namespace: group.namespace };
    const pod = { apiVersion: 'v1', kind: 'Pod', metadata, spec: group.spec };
    const outcome = transformObject(pod, mappings, () => true, mentionFinder(new Map()));
    const mapped = outcome.kind === 'transformed' ? outcome.object : pod;
    return {
      ...group,
      namespace: mapped.metadata.namespace ?? group.namespace,
      spec: fieldsAt(mapped, 'spec') ?? group.spec,
      ...(isOutdated && { isOutdated }),
    };
  });
}

/** An annotation or a label can turn off the injection of a sidecar. */
const sizesOf = (workload: KubeObject): unknown => [
  at(workload, 'spec', 'template', 'metadata'),
  podTemplatesOf(workload)
    .flatMap(containersOf)
    .map(({ container }) => [at(container, 'name'), at(container, 'resources')]),
];
