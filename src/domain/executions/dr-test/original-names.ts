/**
 * Makes the Pods of a DR test see the namespace that they would have after a failover, because databases store their
 * own and their peers' host names. Pure.
 *
 * An init container copies the kubelet's /etc/hosts and /etc/resolv.conf with that namespace and the test's DNS proxy,
 * and the other containers mount the copies. `hostAliases` and `dnsConfig` cannot do this: `hostname -f` takes the
 * first line with the Pod's name, whose address is not known in advance.
 */
import { arrayAt, type Fields, fieldsAt, isFields, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { withField } from '../../data/standby/inert.ts';
import { mapFields, mapItems } from '../../data/transforms/rewrite.ts';
import { containersOf, podTemplatesOf } from '../../objects/pod-template.ts';
import { WRITE_NAMES_PROGRAM } from './embedded-programs.ts';
import { canGuard, fromHelperConfig, toolContainer } from './isolation-guard.ts';
import { HELPER_ADDRESS, PINNED_HOSTS } from './program-contract.ts';

const RENAMED_ANNOTATION = 'antipode.dev/test-renamed';
const NAMESPACE_ANNOTATION = 'antipode.dev/original-namespace';
/** The name of the init container and of its volume. */
const NAME = 'antipode-names';
const FILES = ['hosts', 'resolv.conf'];
const MOUNTS = FILES.map((file) => ({ name: NAME, mountPath: `/etc/${file}`, subPath: file }));

export const insistsOnNames = ({ metadata }: KubeObject): boolean =>
  metadata.annotations?.[RENAMED_ANNOTATION] === 'false';

/** A Pod that manages its own name resolution is left alone. */
export const canKeepNames = (object: KubeObject): boolean =>
  canGuard(object) &&
  object.metadata.annotations?.[RENAMED_ANNOTATION] !== 'true' &&
  podTemplatesOf(object).every(
    (template) =>
      (textAt(template.spec, 'dnsPolicy') ?? 'ClusterFirst').startsWith('ClusterFirst') &&
      !containersOf(template)
        .flatMap(({ container }) => arrayAt(container, 'volumeMounts'))
        .some((mount) => /^\/etc(\/|\/hosts|\/resolv\.conf)?$/.test(textAt(mount, 'mountPath') ?? '')),
  );

/** @param from the directory with the kubelet's files. @param to the directory for the copies */
export const namesCommand = (
  from: string,
  to: string,
  actual: string,
  original: string,
): readonly string[] => ['node', '-e', WRITE_NAMES_PROGRAM, from, to, actual, original];

/** @param object a workload in its test namespace, for which {@link canKeepNames} is true */
export function withOriginalHostNames(object: KubeObject, namespace: string, image: string): KubeObject {
  const [template] = podTemplatesOf(object);
  if (template === undefined) return object;
  const { spec } = template;
  const mounting = (list: string): readonly Fields[] =>
    arrayAt(spec, list)
      .filter(isFields)
      .map((one) => ({ ...one, volumeMounts: [...arrayAt(one, 'volumeMounts'), ...MOUNTS] }));
  const writer = {
    ...toolContainer(image, spec),
    name: NAME,
    command: namesCommand('/etc', `/${NAME}`, object.metadata.namespace ?? '', namespace),
    env: [HELPER_ADDRESS, PINNED_HOSTS].map(fromHelperConfig),
    volumeMounts: [{ name: NAME, mountPath: `/${NAME}` }],
  };
  return withFields(object, template.path.split('.'), {
    initContainers: [writer, ...mounting('initContainers')],
    containers: mounting('containers'),
    volumes: [...arrayAt(spec, 'volumes'), { name: NAME, emptyDir: {} }],
  });
}

/**
 * Makes the downward API report `namespace`. A file cannot have a literal value, so it gets that of an annotation.
 * @param except the variables that get the actual namespace
 */
export function withOriginalNamespace(
  object: KubeObject,
  namespace: string,
  except: readonly string[],
): KubeObject {
  const [template] = podTemplatesOf(object);
  if (template === undefined) return object;
  const isNamespace = (source: unknown) => textAt(source, 'fieldRef', 'fieldPath') === 'metadata.namespace';
  const replace = (value: unknown): unknown => {
    if (Array.isArray(value)) return mapItems(value, replace);
    if (!isFields(value)) return value;
    // A client of the API server reads its namespace beside its token.
    if (arrayAt(value, 'sources').some((source) => fieldsAt(source, 'serviceAccountToken'))) return value;
    if (except.includes(textAt(value, 'name') ?? '') && ('value' in value || 'valueFrom' in value))
      return { name: value['name'], value: object.metadata.namespace };
    if (isNamespace(value['valueFrom'])) return { name: value['name'], value: namespace };
    if (!isNamespace(value)) return mapFields(value, (_, inner) => replace(inner));
    const fieldPath = `metadata.annotations['${NAMESPACE_ANNOTATION}']`;
    return { ...value, fieldRef: { apiVersion: 'v1', fieldPath } };
  };
  const path = template.path.split('.');
  const spec = mapFields(template.spec, (_, value) => replace(value));
  const result = withFields(object, path, spec);
  if (spec['volumes'] === template.spec['volumes']) return result;
  const metadataPath = [...path.slice(0, -1), 'metadata'];
  const metadata = fieldsAt(object, ...metadataPath) ?? {};
  const annotations = { ...fieldsAt(metadata, 'annotations'), [NAMESPACE_ANNOTATION]: namespace };
  // A Job's template may have no metadata yet.
  return withFields(withField(result, metadataPath, metadata), metadataPath, { annotations });
}

const withFields = (object: KubeObject, path: readonly string[], fields: Fields): KubeObject =>
  Object.entries(fields).reduce((result, [name, value]) => withField(result, [...path, name], value), object);
