/** The transforms that replace one name by another: classes, images, and values of node labels. */

import { arrayAt, isFields } from '../../../api/fields.ts';
import { type KubeObject, withMetadata } from '../../../api/object.ts';
import { memoize } from '../../base/memoize.ts';
import type { Path } from '../../objects/field-path.ts';
import { isCustomResource, kindOf } from '../../objects/kinds.ts';
import { STORAGE_CLASS_ANNOTATION } from '../../objects/storage-class.ts';
import {
  type Field,
  mapFields,
  mapItems,
  type Report,
  type Rewriter,
  rewrite,
  withAnnotation,
} from './rewrite.ts';

/** Maps old names to new ones. It never maps a name to itself. */
export type Mapping = ReadonlyMap<string, string>;

/** Maps old values to new ones, by label key. */
type LabelMapping = ReadonlyMap<string, Mapping>;

export interface NameMappings {
  readonly storageClasses: Mapping;
  readonly ingressClasses: Mapping;
  readonly images: Mapping;
  readonly nodeLabels: LabelMapping;
}

export function mapNames(object: KubeObject, mappings: NameMappings, report: Report): KubeObject {
  const { storageClasses: storage, ingressClasses: ingress, images, nodeLabels: labels } = mappings;
  if ([storage, ingress, images, labels].every(({ size }) => size === 0)) return object;
  const renameImage = imageRenamer(images);
  const names: Rewriter = (field) => {
    const { name, value, path } = field;
    if (typeof value !== 'string') return undefined;
    const classes = isStorageClassField(field) ? storage : isIngressClassField(field) ? ingress : undefined;
    const to = isImageField(name, path) ? renameImage(value) : classes?.get(value);
    if (to !== undefined && to !== value) report(path, value, to);
    return to;
  };
  let current = rewrite(object, labels.size === 0 ? [names] : [names, nodeLabels(labels)], report);
  // These legacy annotations predate the fields.
  current = withAnnotation(current, STORAGE_CLASS_ANNOTATION, (name) => storage.get(name), report);
  current = withAnnotation(current, 'kubernetes.io/ingress.class', (name) => ingress.get(name), report);
  return volumeLabels(current, labels, report);
}

/** In PVCs, PVC templates and PersistentVolumes. Custom resources may also use the field `storageClass`. */
const isStorageClassField = ({ name, object }: Field): boolean =>
  name === 'storageClassName' || (name === 'storageClass' && isCustomResource(object));

/** In Ingresses and Gateways, and `ingress.class` in the solver of a certificate issuer. */
const isIngressClassField = ({ name, path, object }: Field): boolean =>
  name === 'ingressClassName' ||
  name === 'gatewayClassName' ||
  (name === 'class' && path.at(-2) === 'ingress' && isCustomResource(object));

const INGRESS_CLASS_KINDS = ['IngressClass.networking.k8s.io', 'GatewayClass.gateway.networking.k8s.io'];

/** If the object is a mapped class, returns the class that replaces it in the recovery region. */
export function replacementOf(object: KubeObject, mappings: NameMappings): string | undefined {
  const [kind, { name }] = [kindOf(object), object.metadata];
  if (kind === 'StorageClass.storage.k8s.io') return mappings.storageClasses.get(name);
  return INGRESS_CLASS_KINDS.includes(kind) ? mappings.ingressClasses.get(name) : undefined;
}

/** In containers of all types and image volumes, in Pod templates and in custom resources. */
export const isImageField = (name: string, path: Path): boolean =>
  name === 'image' ||
  name === 'imageName' ||
  ((name === 'reference' || name === 'repository') && path.at(-2) === 'image');

/** Rewrites the node selectors and affinities of Pods and volumes, and a StorageClass's allowedTopologies. */
const nodeLabels =
  (mapping: LabelMapping): Rewriter =>
  ({ name, value, path }, report) => {
    if (name !== 'nodeSelector' && name !== 'nodeAffinity' && name !== 'allowedTopologies') return undefined;
    const changed = labelsInside(value, mapping, path, report);
    return changed === value ? undefined : changed;
  };

