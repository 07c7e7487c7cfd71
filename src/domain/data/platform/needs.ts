/** Lists what an application needs from the platform, and finds who provides that in a cluster. Pure. */
import { createHash } from 'node:crypto';
import { textAt } from '../../../api/fields.ts';
import { groupOf, type KubeObject, objectKey } from '../../../api/object.ts';
import { scenarioOf } from '../../../api/ownership.ts';
import { MAX_CALLS, type PlatformStatus } from '../../../api/v1alpha1/dr-scenario-region.ts';
import { uniqueBy } from '../../base/alike.ts';
import type { Millis } from '../../base/time.ts';
import { isRequiredSignal } from '../../graph/readiness/signals.ts';
import { definedKinds, pluralOf } from '../../objects/kind-names.ts';
import { isCustom, isCustomResource, kindOf } from '../../objects/kinds.ts';
import { containersOf, podTemplatesOf } from '../../objects/pod-template.ts';
import type { PointManifest, PointObject } from '../../objects/point-format/point.ts';
import { hostnamesRoutedBy } from '../../objects/routed-hostnames.ts';
import {
  hasOperatorStatus,
  OPERATOR_STATUS_TIMEOUT,
  owningCustomResource,
  runsWithoutOperator,
} from '../operators/operator-managed.ts';
import { mayUseCopiedSecrets } from '../operators/secret-providers.ts';
import {
  type Controller,
  controllerIdOf,
  controllersOfKind,
  EVIDENCE,
  EXTENSION_KINDS,
  evidenceFor,
  INGRESS_CLASS,
  ingressClassOf,
  ingressControllers,
  ingressEquivalents,
  PLATFORM_KINDS,
  type Platform,
  platformOf,
  type Resource,
} from './controllers.ts';

export interface Point {
  readonly manifest: Pick<PointManifest, 'lacks'> & {
    readonly objects: readonly Pick<PointObject, 'key' | 'shown' | 'stood' | 'pods'>[];
  };
  object(key: string): KubeObject | undefined;
}

export const objectsIn = (point: Point): readonly KubeObject[] =>
  point.manifest.objects.flatMap(({ key }) => point.object(key) ?? []);

export type Need = {
  /** The key of an object that has this need. */
  readonly by: string;
  readonly namespace?: string | undefined;
  /**
   * Without it, the restore times out, a route gets no traffic, or the application runs unmanaged. `untested`: the
   * objects that the operator created would start, but they may depend on what it does at run time.
   */
  readonly impact: 'timeout' | 'unreachable' | 'untested' | 'unmanaged';
} & (
  | { readonly kind: 'resource'; readonly resource: Resource }
  | { readonly kind: 'ingress'; readonly className: string | undefined; readonly id?: string | undefined }
  | { readonly kind: 'extension'; readonly key: string }
);

export function describeNeed(need: Need): string {
  if (need.kind === 'resource') return `the controller of ${need.resource.resource}.${need.resource.group}`;
  if (need.kind === 'extension') return `the backend of ${need.key}`;
  return need.className === undefined
    ? 'an ingress controller'
    : `the ingress controller of class ${need.className}`;
}

export const ingressClassNameOf = (ingress: KubeObject): string | undefined =>
  textAt(ingress, 'spec', 'ingressClassName') ??
  ingress.metadata.annotations?.['kubernetes.io/ingress.class'];

/** For a restored object that is not ready: names its controller if that has not reacted at all. */
export function describeSilentController(live: KubeObject, waited: Millis): string | undefined {
  if (waited < OPERATOR_STATUS_TIMEOUT) return undefined;
  if (kindOf(live) === 'Ingress.networking.k8s.io')
    return `check that the ingress controller of class ${ingressClassNameOf(live) ?? '(default)'} runs in this region`;
  return isCustomResource(live) && !hasOperatorStatus(live)
    ? `it has no status yet: check that the controller of ${kindOf(live)} runs in this region`
    : undefined;
}

/**
 * A custom resource that is only a setting, such as a ServiceMonitor, needs nothing but its CRD.
 * @param withoutOperator the kinds whose operator the last passed DR test did not need
 */
