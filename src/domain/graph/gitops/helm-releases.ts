/** Finds the Helm releases of an application. `helm upgrade` works after a failover only if their records came along. Pure. */

import { at, numberAt, textAt } from '../../../api/fields.ts';
import { groupOf, type KubeObject, objectKey } from '../../../api/object.ts';
import { RECOVERY_POINT_ANNOTATION } from '../../../api/ownership.ts';
import { isCustomResource, kindName, kindOf } from '../../objects/kinds.ts';
import { WORKLOAD_KINDS } from '../../objects/pod-template.ts';
import { fieldManagersOf } from './field-managers.ts';
import { describeTracker, helmReleaseOf, isHelmRecord, trackerOf } from './tracking.ts';

/** A shared Secret or CRD of another release does not make that release part of the application. */
const definesRelease = (object: KubeObject): boolean =>
  object.metadata.namespace !== undefined &&
  (WORKLOAD_KINDS.includes(kindOf(object)) || isCustomResource(object));

/** Returns the key of one workload or custom resource for each release, by `describeTracker`. */
export function helmReleasesOf(objects: readonly KubeObject[]): ReadonlyMap<string, string> {
  const releases = new Map<string, string>();
  for (const object of objects) {
    const release = helmReleaseOf(object);
    if (release && definesRelease(object)) releases.getOrInsert(describeTracker(release), objectKey(object));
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

const RECORD_KEY = /^((?:Secret|ConfigMap)\/[^/]+\/sh\.helm\.release\..+)\.v(\d+)$/;

/** Returns the part of a record's key that all revisions of its release share, or undefined for another object. */
export const historyOf = (key: string): string | undefined => RECORD_KEY.exec(key)?.[1];

const revisionOf = (record: KubeObject): number => Number(RECORD_KEY.exec(objectKey(record))?.[2]);

export const isLaterRevision = (key: string, record: KubeObject): boolean =>
  historyOf(key) === historyOf(objectKey(record)) && Number(RECORD_KEY.exec(key)?.[2]) > revisionOf(record);

/** Whether Helm was installing, upgrading, rolling back or uninstalling this revision. */
export const isUnfinishedRecord = (object: KubeObject): boolean =>
  isHelmRecord(object) && /^(pending-|uninstalling$)/.test(object.metadata.labels?.['status'] ?? '');

export const newestRecord = (records: readonly KubeObject[]): KubeObject | undefined =>
  records.toSorted((a, b) => revisionOf(b) - revisionOf(a))[0];

/** Returns the target's records that Helm would take for the running release after the incoming ones are restored. */
export function staleRecords(
  live: readonly KubeObject[],
  incoming: readonly KubeObject[],
): readonly KubeObject[] {
  const revisions = incoming.map(revisionOf);
  return live.filter(
    (record) =>
      revisionOf(record) > Math.max(...revisions) ||
      (record.metadata.labels?.['status'] === 'deployed' && !revisions.includes(revisionOf(record))),
  );
}

/** A restored record gets the field managers that it had in the source, so those alone do not show its writer. */
export const isWrittenByFlux = (record: KubeObject): boolean =>
  record.metadata.annotations?.[RECOVERY_POINT_ANNOTATION] === undefined &&
  fieldManagersOf(record).includes('helm-controller');

/**
 * Whether applying a document of a rendered chart would take replicas from a restored object, or suspend it.
 * @param namespace the default for a document that has none
 */
export function scalesDown(
  rendered: unknown,
  namespace: string | undefined,
  restored: (key: string) => KubeObject | undefined,
): boolean {
  const kind = kindName(groupOf(textAt(rendered, 'apiVersion') ?? ''), textAt(rendered, 'kind') ?? '');
  const home = textAt(rendered, 'metadata', 'namespace') ?? namespace;
  const running = restored(`${kind}/${home}/${textAt(rendered, 'metadata', 'name')}`);
  const replicas = numberAt(rendered, 'spec', 'replicas') ?? Infinity;
  // A release can be stored outside the namespace of its objects, so a stopped workload that is not found counts too.
  return (
    replicas < (numberAt(running, 'spec', 'replicas') ?? 1) ||
    (at(rendered, 'spec', 'suspend') === true && at(running, 'spec', 'suspend') !== true)
  );
}
