/**
 * Renames namespaces in the fields that are known to hold a namespace name. A name inside a longer text, such as an
 * address or a script, is left unchanged and reported by mentions.ts, because only the author knows what it means.
 */
import { arrayAt, type Fields, isFields, textAt } from '../../../api/fields.ts';
import { type KubeObject, type OwnerReference, parseRefKey, refKey } from '../../../api/object.ts';
import type { Path } from '../../objects/field-path.ts';
import { kindOf } from '../../objects/kinds.ts';
import { type Mapping, renamedItems } from './names.ts';
import { type Field, mapFields, mapItems, type Report, type Rewriter, withAnnotation } from './rewrite.ts';

/** Returns an object's key in the recovery region. A string that is not a key is returned unchanged. */
export function renamedKey(key: string, mapping: Mapping): string {
  const ref = parseRefKey(key);
  if (ref === undefined) return key;
  const { group, kind, namespace, name } = ref;
  if (group === '' && kind === 'Namespace') return refKey({ ...ref, name: mapping.get(name) ?? name });
  const to = namespace === undefined ? undefined : mapping.get(namespace);
  return to === undefined ? key : refKey({ ...ref, namespace: to });
}

/** Rewrites all fields outside metadata. */
export const namespaces =
  (mapping: Mapping): Rewriter =>
  (field, report) => {
    const { name, value, path, object } = field;
    if (typeof value === 'string') {
      const to = renamedText(name, value, object, mapping);
      if (to !== undefined) report(path, value, to);
      return to;
    }
    const changed = renamedStructure(field, mapping, report);
    return changed === value ? undefined : changed;
  };

/** `namespace`, `targetNamespace`; CSI drivers' `csi.storage.k8s.io/provisioner-secret-namespace`. */
const NAMESPACE_FIELD = /(^n|N)amespace$|[-/]secret-namespace$/;
/** `namespaces`, `watchNamespaces`. */
const NAMESPACE_LIST_FIELD = /(^n|N)amespaces$/;

function renamedText(name: string, value: string, object: KubeObject, mapping: Mapping): string | undefined {
  if (NAMESPACE_FIELD.test(name)) return mapping.get(value);
  return name === 'externalName' && kindOf(object) === 'Service' ? renamedHost(value, mapping) : undefined;
}

/** `web.shop.svc`, `db-0.db.shop.svc.cluster.local`: the whole value is the address of a Service or of a Pod of one. */
function renamedHost(host: string, mapping: Mapping): string | undefined {
  const match = /^(.+)\.([^.]+)(\.svc(?:\..*)?)$/.exec(host);
  const to = mapping.get(match?.[2] ?? '');
  return to === undefined ? undefined : `${match?.[1]}.${to}${match?.[3]}`;
}

function renamedStructure({ name, value, path, object }: Field, mapping: Mapping, report: Report) {
  if (NAMESPACE_LIST_FIELD.test(name) || isListOfNames(path))
    return renamedItems(value, path, mapping, report);
  if (name === 'matchLabels') return renamedLabels(value, path, mapping, report);
  const renamedItem = name === 'rules' && !ROLE_KINDS.has(kindOf(object)) ? undefined : LISTS.get(name);
  if (renamedItem === undefined || !Array.isArray(value)) return value;
  return mapItems(value, (item, index) =>
    isFields(item) ? renamedItem(item, [...path, index], mapping, report) : item,
  );
}

const LISTS = new Map([
  ['matchExpressions', renamedExpression],
  ['subjects', renamedSubject],
  ['rules', renamedRule],
]);

const ROLE_KINDS: ReadonlySet<string> = new Set([
  'Role.rbac.authorization.k8s.io',
  'ClusterRole.rbac.authorization.k8s.io',
]);

/** Prometheus Operator monitors select namespaces by a list of names instead of labels. */
const isListOfNames = (path: Path): boolean =>
  path.at(-1) === 'matchNames' && /(^n|N)amespaceSelector$/.test(String(path.at(-2)));

/** The API server sets this label on every namespace, so that selectors can match it by name. */
const NAME_LABEL = 'kubernetes.io/metadata.name';
/** Cilium's forms of that label and of an endpoint's namespace, with an optional source prefix. */
const CILIUM_LABEL =
  /^(?:(?:k8s|any):)?io\.(?:kubernetes\.pod\.namespace|cilium\.k8s\.namespace\.labels\.kubernetes\.io\/metadata\.name)$/;

/** These labels hold a namespace name in any selector. */
const isNameLabel = (label: unknown): boolean =>
  label === NAME_LABEL || (typeof label === 'string' && CILIUM_LABEL.test(label));

