/** Finds the Helm releases of an application. `helm upgrade` works after a failover only if their records came along. Pure. */

import { groupOf, type KubeObject, objectKey } from '../../api/object.ts';
import { isCustom, kindOf } from '../graph/kinds.ts';
import { WORKLOAD_KINDS } from '../graph/pod-template.ts';
import { describeTracker, helmReleaseOf, isHelmRecord, trackerOf } from './tracking.ts';

/** A shared Secret or CRD of another release does not make that release part of the application. */
const definesRelease = (object: KubeObject): boolean =>
  object.metadata.namespace !== undefined &&
  (WORKLOAD_KINDS.includes(kindOf(object)) || isCustom(groupOf(object.apiVersion)));

/** Returns the key of one workload or custom resource for each release, by `describeTracker`. */
export function helmReleasesOf(objects: readonly KubeObject[]): ReadonlyMap<string, string> {
  const releases = new Map<string, string>();
  for (const object of objects) {
    const release = helmReleaseOf(object);
    if (release !== undefined && definesRelease(object) && !releases.has(describeTracker(release)))
      releases.set(describeTracker(release), objectKey(object));
  }
  return releases;
}

/** Flux keeps the records in the namespace of its HelmRelease, and installs a release without them again. */
export function missingReleaseWarnings(objects: readonly KubeObject[]): readonly string[] {
  const recorded = new Set(
    objects
      .filter(isHelmRecord)
      .flatMap((record) => helmReleaseOf(record) ?? [])
      .map(describeTracker),
  );
  return [...helmReleasesOf(objects.filter((object) => trackerOf(object)?.kind === 'Helm'))]
    .filter(([release]) => !recorded.has(release))
    .map(
      ([release, key]) =>
        `${key} belongs to the ${release}, whose sh.helm.release Secrets are not in the recovery point, so Helm will not know the release after a failover: select Secrets in its namespace, or deploy with helm upgrade --install`,
    );
}