export function needsOf(point: Point, withoutOperator: readonly string[] = []): readonly Need[] {
  const objects = objectsIn(point);
  const defined = definedKinds(objects);
  const byOwner = Map.groupBy(objects, (object) => owningCustomResource(object, point));
  const needs = point.manifest.objects.flatMap(({ key, shown = [], stood }): Need | readonly Need[] => {
    const object = point.object(key);
    if (object === undefined) return [];
    const subject = { by: key, namespace: object.metadata.namespace };
    const impact = shown.some(isRequiredSignal) && stood === undefined ? 'timeout' : 'unreachable';
    if (kindOf(object) === 'Ingress.networking.k8s.io') {
      const className = ingressClassNameOf(object);
      const id = controllerIdOf(point.object(`${INGRESS_CLASS}/${className}`));
      return { ...subject, impact, kind: 'ingress', className, id };
    }
    const group = groupOf(object.apiVersion);
    if (!isCustom(group)) return [];
    const api = `APIService.apiregistration.k8s.io/${object.apiVersion.split('/')[1]}.${group}`;
    if (textAt(point.object(api), 'spec', 'service', 'name') !== undefined)
      return { ...subject, impact: 'timeout', kind: 'extension', key: api };
    const resource = {
      group,
      resource: defined(group, object.kind)?.resource ?? pluralOf(object.kind.toLowerCase()),
    };
    const owned = byOwner.get(key) ?? [];
    const canStart = runsWithoutOperator(owned, objects, point.manifest.objects);
    if (
      (canStart && withoutOperator.includes(kindOf(object))) ||
      mayUseCopiedSecrets(object, OPERATOR_STATUS_TIMEOUT, point)
    )
      return { ...subject, impact: 'unmanaged', kind: 'resource', resource };
    if (canStart) return { ...subject, impact: 'untested', kind: 'resource', resource };
    return impact === 'timeout' || owned.length > 0 || hostnamesRoutedBy(object).length > 0
      ? { ...subject, impact, kind: 'resource', resource }
      : [];
  });
  const injectors = (point.manifest.lacks ?? [])
    .filter(({ object }) => EXTENSION_KINDS.some((kind) => object.startsWith(`${kind}/`)))
    .map(({ object }): Need => ({ by: object, impact: 'unmanaged', kind: 'extension', key: object }));
  return uniqueBy(
    [...needs, ...injectors],
    (need) => `${describeNeed(need)} ${need.namespace} ${need.impact}`,
  );
}

export function providersOf(need: Need, platform: Platform): readonly Controller[] {
  if (need.kind === 'resource') return controllersOfKind(platform, need.resource, need.namespace);
  if (need.kind === 'ingress') return ingressControllers(platform, need.className, need.namespace);
  return platform.controllers.filter(({ extensions }) =>
    extensions.some((one) => objectKey(one) === need.key),
  );
}

export const isInstalled = (object: KubeObject | undefined): boolean =>
  object !== undefined && scenarioOf(object) === undefined;

export interface Target {
  readonly platform: Platform;
  readonly isRunning: (workload: KubeObject) => boolean;
  /** The CRD of the needed kind in that cluster. */
  readonly crd: KubeObject | undefined;
}

/**
 * Whether the recovery cluster serves a need. A CRD or class that no recovery created stands for a controller outside
 * the cluster, as clouds run them, unless the source shows that this one runs inside.
 */
export function isServed(
  need: Need,
  inSource: readonly Controller[],
  { platform, isRunning, crd }: Target,
): boolean {
  const isCertain = (one: Controller): boolean =>
    need.kind !== 'resource' ||
    need.impact === 'unreachable' ||
    [...one.rules.keys()].some((scope) => evidenceFor(one, need.resource, scope) > EVIDENCE.possible);
  const runsInside = inSource.some(isCertain);
  const there =
    need.kind === 'ingress' && need.className !== undefined
      ? ingressEquivalents(platform, { ...need, className: need.className }, inSource)
      : providersOf(need, platform);
  const candidates = there.filter((one) => isCertain(one) || (!runsInside && inSource.length > 0));
  if (candidates.length > 0) return candidates.some(({ workload }) => isRunning(workload));
  if (need.kind === 'extension') return isInstalled(platform.objects.get(need.key));
  if (need.kind === 'resource') {
    // Its RoleBinding in the application's namespace arrives with the application.
    const twins = inSource.flatMap(({ key }) => platform.objects.get(key) ?? []);
    return twins.some(isRunning) || (!runsInside && (need.impact === 'unreachable' || isInstalled(crd)));
  }
  const hasClass = isInstalled(ingressClassOf(platform, need.className));
  if (need.className === undefined) return !runsInside || hasClass;
  return !runsInside && (need.impact === 'unreachable' || hasClass);
}

