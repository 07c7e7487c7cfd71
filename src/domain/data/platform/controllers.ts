/**
 * Finds the workloads that serve a cluster's custom resources, Ingresses, webhooks and aggregated APIs. Kubernetes does
 * not record that, but only a kind's controller needs the permission to watch it and write its status. Pure.
 */

import { arrayAt, textAt, textsAt } from '../../../api/fields.ts';
import { type KubeObject, objectKey, refKey, refOf } from '../../../api/object.ts';
import { indexBy } from '../../base/alike.ts';
import { INSTANCE_LABEL } from '../../graph/gitops/tracking.ts';
import { backendsOf, WEBHOOK_KINDS } from '../../graph/infer/extension.ts';
import { hasSelector } from '../../graph/selection/serving-objects.ts';
import { granteesOf } from '../../objects/inventory.ts';
import { isCustom, kindOf, RBAC_KINDS } from '../../objects/kinds.ts';
import { isSelectedBy } from '../../objects/labels.ts';
import { containersOf, podTemplatesOf, serviceAccountOf } from '../../objects/pod-template.ts';

export const INGRESSES = { group: 'networking.k8s.io', resource: 'ingresses' } as const;
export const INGRESS_CLASS = 'IngressClass.networking.k8s.io';
export const EXTENSION_KINDS = [...WEBHOOK_KINDS, 'APIService.apiregistration.k8s.io'];
const WORKLOADS = ['Deployment.apps', 'StatefulSet.apps', 'DaemonSet.apps'];

/** The kinds that {@link platformOf} reads. */
export const PLATFORM_KINDS: readonly string[] = [
  ...WORKLOADS,
  ...EXTENSION_KINDS,
  ...RBAC_KINDS,
  INGRESS_CLASS,
  'Namespace',
  'Service',
];

export interface Resource {
  readonly group: string;
  readonly resource: string;
}

export interface Controller {
  readonly key: string;
  readonly workload: KubeObject;
  /** Its RBAC rules, by the namespace in which they apply. Undefined stands for all. */
  readonly rules: ReadonlyMap<string | undefined, readonly unknown[]>;
  /** The webhook configurations and APIServices whose backend it is. */
  readonly extensions: readonly KubeObject[];
}

export interface Platform {
  readonly objects: ReadonlyMap<string, KubeObject>;
  readonly controllers: readonly Controller[];
  readonly ingressClasses: readonly KubeObject[];
}

export const lists = (rule: unknown, field: string, ...values: readonly string[]): boolean =>
  values.some((value) => arrayAt(rule, field).includes(value));
export const writes = (rule: unknown): boolean => lists(rule, 'verbs', 'update', 'patch', '*');
const ADMISSION = 'admissionregistration.k8s.io';

const isAboutPlatform = (rule: unknown): boolean =>
  lists(rule, 'apiGroups', INGRESSES.group, ADMISSION) || groupsIn([rule]).some(isCustom);

export function platformOf(all: readonly KubeObject[]): Platform {
  const objects = new Map(all.map((object) => [objectKey(object), object]));
  const ofKinds = (kinds: readonly string[]) =>
    [...objects.values()].filter((one) => kinds.includes(kindOf(one)));
  const bindings = indexBy(objects.values(), granteesOf);
  const backends = Map.groupBy(
    ofKinds(EXTENSION_KINDS).flatMap((extension) =>
      backendsOf(extension)
        .flatMap(({ to }) => objects.get(refKey(to)) ?? [])
        .filter(hasSelector)
        .map((service) => ({ service, extension })),
    ),
    ({ service }) => service.metadata.namespace,
  );
  const controllers = ofKinds(WORKLOADS).flatMap((workload) =>
    podTemplatesOf(workload).flatMap((template) => {
      const { namespace } = workload.metadata;
      const own = bindings.get(`${namespace}/${serviceAccountOf(template)}`) ?? [];
      const rules = new Map(
        [...Map.groupBy(own, ({ metadata }) => metadata.namespace)].map(([scope, bound]) => [
          scope,
          bound.flatMap((binding) => rulesOf(binding, objects)).filter(isAboutPlatform),
        ]),
      );
      const extensions = (backends.get(namespace) ?? [])
        .filter(({ service }) => isSelectedBy(service, template.labels))
        .map(({ extension }) => extension);
      return extensions.length > 0 || [...rules.values()].flat().some(writes)
        ? { key: objectKey(workload), workload, rules, extensions: [...new Set(extensions)] }
        : [];
    }),
  );
  return { objects, controllers, ingressClasses: ofKinds([INGRESS_CLASS]) };
}

