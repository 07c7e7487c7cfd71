/**
 * Determines whether the errors of a PartiallyFailed backup affect a recovery point. Velero uses that phase for an
 * error on any object, including objects outside the scenario. Pure.
 */
import { parseRefKey } from '../../../api/object.ts';
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { CLUSTER_WIDE_SERVING_KINDS } from '../../../domain/graph/selection/serving-objects.ts';
import type { PointManifest } from '../../../domain/objects/point-format/point.ts';
import { type ResultMessage, readResults } from '../results/results.ts';

const MAX_LISTED_ERRORS = 3;

/**
 * Adds a warning about the backup's errors to the manifest of a point that is complete despite them.
 * @param results the content of `<backup>-results.gz`
 * @param count the number of errors, if the Backup's status reports it
 */
export function withErrorWarning(
  manifest: PointManifest,
  results: unknown,
  count: number | undefined,
): PointManifest {
  const { errors } = readResults(results);
  const what = `Velero backup ${manifest.name} is PartiallyFailed with ${count ?? errors.length} errors; the recovery point is complete`;
  return { ...manifest, warnings: [...(manifest.warnings ?? []), withErrorTexts(what, errors)] };
}

/** @returns `what`, followed by the first few distinct error texts */
export function withErrorTexts(what: string, messages: readonly ResultMessage[]): string {
  const texts = [...new Set(messages.map(({ text }) => text))].slice(0, MAX_LISTED_ERRORS);
  return texts.length === 0 ? what : `${what}: ${texts.join('; ')}`;
}

/**
 * Returns the errors that may affect the scenario's objects, when the state of the source is unknown. An object that
 * is missing from the archive counts as selected if it could be: a silently incomplete point is worse than none.
 * @param archived refKeys of everything in the archive
 */
export function errorsOfSelection(
  results: unknown,
  manifest: PointManifest,
  archived: ReadonlySet<string>,
  { resources }: DRScenarioSpec,
): readonly ResultMessage[] {
  const selected = nameKeys(manifest.objects.map(({ key }) => key));
  const referenced = nameKeys((manifest.dangling ?? []).map(({ to }) => to));
  const others = nameKeys([...archived]);
  const isSelectedNamespace = (namespace: string): boolean => resources.namespaces.includes(namespace);
  return readResults(results).errors.filter((error) => {
    // The error is about a whole kind or the backup itself.
    if (error.name === undefined)
      return error.namespace === undefined || isSelectedNamespace(error.namespace);
    const id = nameKey(error);
    if (selected.has(id) || referenced.has(id)) return true;
    if (others.has(id)) return false;
    return error.namespace === undefined ? mayServe(error.resource) : isSelectedNamespace(error.namespace);
  });
}

type NamespacedName = { readonly namespace?: string | undefined; readonly name?: string | undefined };

/** Ignores the kind, because errors use plural resource names, which only a cluster can map to kinds. */
const nameKey = ({ namespace, name }: NamespacedName): string => `${namespace ?? ''}/${name ?? ''}`;

const nameKeys = (keys: readonly string[]): ReadonlySet<string> =>
  new Set(keys.flatMap((key) => parseRefKey(key) ?? []).map(nameKey));

/** Whether the resource may be a cluster-scoped kind whose objects are selected without being referenced. */
function mayServe(resource: string | undefined): boolean {
  if (resource === undefined) return true;
  return CLUSTER_WIDE_SERVING_KINDS.some((kind) => {
    const dot = kind.indexOf('.');
    return `${kind.slice(0, dot).toLowerCase()}s${kind.slice(dot)}` === resource;
  });
}
