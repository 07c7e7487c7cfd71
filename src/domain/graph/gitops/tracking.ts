/** Reads the labels and annotations by which deployment tools track their objects. Pure. */
import { arrayAt, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';

/** The tracking prefixes of Argo CD, Flux, Fleet, kapp and `kubectl apply --prune`. */
const TRACKING_PREFIXES: readonly string[] = [
  'applyset.kubernetes.io/',
  'argocd.argoproj.io/',
  'helm.toolkit.fluxcd.io/',
  'kapp.k14s.io/',
  'kustomize.toolkit.fluxcd.io/',
  'objectset.rio.cattle.io/',
];

export const isTrackingKey = (key: string): boolean =>
  TRACKING_PREFIXES.some((prefix) => key.startsWith(prefix));

/** Argo CD can track by this label, but charts and operators set it too. */
export const INSTANCE_LABEL = 'app.kubernetes.io/instance';

/** What an object says it was deployed by. */
export interface Tracker {
  readonly kind: 'Kustomization' | 'HelmRelease' | 'Application' | 'Helm';
  /** Undefined for an Application in Argo CD's own namespace. */
  readonly namespace: string | undefined;
  readonly name: string;
}

export const trackerOf = (object: KubeObject): Tracker | undefined =>
  fluxTracker(object, 'HelmRelease', 'helm') ??
  fluxTracker(object, 'Kustomization', 'kustomize') ??
  argoTracker(object) ??
  helmReleaseOf(object);

function fluxTracker(
  { metadata: { labels } }: KubeObject,
  kind: Tracker['kind'],
  controller: string,
): Tracker | undefined {
  const name = labels?.[`${controller}.toolkit.fluxcd.io/name`];
  return name === undefined
    ? undefined
    : { kind, name, namespace: labels?.[`${controller}.toolkit.fluxcd.io/namespace`] };
}

function argoTracker(object: KubeObject): Tracker | undefined {
  const { labels, annotations } = object.metadata;
  const isApplied = arrayAt(object, 'metadata', 'managedFields').some((entry) =>
    textAt(entry, 'manager')?.startsWith('argocd'),
  );
  const instance =
    annotations?.['argocd.argoproj.io/tracking-id']?.split(':')[0] ??
    labels?.['argocd.argoproj.io/instance'] ??
    (isApplied ? labels?.[INSTANCE_LABEL] : undefined);
  // An Application outside Argo CD's namespace is written as `namespace_name`.
  const [, namespace, name] = /^(?:([-a-z0-9]+)_)?([-a-z0-9.]+)$/.exec(instance ?? '') ?? [];
  return name === undefined ? undefined : { kind: 'Application', namespace, name };
}

/** Whether this is one of the Secrets or ConfigMaps in which Helm stores the revisions of a release. */
export const isHelmRecord = ({ kind, metadata: { name, labels } }: KubeObject): boolean =>
  (kind === 'Secret' || kind === 'ConfigMap') &&
  labels?.['owner'] === 'helm' &&
  name.startsWith('sh.helm.release.');

/** Returns the Helm release that installed an object, or whose record it is. */
export function helmReleaseOf(object: KubeObject): Tracker | undefined {
  const { namespace, labels, annotations } = object.metadata;
  const isRecord = isHelmRecord(object);
  const name = isRecord ? labels?.['name'] : annotations?.['meta.helm.sh/release-name'];
  if (name === undefined) return undefined;
  return {
    kind: 'Helm',
    name,
    namespace: isRecord ? namespace : annotations?.['meta.helm.sh/release-namespace'],
  };
}

const TOOLS: Readonly<Record<Tracker['kind'], string>> = {
  Kustomization: 'Flux Kustomization',
  HelmRelease: 'Flux HelmRelease',
  Application: 'Argo CD Application',
  Helm: 'Helm release',
};

/** Returns a text that identifies the tracker, such as `Flux Kustomization flux-system/shop`. */
export const describeTracker = ({ kind, namespace, name }: Tracker): string =>
  `${TOOLS[kind]} ${namespace === undefined ? '' : `${namespace}/`}${name}`;

export function hasSameTracker(a: KubeObject, b: KubeObject): boolean {
  const [first, second] = [trackerOf(a), trackerOf(b)];
  return first !== undefined && second !== undefined && describeTracker(first) === describeTracker(second);
}
