/** A StorageClass can name its CSI Secrets after the PVC, but the mover's PVCs have another name and namespace. Pure. */
import { textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';

/** The operations without which a Pod cannot start. */
const OPERATIONS = ['provisioner', 'controller-publish', 'node-stage', 'node-publish'];

interface SecretOfPvc {
  readonly parameter: string;
  /** Undefined if no Secret could have been prepared for a PVC with a random name and these annotations. */
  readonly key: { readonly namespace: string; readonly name: string } | undefined;
}

/** The Secrets that depend on a PVC of the mover. One that is named after the volume needs automation for any PVC. */
export function secretsOfPvc({ metadata }: KubeObject, storageClass: KubeObject): readonly SecretOfPvc[] {
  const resolve = (template: string): string =>
    template
      .replaceAll(/\$\{pvc\.namespace\}/g, metadata.namespace ?? '')
      .replaceAll(
        /\$\{pvc\.annotations\['(.*?)'\]\}/g,
        (token, key: string) => metadata.annotations?.[key] ?? token,
      );
  return secretParametersOf(storageClass).map((parameter) => {
    const part = (name: string): string => resolve(templateIn(storageClass, parameter, name));
    const key = { namespace: part('namespace'), name: part('name') };
    return { parameter, key: /^[a-z0-9][a-z0-9.-]*$/.test(key.name) ? key : undefined };
  });
}

const templateIn = (storageClass: KubeObject, parameter: string, part: string): string =>
  textAt(storageClass, 'parameters', `${parameter}-${part}`) ?? '';

/** The parameters of a class that choose a Secret by the PVC. */
export const secretParametersOf = (storageClass: KubeObject): readonly string[] =>
  OPERATIONS.map((operation) => `csi.storage.k8s.io/${operation}-secret`).filter((parameter) => {
    const both =
      templateIn(storageClass, parameter, 'namespace') + templateIn(storageClass, parameter, 'name');
    return both.includes('${pvc.') && !both.includes('${pv.');
  });