/** Maps the host of each registry that these objects pull from to the key of one of them. */
export const registriesOf = (objects: readonly KubeObject[]): ReadonlyMap<string, string> =>
  new Map(
    objects.flatMap((object) =>
      podTemplatesOf(object)
        .flatMap(containersOf)
        .flatMap(
          ({ container }) =>
            /^([^/:.]+\.[^/:]+)(?::\d+)?\//.exec(textAt(container, 'image') ?? '')?.[1] ?? [],
        )
        .map((host) => [host.toLowerCase(), objectKey(object)] as const),
    ),
  );

/** Maps host names to the objects that route them. A wildcard is never looked up, since it shows no registry. */
export const routesByHost = (objects: readonly KubeObject[]): ReadonlyMap<string, KubeObject> =>
  new Map(objects.flatMap((object) => hostnamesRoutedBy(object).map((host) => [host, object] as const)));

/** Stands for a provider in a status, without revealing another team's names. */
export const providerId = (key: string): string =>
  createHash('sha256').update(key).digest('hex').slice(0, 16);

/** A need, with the keys of the objects that meet it in the source. */
export interface Link {
  readonly what: string;
  readonly providers: readonly string[];
  /** `unknown`: the recovery region may well have it. */
  readonly impact?: Need['impact'] | 'unknown';
  /** Set for an image registry. */
  readonly host?: string;
  /** Only a RoleBinding of the application lets the controller serve the kind, so it may not start before that. */
  readonly isMutual?: boolean;
}

export const controllerLink = (need: Need, providers: readonly Controller[]): Link => ({
  what: describeNeed(need),
  providers: providers.map(({ key }) => key),
  ...(need.kind === 'resource' &&
    providers.some(
      (one) => evidenceFor(one, need.resource) < evidenceFor(one, need.resource, need.namespace),
    ) && { isMutual: true }),
});

export const controllerLinks = (needs: readonly Need[], platform: Platform): readonly Link[] =>
  needs.map((need) => controllerLink(need, providersOf(need, platform)));

export const describeRegistry = (host: string): string => `the registry ${host}`;

export const registryLinks = (
  registries: ReadonlyMap<string, string>,
  routes: ReadonlyMap<string, KubeObject>,
) =>
  [...registries].flatMap(([host, by]) => {
    const route = routes.get(host);
    return route === undefined
      ? []
      : { what: describeRegistry(host), providers: [objectKey(route)], host, by };
  });

const isOptional = ({ impact }: Pick<Link, 'impact'>): boolean =>
  impact === 'unmanaged' || impact === 'untested';

/** The part of `status.platform` from which scenarios are ordered. */
export function linkStatus(
  links: readonly Link[],
  own: readonly KubeObject[],
  { controllers }: Platform,
): Pick<PlatformStatus, 'needs' | 'serves'> {
  const keys = new Set(own.map(objectKey));
  const serves = [
    ...controllers.map(({ key }) => key).filter((key) => keys.has(key)),
    ...own.filter((object) => hostnamesRoutedBy(object).length > 0).map(objectKey),
  ];
  const all = [...links.filter(isOptional), ...links.filter((link) => !isOptional(link))]
    .filter(({ providers }) => !providers.some((key) => keys.has(key)))
    .flatMap((link) =>
      link.providers.map((key) => ({
        id: providerId(key),
        what: link.what,
        ...(link.host !== undefined && { registry: true }),
        ...(isOptional(link) && { isOptional: true }),
        ...(link.isMutual === true && { isMutual: true }),
      })),
    );
  // Of several needs for one provider, this keeps a required one.
  const needs = uniqueBy(all, ({ id }) => id);
  return {
    ...(needs.length > 0 && { needs: needs.slice(0, MAX_CALLS) }),
    ...(serves.length > 0 && { serves: serves.slice(0, MAX_CALLS).map(providerId) }),
  };
}

// Finds who serves whom from recovery points alone, for a recovery without the operator or the source.

/** Keeps little of a point, because all points of a region do not fit into memory. */
export const platformPartOf = (point: Point) => ({
  needs: needsOf(point),
  objects: objectsIn(point).filter((object) => PLATFORM_KINDS.includes(kindOf(object))),
});
export type PlatformPart = ReturnType<typeof platformPartOf>;

export function linksAmong(parts: readonly PlatformPart[]): (part: PlatformPart) => PlatformStatus {
  const platform = platformOf(parts.flatMap(({ objects }) => objects));
  return ({ needs, objects }) => linkStatus(controllerLinks(needs, platform), objects, platform);
}