function rulesOf(binding: KubeObject, objects: Platform['objects']): readonly unknown[] {
  const [kind = '', name = ''] = ['kind', 'name'].map((field) => textAt(binding, 'roleRef', field));
  const ref = { ...refOf(binding), kind, name };
  if (kind === 'Role') return arrayAt(objects.get(refKey(ref)), 'rules');
  // Operators add their kinds to these roles for the sake of their users.
  if (name === 'admin' || name === 'edit') return [];
  return arrayAt(objects.get(refKey({ group: ref.group, kind, name })), 'rules');
}

export const coversStatus = (rule: unknown): boolean =>
  textsAt(rule, 'resources').some((name) => name.endsWith('/status'));

export const writesCustomStatus = ({ rules }: Controller): boolean =>
  [...rules.values()]
    .flat()
    .some((one) => writes(one) && groupsIn([one]).some(isCustom) && coversStatus(one));

/** How strongly a workload's permissions suggest that it is the controller of a kind. */
export const EVIDENCE = { none: 0, possible: 1, likely: 2, writesStatus: 3 } as const;

export const allowsWatch = (rule: unknown, { group, resource }: Resource): boolean =>
  lists(rule, 'apiGroups', group) &&
  lists(rule, 'resources', resource, '*') &&
  lists(rule, 'verbs', 'watch', '*');

/** @param namespace of the served object */
export function evidenceFor(controller: Controller, served: Resource, namespace?: string): number {
  const { group, resource } = served;
  const all = [...new Set([undefined, namespace])].flatMap((scope) => controller.rules.get(scope) ?? []);
  const rules = all.filter((rule) => lists(rule, 'apiGroups', group));
  const watches = rules.some((rule) => allowsWatch(rule, { group, resource }));
  const changes = (...names: readonly string[]): boolean =>
    watches && rules.some((rule) => writes(rule) && lists(rule, 'resources', ...names));
  if (changes(`${resource}/status`, '*/status')) return EVIDENCE.writesStatus;
  if (!isCustom(group)) return EVIDENCE.none;
  const reviews = reviewedGroupsOf(controller).includes(group);
  if (changes('*') || (reviews && changes(resource))) return EVIDENCE.likely;
  const isPossible =
    changes(resource) ||
    // The routes of some ingress controllers have no status.
    (watches && evidenceFor(controller, INGRESSES, namespace) > EVIDENCE.none) ||
    reviews ||
    (all.some((rule) => writes(rule) && lists(rule, 'apiGroups', '*') && lists(rule, 'resources', '*')) &&
      isNamedAfter(controller, group));
  return isPossible ? EVIDENCE.possible : EVIDENCE.none;
}

/** Returns the controllers with the strongest evidence for a kind. */
export function controllersOfKind(platform: Platform, resource: Resource, namespace?: string): Controller[] {
  const ranked = Map.groupBy(platform.controllers, (one) => evidenceFor(one, resource, namespace));
  return ranked.get(Math.max(EVIDENCE.possible, ...ranked.keys())) ?? [];
}

const COMMON_WORDS = /^(k8s|kubernetes|com|org|net|dev|ingress|controller|.?.?)$/;

const descriptionOf = ({ workload }: Controller): string =>
  podTemplatesOf(workload)
    .flatMap(containersOf)
    .flatMap(({ container }) => [
      objectKey(workload),
      textAt(container, 'image')?.split('/').slice(-2).join('/'),
    ])
    .join(' ');

const isNamedAfter = (controller: Controller, name: string): boolean =>
  name.split(/\W/).some((word) => !COMMON_WORDS.test(word) && descriptionOf(controller).includes(word));

export const mainContainersOf = (workload: KubeObject): readonly unknown[] =>
  podTemplatesOf(workload).flatMap(({ spec }) => arrayAt(spec, 'containers'));

/** Lists a workload's images without their registries, paths and versions, in which regions may differ. */
export const programsOf = (workload: KubeObject): readonly string[] =>
  mainContainersOf(workload).flatMap(
    (one) => textAt(one, 'image')?.split('/').at(-1)?.split(/[:@]/)[0] ?? [],
  );

export const runsSameProgram = (one: KubeObject, other: KubeObject): boolean =>
  programsOf(other).includes(programsOf(one)[0] ?? '');

/** Lists a workload's arguments and variables as `name=value`, without those that only its Pods can resolve. */
const settingsOf = (workload: KubeObject): readonly string[] =>
  mainContainersOf(workload)
    .flatMap((one) => [
      ...[...arrayAt(one, 'command'), ...arrayAt(one, 'args')]
        .join(' ')
        .replaceAll(/(class) (?!-)/gi, '$1=')
        .split(' '),
      ...arrayAt(one, 'env').map((entry) => `${textAt(entry, 'name')}=${textAt(entry, 'value') ?? ''}`),
    ])
    .filter((setting) => !/=$|\$/.test(setting));

