/** Decides which Pods a recovery starts for an object, from its template and the Pods that the source ran. Pure. */
import { arrayAt, at, type Fields, fieldsAt, numberAt, pick, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { isCustomResource } from '../../objects/kinds.ts';
import type { PodGroup } from '../../objects/point-format/pod-record.ts';
import type { PointObject } from '../../objects/point-format/point.ts';

export type Recorded = Pick<PointObject, 'pods' | 'stood'>;

const currentPods = (entry: Recorded | undefined): readonly PodGroup[] =>
  (entry?.pods ?? []).filter(({ count, isOutdated }) => count > 0 && isOutdated !== true);

/** The Pods of a custom resource. An operator that ties a Pod to a node chooses again in the recovery region. */
export const operatorPods = (object: KubeObject, entry: Recorded | undefined): readonly PodGroup[] =>
  (isCustomResource(object) ? currentPods(entry) : []).map((group) => {
    const { nodeSelector, affinity, ...spec } = group.spec;
    const isTied = /"(kubernetes.io\/hostname|metadata.name)"/.test(
      JSON.stringify([nodeSelector, at(affinity, 'nodeAffinity')]),
    );
    return isTied ? { ...group, spec } : group;
  });

/** A workload that is stopped, or whose Pods the source does not admit either, loses nothing if they are denied. */
export const startsPods = (object: KubeObject, entry: Recorded | undefined): boolean =>
  numberAt(object, 'spec', 'replicas') !== 0 &&
  at(object, 'spec', 'suspend') !== true &&
  !(entry?.stood?.available === 0 && entry.pods === undefined);

/**
 * The spec of a built-in workload's Pods. What injects a sidecar or sets a default may itself be part of the recovery,
 * so the record supplies what the target does not add yet.
 * @param admitted the template's Pod as the target would admit it now, if that is known
 */
export function expectedSpec(template: Fields, entry: Recorded | undefined, admitted: unknown): Fields {
  const spec = { ...template, ...fieldsAt(admitted) };
  const recorded = currentPods(entry).toSorted((a, b) => b.count - a.count)[0]?.spec;
  if (recorded === undefined) return spec;
  const [containers, initContainers] = ['containers', 'initContainers'].map((list) => {
    const [own, seen] = [byName(spec, list), byName(recorded, list)];
    return [...new Set([...seen.keys(), ...own.keys()])].map((name) =>
      hasResources(own.get(name)) ? own.get(name) : (seen.get(name) ?? own.get(name)),
    );
  });
  const runtime = textAt(template, 'runtimeClassName');
  const lacksRuntime =
    runtime !== undefined &&
    runtime === recorded['runtimeClassName'] &&
    at(admitted, 'runtimeClassName') === undefined;
  const ofRuntime = lacksRuntime ? pick(recorded, ['overhead', 'nodeSelector', 'tolerations']) : {};
  return { ...spec, ...ofRuntime, containers, initContainers };
}

const byName = (spec: Fields, list: string): ReadonlyMap<unknown, unknown> =>
  new Map(arrayAt(spec, list).map((container, index) => [textAt(container, 'name') ?? index, container]));

const hasResources = (container: unknown): boolean =>
  Object.keys(fieldsAt(container, 'resources') ?? {}).length > 0;
