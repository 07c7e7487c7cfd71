/**
 * Prepares an object for writing to the target: normalises it, keeps the user's choices, adds Antipode's ownership
 * label, and rewrites its owner references to the uids in the target.
 */
import type { KubeObject, OwnerReference } from '../../api/object.ts';
import {
  RECOVERY_POINT_ANNOTATION,
  SCENARIO_LABEL,
  SOURCE_UID_ANNOTATION,
  scenarioLabel,
} from '../../api/ownership.ts';
import { DATA_ANNOTATION, NOT_MOVED_ANNOTATION } from '../../domain/data/volumes/pvc-data-state.ts';
import type { PointManifest } from '../../domain/objects/point-format/point.ts';
import { withChoices } from '../objects/choices.ts';

/** An owner with its uid in the target. */
export interface ResolvedOwner {
  readonly owner: OwnerReference;
  /** Undefined when the target does not have it. */
  readonly uid: string | undefined;
}

export interface Prepared {
  readonly object: KubeObject;
  /** Owners that do not exist in the target. The object is written without them. */
  readonly lostOwners: readonly OwnerReference[];
}

/** @param owners one for each owner reference of `captured` */
export function prepare(
  captured: KubeObject,
  owners: readonly ResolvedOwner[],
  scenario: { readonly namespace: string; readonly name: string },
  point: Pick<PointManifest, 'name'>,
  isSourceRegion = false,
): Prepared {
  const plain = withChoices(captured, isSourceRegion);
  const { ownerReferences: _, ...metadata } = plain.metadata;
  const ownerReferences: OwnerReference[] = [];
  const lostOwners: OwnerReference[] = [];
  for (const resolved of owners) {
    if (resolved.uid === undefined) lostOwners.push(resolved.owner);
    else ownerReferences.push({ ...resolved.owner, uid: resolved.uid });
  }
  const { uid } = captured.metadata;
  const { annotations } =
    uid === undefined ? metadata : annotatedWith(metadata.annotations, SOURCE_UID_ANNOTATION, uid);
  const object = {
    ...plain,
    metadata: {
      ...metadata,
      labels: { ...metadata.labels, [SCENARIO_LABEL]: scenarioLabel(scenario) },
      ...annotatedWith(annotations, RECOVERY_POINT_ANNOTATION, point.name),
      ...(ownerReferences.length === 0 ? {} : { ownerReferences }),
    },
  };
  return { object, lostOwners };
}

/** Preserves a PVC's data annotations, which may be the only remaining record of its data in the target. */
export function withDataNotes(object: KubeObject, existing: KubeObject): KubeObject {
  const noted = existing.metadata.annotations ?? {};
  const notes = Object.fromEntries(
    [DATA_ANNOTATION, NOT_MOVED_ANNOTATION].flatMap((name) =>
      noted[name] === undefined ? [] : [[name, noted[name]]],
    ),
  );
  if (Object.keys(notes).length === 0) return object;
  const annotations = { ...object.metadata.annotations, ...notes };
  return { ...object, metadata: { ...object.metadata, annotations } };
}

/** The Kubernetes limit on the total size of an object's annotations (apimachinery, TotalAnnotationSizeLimitB). */
const ANNOTATIONS_LIMIT_BYTES = 256 * 1024;

/** Adds an annotation unless that would exceed the limit. Ownership depends only on the label, so this is safe. */
export function annotatedWith(
  before: Readonly<Record<string, string>> | undefined,
  name: string,
  value: string,
): Pick<KubeObject['metadata'], 'annotations'> {
  const annotations = { ...before, [name]: value };
  const bytes = Object.entries(annotations)
    .flat()
    .reduce((sum, text) => sum + Buffer.byteLength(text), 0);
  if (bytes <= ANNOTATIONS_LIMIT_BYTES) return { annotations };
  return before === undefined ? {} : { annotations: before };
}