export const controllerIdOf = (ingressClass: KubeObject | undefined): string | undefined =>
  textAt(ingressClass, 'spec', 'controller');

/**
 * Whether a controller's own settings or release show that it serves a class, or that it serves another.
 * @param id the class's `spec.controller`
 * @returns undefined if they show neither
 */
function declaresClass(
  platform: Platform,
  { workload }: Controller,
  name: string,
  id: string | undefined,
): boolean | undefined {
  const settings = settingsOf(workload);
  const valuesOf = (option: RegExp) => settings.flatMap((setting) => option.exec(setting)?.[1] ?? []);
  if (id !== undefined && settings.some((setting) => setting.endsWith(`=${id}`))) return true;
  if (id !== undefined && valuesOf(/controller-class=(.+)/).length > 0) return false;
  const names = valuesOf(/ingress[-_.]?class(?:[-_]?name)?=([a-z0-9].*)/i)
    .flatMap((list) => list.split(','))
    .filter((value) => value !== 'true' && value !== 'false');
  if (names.length > 0)
    return names.some(
      (one) => one === name || (id !== undefined && controllerIdOf(ingressClassOf(platform, one)) === id),
    );
  const releaseOf = (object: KubeObject | undefined) => object?.metadata.labels?.[INSTANCE_LABEL];
  const release = releaseOf(workload);
  return (release !== undefined && release === releaseOf(ingressClassOf(platform, name))) || undefined;
}

/** @param className undefined for an Ingress without a class. A cloud's own controller is not found. */
export function ingressControllers(
  platform: Platform,
  className: string | undefined,
  namespace?: string,
): readonly Controller[] {
  const all = controllersOfKind(platform, INGRESSES, namespace);
  const found = ingressClassOf(platform, className);
  const [name, id] = [found?.metadata.name ?? className, controllerIdOf(found)];
  if (name === undefined) return all;
  const ranked = Map.groupBy(all, (one) => declaresClass(platform, one, name, id));
  // Some programs have a fixed ID, which no setting shows.
  const silent = ranked.get(undefined) ?? [];
  const named = silent.filter((one) => isNamedAfter(one, id ?? name));
  const isOnlyClass = found !== undefined && platform.ingressClasses.length === 1;
  return ranked.get(true) ?? (named.length === 0 && isOnlyClass ? silent : named);
}

/**
 * Finds the controllers that would serve a class in the recovery cluster. One that declares no class counts only if it
 * runs the program that serves the class in the source, where that is known.
 * @param wanted its `id` is the class's `spec.controller` in the source
 */
export function ingressEquivalents(
  recovery: Platform,
  wanted: { className: string; id?: string | undefined; namespace?: string | undefined },
  inSource: readonly Controller[],
): readonly Controller[] {
  const { className, id, namespace } = wanted;
  const effective = controllerIdOf(ingressClassOf(recovery, className)) ?? id;
  const likely = ingressControllers(recovery, className, namespace);
  return controllersOfKind(recovery, INGRESSES, namespace).filter(
    (one) =>
      declaresClass(recovery, one, className, effective) ??
      (likely.includes(one) &&
        (inSource.length === 0 || inSource.some(({ workload }) => runsSameProgram(workload, one.workload)))),
  );
}

export const ingressClassOf = (platform: Platform, name: string | undefined): KubeObject | undefined =>
  platform.ingressClasses.find(({ metadata }) =>
    name === undefined
      ? metadata.annotations?.['ingressclass.kubernetes.io/is-default-class'] === 'true'
      : metadata.name === name,
  );

/** Whether it serves a webhook or an API, or keeps their certificates. */
export const supportsExtensions = ({ extensions, rules }: Controller): boolean =>
  extensions.length > 0 ||
  (rules.get(undefined) ?? []).some((rule) => writes(rule) && lists(rule, 'apiGroups', ADMISSION));

/** A controller that reaches beyond its namespace needs one of these, so most points need no further look. */
export const mayHaveController = ({ objects }: { readonly objects: readonly { key: string }[] }): boolean =>
  objects.some(({ key }) =>
    /^(ClusterRole(Binding)?|RoleBinding|\w+WebhookConfiguration|APIService)\./.test(key),
  );

export const groupsIn = (rules: readonly unknown[]): readonly string[] =>
  rules.flatMap((rule) => arrayAt(rule, 'apiGroups').map(String));

export const reviewedGroupsOf = ({ extensions }: Controller): readonly string[] =>
  groupsIn(extensions.flatMap((one) => arrayAt(one, 'webhooks')).flatMap((one) => arrayAt(one, 'rules')));