/** Rewrites label maps, and expressions with `key` and `values`, at any depth. */
function labelsInside(value: unknown, mapping: LabelMapping, path: Path, report: Report): unknown {
  if (Array.isArray(value))
    return mapItems(value, (item, index) => labelsInside(item, mapping, [...path, index], report));
  if (!isFields(value)) return value;
  const { key } = value;
  const expression = typeof key === 'string' ? mapping.get(key) : undefined;
  return mapFields(value, (name, inner) => {
    if (name === 'values' && expression !== undefined)
      return renamedItems(arrayAt(value, 'values'), [...path, name], expression, report);
    const to = typeof inner === 'string' ? mapping.get(name)?.get(inner) : undefined;
    if (to === undefined) return labelsInside(inner, mapping, [...path, name], report);
    report([...path, name], inner, to);
    return to;
  });
}

/** Renames the items of a list of names. Any other value is returned unchanged. */
export function renamedItems(value: unknown, path: Path, mapping: Mapping, report: Report): unknown {
  if (!Array.isArray(value)) return value;
  return mapItems(value, (item, index) => {
    const to = typeof item === 'string' ? mapping.get(item) : undefined;
    if (to !== undefined) report([...path, index], item, to);
    return to ?? item;
  });
}

/** Rewrites the topology labels of a PersistentVolume. */
function volumeLabels(object: KubeObject, mapping: LabelMapping, report: Report): KubeObject {
  const { labels } = object.metadata;
  if (kindOf(object) !== 'PersistentVolume' || labels === undefined) return object;
  const changed = Object.entries(labels).flatMap(([name, value]) => {
    const to = mapping.get(name)?.get(value);
    if (to === undefined) return [];
    report(['metadata', 'labels', name], value, to);
    return [[name, to] as const];
  });
  if (changed.length === 0) return object;
  return withMetadata(object, { labels: { ...labels, ...Object.fromEntries(changed) } });
}

/**
 * A Docker Hub image can be written in several ways, so images and prefixes are
 * normalised first, following distribution/reference (`ParseNormalizedNamed`).
 */
const HUB = 'docker.io';

/** The returned function gives an image's new name, or undefined if no prefix matches. */
const imageRenamer = memoize((mapping: Mapping): ((image: string) => string | undefined) => {
  const prefixes = new Map(
    [...mapping].flatMap(([from, to]) => normalizePrefix(from).map((prefix) => [prefix, to])),
  );
  return (image) => {
    // In custom resources, an empty image means that their operator chooses one.
    if (image === '') return undefined;
    const name = normalizeImage(image);
    let longest = '';
    for (const from of prefixes.keys())
      if (from.length > longest.length && hasPrefix(name, from)) longest = from;
    const to = prefixes.get(longest);
    return to === undefined ? undefined : `${to}${name.slice(longest.length)}`;
  };
});

/** Matches only at a component boundary: `registry.example/shop` is not a prefix of `…/shopping`. */
function hasPrefix(image: string, from: string): boolean {
  if (!image.startsWith(from)) return false;
  const rest = image.slice(from.length);
  // A colon starts a tag, unless a path follows. Then it starts a port, which means a different registry.
  return rest === '' || rest.startsWith('/') || rest.startsWith('@') || /^:[^/]*$/.test(rest);
}

/** `nginx:1`, `library/nginx:1`, `docker.io/nginx:1`: all are `docker.io/library/nginx:1`. */
function normalizeImage(image: string): string {
  const name = withoutIndex(image);
  if (hasHost(name) && !name.startsWith(`${HUB}/`)) return name;
  const path = pathInHub(name);
  return path.includes('/') ? `${HUB}/${path}` : `${HUB}/library/${path}`;
}

/** Normalises a prefix. Without a slash it may be a registry, a Docker Hub user or an official image. */
function normalizePrefix(from: string): readonly string[] {
  const name = withoutIndex(from);
  const path = pathInHub(name);
  if (!path.includes('/')) return [name, `${HUB}/${path}`, `${HUB}/library/${path}`];
  return [path === name && hasHost(name) ? name : `${HUB}/${path}`];
}

/** Replaces Docker Hub's legacy host name. */
const withoutIndex = (name: string): string => name.replace(/^index\.docker\.io(?=\/|$)/, HUB);

const pathInHub = (name: string): string => (name.startsWith(`${HUB}/`) ? name.slice(HUB.length + 1) : name);

/** Whether what is before the first slash is a registry: it has a dot or a colon, or is `localhost`. */
function hasHost(name: string): boolean {
  const host = name.slice(0, Math.max(0, name.indexOf('/')));
  return /[.:]/.test(host) || host === 'localhost';
}