function renamedLabels(value: unknown, path: Path, mapping: Mapping, report: Report): unknown {
  if (!isFields(value)) return value;
  return Object.keys(value)
    .filter(isNameLabel)
    .reduce<Fields>((labels, label) => renamedField(labels, label, path, mapping, report), value);
}

const renamedList = (fields: Fields, list: string, path: Path, mapping: Mapping, report: Report): Fields =>
  mapFields(fields, (name, value) =>
    name === list ? renamedItems(value, [...path, name], mapping, report) : value,
  );

function renamedExpression(item: Fields, path: Path, mapping: Mapping, report: Report): Fields {
  return isNameLabel(item['key']) ? renamedList(item, 'values', path, mapping, report) : item;
}

function renamedField(fields: Fields, name: string, path: Path, mapping: Mapping, report: Report): Fields {
  const before = textAt(fields, name);
  const to = before === undefined ? undefined : mapping.get(before);
  if (to === undefined) return fields;
  report([...path, name], before, to);
  return { ...fields, [name]: to };
}

/** Rewrites a ServiceAccount subject, given by its namespace or by its user or group name. */
function renamedSubject(subject: Fields, path: Path, mapping: Mapping, report: Report): Fields {
  const placed = renamedField(subject, 'namespace', path, mapping, report);
  const name = textAt(placed, 'name') ?? '';
  const match = /^(system:serviceaccounts?:)([^:]+)(:.+)?$/.exec(name);
  const to = mapping.get(match?.[2] ?? '');
  if (to === undefined) return placed;
  const renamed = `${match?.[1]}${to}${match?.[3] ?? ''}`;
  report([...path, 'name'], name, renamed);
  return { ...placed, name: renamed };
}

/** Rewrites an RBAC rule that grants access to namespaces by name. */
function renamedRule(rule: Fields, path: Path, mapping: Mapping, report: Report): Fields {
  const resources = arrayAt(rule, 'resources');
  const isAboutNamespaces =
    arrayAt(rule, 'apiGroups').includes('') &&
    resources.length > 0 &&
    resources.every((resource) => resource === 'namespaces' || String(resource).startsWith('namespaces/'));
  return isAboutNamespaces ? renamedList(rule, 'resourceNames', path, mapping, report) : rule;
}

/** Annotations that hold `namespace/name` of another object. */
const REFERENCE_ANNOTATIONS: readonly string[] = [
  'cert-manager.io/inject-ca-from',
  'cert-manager.io/inject-ca-from-secret',
  'nginx.ingress.kubernetes.io/auth-secret',
  'nginx.ingress.kubernetes.io/auth-tls-secret',
  'nginx.ingress.kubernetes.io/proxy-ssl-secret',
];

/** Rewrites the object's namespace, the name of a Namespace, and references in the metadata. */
export function renamedMetadata(object: KubeObject, mapping: Mapping, report: Report): KubeObject {
  const placed = withOwners(withNamespace(object, mapping, report), mapping);
  const renamed = (value: string): string =>
    value.replace(/^[^/]*(?=\/)/, (namespace) => mapping.get(namespace) ?? namespace);
  return REFERENCE_ANNOTATIONS.reduce(
    (current, name) => withAnnotation(current, name, renamed, report),
    placed,
  );
}

function withNamespace(object: KubeObject, mapping: Mapping, report: Report): KubeObject {
  const { metadata } = object;
  if (kindOf(object) === 'Namespace') {
    const to = mapping.get(metadata.name);
    if (to === undefined) return object;
    report(['metadata', 'name'], metadata.name, to);
    const labels = NAME_LABEL in (metadata.labels ?? {}) && {
      labels: { ...metadata.labels, [NAME_LABEL]: to },
    };
    return { ...object, metadata: { ...metadata, ...labels, name: to } };
  }
  const to = metadata.namespace === undefined ? undefined : mapping.get(metadata.namespace);
  if (to === undefined) return object;
  report(['metadata', 'namespace'], metadata.namespace, to);
  return { ...object, metadata: { ...metadata, namespace: to } };
}

/** Rewrites owner references to a renamed Namespace. */
function withOwners(object: KubeObject, mapping: Mapping): KubeObject {
  const { ownerReferences } = object.metadata;
  const isRenamed = ({ apiVersion, kind, name }: OwnerReference): boolean =>
    apiVersion === 'v1' && kind === 'Namespace' && mapping.has(name);
  if (ownerReferences === undefined || !ownerReferences.some(isRenamed)) return object;
  const owners = ownerReferences.map((owner) =>
    isRenamed(owner) ? { ...owner, name: mapping.get(owner.name) ?? owner.name } : owner,
  );
  return { ...object, metadata: { ...object.metadata, ownerReferences: owners } };
}
