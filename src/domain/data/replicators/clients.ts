/** Finds the units that must wait until a replicator is promoted. Their dependants wait through them. Pure. */
import { fieldsAt } from '../../../api/fields.ts';
import { type KubeObject, refOf } from '../../../api/object.ts';
import type { ReplicatorSpec } from '../../../api/v1alpha1/dr-scenario-replicators.ts';
import type { PlannedPoint } from '../../graph/dns-dependencies.ts';
import { parseObjectName } from '../../graph/selection/exclusion.ts';
import { isCustom } from '../../objects/kinds.ts';
import { podTemplatesOf } from '../../objects/pod-template.ts';

/** Matches a bucket's name, or those of a Cluster's Services and Secrets. Undefined if nothing is known to look for. */
function mentionOf({ cloudNativePG, bucket }: ReplicatorSpec): RegExp | undefined {
  const cluster = cloudNativePG?.cluster.split('/')[1];
  if (cluster !== undefined)
    return new RegExp(
      `(?<![\\w-])${cluster}-(rw|ro|r|app|superuser|ca)(?![\\w-])|"cluster":\\{"name":"${cluster}"`,
    );
  const names = bucket && `${bucket.source.bucket}|${bucket.recovery.bucket}`.replaceAll('.', '\\.');
  return names === undefined ? undefined : new RegExp(`(?<![\\w-])(${names})(?![\\w-])`);
}

/** Connection strings are often in Secrets. Only whether they match is used, so nothing of them is revealed. */
function textOf({ kind, metadata: _metadata, ...content }: KubeObject): string {
  if (kind !== 'Secret') return JSON.stringify(content).replaceAll(/\\[nrt]/g, ' ');
  return Object.values(fieldsAt(content, 'data') ?? {})
    .map((value) => (typeof value === 'string' ? Buffer.from(value, 'base64').toString('latin1') : ''))
    .join(' ');
}

/**
 * If no client is found, or a listed one is not in the point, every workload waits: one that starts too early would
 * receive traffic that it cannot serve.
 * @param replicator with the namespaces of `point`
 */
export function clientUnits(replicator: ReplicatorSpec, point: PlannedPoint): readonly string[] {
  const unitsWith = (matches: (object: KubeObject) => boolean): readonly string[] =>
    point.manifest.units
      .filter(({ objects }) => objects.flatMap((key) => point.object(key) ?? []).some(matches))
      .map(({ id }) => id);
  const all = (): readonly string[] =>
    unitsWith((object) => podTemplatesOf(object).length > 0 || isCustom(refOf(object).group));
  if (replicator.clients !== undefined) {
    const listed = replicator.clients.map((text) => {
      const named = parseObjectName(text);
      return unitsWith((object) => named?.matches(refOf(object)) === true);
    });
    return listed.some((units) => units.length === 0) ? all() : listed.flat();
  }
  const mention = mentionOf(replicator);
  const found = mention === undefined ? [] : unitsWith((object) => mention.test(textOf(object)));
  return found.length === 0 ? all() : found;
}
