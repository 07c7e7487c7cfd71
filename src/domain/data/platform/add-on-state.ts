/** Finds the state that a failover leaves behind when it uses the recovery region's own installation of an add-on. Pure. */
import { fieldsAt, textAt } from '../../../api/fields.ts';
import { groupOf, type KubeObject, objectKey } from '../../../api/object.ts';
import { releaseOf } from '../../graph/selection/cluster-components.ts';
import { isCustom, isCustomResource, kindOf } from '../../objects/kinds.ts';
import { podTemplatesOf } from '../../objects/pod-template.ts';
import type { MissingDependency } from './missing-dependency.ts';

/** Lists Secrets and custom resources, except the parts of the installation, such as its webhook's certificate. */
export function addOnState(objects: readonly KubeObject[]): readonly KubeObject[] {
  const workloads = objects.filter((object) => podTemplatesOf(object).length > 0);
  const releases = new Set(workloads.flatMap((workload) => releaseOf(workload) ?? []));
  const named = new Set(
    JSON.stringify(workloads.flatMap(podTemplatesOf).map(({ spec }) => spec)).split(/[^\w.-]+/),
  );
  return objects.filter((object) => {
    const { name, namespace, ownerReferences = [] } = object.metadata;
    if (namespace === undefined || releases.has(releaseOf(object) ?? '')) return false;
    if (kindOf(object) !== 'Secret') return isCustomResource(object) && ownerReferences.length === 0;
    return (
      !named.has(name) &&
      textAt(object, 'type') !== 'helm.sh/release.v1' &&
      ownerReferences.every(({ apiVersion }) => isCustom(groupOf(apiVersion)))
    );
  });
}

/** @param there the recovery region's object of that name */
export function leftBehindNotes(
  object: KubeObject,
  there: KubeObject | undefined,
  region: string,
): readonly MissingDependency[] {
  const isEqual = Object.entries(fieldsAt(object, 'data') ?? {}).every(
    ([key, value]) => textAt(there, 'data', key) === value,
  );
  if (there !== undefined && isEqual) return [];
  return [
    {
      object: objectKey(object),
      message: `it is not restored, because ${region} has its own installation of this add-on, which ${there === undefined ? 'lacks it' : 'has other data in it'}`,
      remedy: `copy it to ${region}, in an outage from the output of kubectl dr export; if that region does not need it, add it to spec.resources.exclude`,
    },
  ];
}
