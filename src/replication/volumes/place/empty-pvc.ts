/**
 * Prepares a PVC that is restored without data. It loses any annotation that tells its operator it is initialised.
 * It also loses a data source that is not in the recovery point, such as an old snapshot or one from an earlier
 * recovery, because it would wait for that forever. A data source that is in the recovery point is restored first,
 * and populates the PVC as it did originally.
 */
import { fieldsAt, textAt } from '../../../api/fields.ts';
import { type KubeObject, refKey } from '../../../api/object.ts';
import { withoutInitAnnotations } from '../../../domain/data/volumes/init-annotations.ts';
import type { PointManifest } from '../../../domain/objects/point-format/point.ts';
import { volumeNameOf } from '../kinds.ts';
import type { PreparedPvc } from '../methods/method.ts';
import { withoutSource, withSourceOf } from './pre-bind.ts';

/**
 * @param object a PVC whose data is not in the recovery point
 * @param manifest with the recovery region's names
 * @param existing the PVC with this name in the region, if any
 */
export function asEmptyPvc(
  object: KubeObject,
  manifest: Pick<PointManifest, 'objects'>,
  existing?: KubeObject,
): PreparedPvc {
  const result = withoutMissingSource(object, manifest, existing);
  const { claim, removed } = withoutInitAnnotations(result.object, existing);
  if (removed.length === 0) return { ...result, object: claim };
  const annotationNote = `${object.kind} ${object.metadata.name} is empty, so it was created without the annotation ${removed.join(', ')}, which would tell its operator that it is initialised`;
  return {
    object: claim,
    note: result.note === undefined ? annotationNote : `${result.note}; ${annotationNote}`,
  };
}

function withoutMissingSource(
  object: KubeObject,
  manifest: Pick<PointManifest, 'objects'>,
  existing: KubeObject | undefined,
): PreparedPvc {
  const source = sourceOf(object);
  if (source === undefined) return { object };
  const isInPoint = manifest.objects.some(({ key }) => key === source);
  // A PVC that names its volume is not populated any more.
  if (
    existing !== undefined &&
    (textAt(existing, 'status', 'phase') === 'Bound' || volumeNameOf(existing) !== undefined) &&
    (isInPoint || sourceOf(existing) !== undefined)
  )
    return { object: withSourceOf(object, existing) };
  if (isInPoint) return { object };
  const { kind, metadata } = object;
  const note = `${kind} ${metadata.name} is empty: it was created without its data source ${source}, which is not in the recovery point`;
  return { object: withoutSource(object), note };
}

/** Returns the refKey of a PVC's data source. The API server keeps the two fields equal. */
function sourceOf(object: KubeObject): string | undefined {
  const source = fieldsAt(object, 'spec', 'dataSourceRef') ?? fieldsAt(object, 'spec', 'dataSource');
  const kind = textAt(source, 'kind');
  const name = textAt(source, 'name');
  const namespace = textAt(source, 'namespace') ?? object.metadata.namespace;
  if (kind === undefined || name === undefined || namespace === undefined) return undefined;
  return refKey({ group: textAt(source, 'apiGroup') ?? '', kind, namespace, name });
}
