/**
 * The annotations that stop CDI from importing a restored disk again. A DataVolume with `prePopulated` does not create
 * its PVC, and accepts an existing one whose `populatedFor` names it. Both objects always have the same name. Pure.
 */
import { arrayAt, fieldsAt, textAt } from '../../../api/fields.ts';
import { annotated, type KubeObject } from '../../../api/object.ts';
import { CDI_GROUP, controllerNamed, DATA_VOLUME, siblingKey, VM } from '../../objects/kubevirt/kinds.ts';

export const PRE_POPULATED = 'cdi.kubevirt.io/storage.prePopulated';
export const POPULATED_FOR = 'cdi.kubevirt.io/storage.populatedFor';
const IMPORT_PHASE = 'cdi.kubevirt.io/storage.pod.phase';

export const hasAnnotation = (object: KubeObject | undefined, name: string): boolean =>
  object?.metadata.annotations?.[name] !== undefined;

const marked = (object: KubeObject, annotation: string): KubeObject =>
  annotated(object, { [annotation]: object.metadata.name });

export const asPrePopulated = (dataVolume: KubeObject): KubeObject => marked(dataVolume, PRE_POPULATED);

/**
 * Whether a PVC belongs to a DataVolume. CDI may have garbage-collected the DataVolume of a template, in which case
 * the VM owns the PVC and creates the DataVolume again.
 * @param pvc as captured, with its owner references
 */
export function isDataVolumePvc(pvc: KubeObject, find: (key: string) => KubeObject | undefined): boolean {
  if (controllerNamed(pvc, DATA_VOLUME) !== undefined) return true;
  const owner = controllerNamed(pvc, VM);
  const vm = owner === undefined ? undefined : find(siblingKey(pvc, VM, owner));
  return arrayAt(vm, 'spec', 'dataVolumeTemplates').some(
    (template) => textAt(template, 'metadata', 'name') === pvc.metadata.name,
  );
}

/**
 * Marks a DataVolume's PVC that is restored with its data, and removes its reference to a CDI populator. If its import
 * had not finished in the source, the data is incomplete, so the PVC is left for CDI to import into again.
 */
export function asPopulated(pvc: KubeObject): KubeObject {
  const phase = pvc.metadata.annotations?.[IMPORT_PHASE] ?? 'Succeeded';
  if (phase !== 'Succeeded' && !hasAnnotation(pvc, POPULATED_FOR)) return pvc;
  const spec = Object.entries(fieldsAt(pvc, 'spec') ?? {}).filter(
    ([field, value]) => !(field.startsWith('dataSource') && textAt(value, 'apiGroup') === CDI_GROUP),
  );
  return marked({ ...pvc, spec: Object.fromEntries(spec) }, POPULATED_FOR);
}
