/**
 * Decides which of a scenario's workloads serve other applications, so that no fence stops them, and whether the
 * recovery cluster has its own. A workload that is spared wrongly runs in both regions, so permissions only make it a
 * candidate: it must also serve an unfenced object outside the scenario, or a webhook or API. One with a PVC is never
 * spared. Pure.
 */

import { arrayAt, fieldsAt, textAt } from '../../../api/fields.ts';
import { groupOf, type KubeObject, objectKey } from '../../../api/object.ts';
import { MAX_CALLS, type PlatformStatus } from '../../../api/v1alpha1/dr-scenario-region.ts';
import { isUserManager } from '../../graph/gitops/field-managers.ts';
import { ruleMatchesOf } from '../../graph/references.ts';
import { releaseOf } from '../../graph/selection/cluster-components.ts';
import { hasSelector } from '../../graph/selection/serving-objects.ts';
import { cachedInventory } from '../../objects/inventory.ts';
import { isCustom, isCustomResource, kindName, kindOf } from '../../objects/kinds.ts';
import { accountOf, keepsPodsRunning, mountsPvcs, podTemplatesOf } from '../../objects/pod-template.ts';
import { ROUTE_KINDS } from '../../objects/routed-hostnames.ts';
import {
  type Controller,
  controllerIdOf,
  controllersOfKind,
  coversStatus,
  EVIDENCE,
  evidenceFor,
  groupsIn,
  INGRESSES,
  ingressControllers,
  ingressEquivalents,
  mainContainersOf,
  type Platform,
  programsOf,
  type Resource,
  reviewedGroupsOf,
  runsSameProgram,
  supportsExtensions,
} from './controllers.ts';
import { missingInjectors } from './injectors.ts';
import { isLoadBalancer } from './load-balancers.ts';
import { ingressClassNameOf, isInstalled } from './needs.ts';

type Kind = Resource & { readonly kind: string };

export interface AddOnFacts {
  /** The replicated objects in the scenario's namespaces. */
  readonly own: readonly KubeObject[];
  readonly source: Platform;
  /** Whether a move takes over a workload of the same name in the recovery cluster. */
  readonly adoptsWorkloads: boolean;
  /** The kinds that the source serves. */
  readonly kinds: readonly Kind[];
  /** Whether an object has left the region with its application, and so needs no controller there. */
  readonly isFenced?: (object: KubeObject) => boolean;
}

const homeOf = ({ workload }: Controller): string | undefined => workload.metadata.namespace;

/** Lists the scenario's controllers, each with the kinds that it may serve beyond its own namespace. */
export function ownControllers({ own, source, kinds }: AddOnFacts): ReadonlyMap<Controller, readonly Kind[]> {
  const keys = new Set(own.map(objectKey));
  const serves = (one: Controller, kind: Kind): boolean =>
    [...one.rules.keys()].some(
      (scope) =>
        scope !== homeOf(one) &&
        evidenceFor(one, kind, scope) > EVIDENCE.possible &&
        controllersOfKind(source, kind, scope).includes(one),
    );
  const candidates = source.controllers.filter(({ key, workload }) => keys.has(key) && !mountsPvcs(workload));
  if (candidates.length === 0) return new Map();
  const isApplication = applicationMatcher(own);
  return new Map(
    candidates
      .filter((one) => !isApplication(one))
      .map((one) => [one, kinds.filter((kind) => serves(one, kind))] as const)
      .filter(([one, served]) => served.length > 0 || supportsExtensions(one)),
  );
}

/**
 * @param served the source's objects of the kinds that {@link ownControllers} lists
 * @param recovery undefined if the scenario has to move, whatever that cluster has
 */
export function addOnStatus(
  facts: AddOnFacts,
  served: readonly KubeObject[],
  recovery: Platform | undefined,
): Pick<PlatformStatus, 'shared' | 'addOn'> {
  const { own, source } = facts;
  const namespaces = new Set(own.map(({ metadata }) => metadata.namespace));
  const isOthers = ({ metadata }: KubeObject): boolean => !namespaces.has(metadata.namespace);
  const isUser = (object: KubeObject): boolean => isOthers(object) && facts.isFenced?.(object) !== true;
  const uses = served.flatMap((object) => serversOf(object, facts).map((by) => ({ object, by })));
  const usedOf = (one: Controller) => uses.flatMap(({ object, by }) => (by === one ? object : []));
  // A stopped controller has not acted on a new object, but is known by the others of its kind, or by its webhook.
  const usersOf = (one: Controller): readonly KubeObject[] => {
    const known = new Set(usedOf(one).map(kindOf));
    const awaits = (object: KubeObject): boolean =>
      isCustomResource(object) &&
      !isReconciled(object) &&
      (known.has(kindOf(object)) || reviewedGroupsOf(one).includes(groupOf(object.apiVersion)));
    return [...usedOf(one), ...served.filter(awaits)].filter(isUser);
  };
  // The permissions of a shared ServiceAccount do not show which of its workloads uses them.
  const hasOwnPermissions = ({ key, workload }: Controller): boolean =>
    source.controllers.every((one) => one.key === key || accountOf(one.workload) !== accountOf(workload));
  const controllers = new Map(
    [...ownControllers(facts)].filter(
      ([one]) => hasOwnPermissions(one) || one.extensions.length > 0 || usedOf(one).length > 0,
    ),
  );
  const all = [...controllers.keys()];
  const keys = new Set(all.map(({ key }) => key));
  const extendsOthers = ({ extensions }: Controller): boolean =>
    extensions.some(
      (one) =>
        one.kind === 'APIService' ||
        (one.kind === 'MutatingWebhookConfiguration' &&
          missingInjectors([...source.objects.values()].filter(isUser), [one], '').length > 0),
    );
  const main = [...controllers].filter(([one, kinds]) => kinds.length > 0 || extendsOthers(one));
  const rest = own.filter(
    (one) => podTemplatesOf(one).length > 0 && !keys.has(objectKey(one)) && one.kind !== 'Job',
  );
  const homes = new Set(all.map(homeOf));
  const hasData = own.some(
    ({ kind, metadata }) => kind === 'PersistentVolumeClaim' || !homes.has(metadata.namespace),
  );
  const isOnlyControllers = main.length > 0 && rest.length === 0 && !hasData;
  // An operator whose only resources are beside it is a part of that application.
  const standsAlone = isOnlyControllers && all.flatMap(usedOf).every(isOthers);
  const groups = new Set([...controllers.values()].flat().map(({ group }) => group));
  const needed = all.filter(
    (one) =>
      extendsOthers(one) ||
      (standsAlone && reviewedGroupsOf(one).some((group) => !groups.has(group))) ||
      usersOf(one).some((object) => standsAlone || object.metadata.namespace !== undefined),
  );
  if (needed.length === 0 && !standsAlone) return {};
  // A spared controller's own objects, such as its webhook's Certificate, keep their controller in use.
  const isOf = (root: Controller, one: Controller, object: KubeObject): boolean =>
    object.metadata.namespace === homeOf(root) &&
    ((releaseOf(object) !== undefined && releaseOf(object) === releaseOf(root.workload)) ||
      (homeOf(one) !== homeOf(root) && !rest.some(({ metadata }) => metadata.namespace === homeOf(root))));
  for (const root of needed)
    needed.push(
      ...all.filter((one) => !needed.includes(one) && usedOf(one).some((used) => isOf(root, one, used))),
    );
  // Stopping the webhook beside a controller, or the keeper of its certificate, would make others' requests fail.
  const supports = (root: Controller, one: Controller): boolean =>
    isPartOf(root, one) || (homeOf(one) === homeOf(root) && controllers.get(one)?.length === 0);
  const shared = all
    .filter((one) => needed.some((root) => root === one || supports(root, one)))
    .slice(0, MAX_CALLS)
    .map(({ workload: { kind, metadata } }) => `${kind}/${metadata.namespace}/${metadata.name}`);
  const status = shared.length === 0 ? {} : { shared };
  const isProvided = (there: Platform): boolean => {
    const matched = main.flatMap(([one, kinds]) => (hasEquivalent(one, kinds, source, there) ? one : []));
    const hasPart = (one: Controller): boolean =>
      hasTwin(one.workload, there) || matched.some((root) => root === one || isPartOf(root, one));
    const hasRest = rest.every((one) => !facts.adoptsWorkloads && hasTwin(one, there));
    return main.length > 0 && matched.length === main.length && all.every(hasPart) && hasRest;
  };
  if (recovery !== undefined && !hasData && isProvided(recovery)) return { ...status, addOn: 'Provided' };
  return isOnlyControllers ? { ...status, addOn: 'Portable' } : status;
}

/** Finds the controllers that are seen to serve an object. Of several with the permission, its field managers decide. */
function serversOf(object: KubeObject, { source, kinds }: AddOnFacts): readonly Controller[] {
  const { namespace } = object.metadata;
  const kind = kinds.find((one) => kindName(one.group, one.kind) === kindOf(object));
  if (kind === undefined) return [];
  const isCertain = (one: Controller, of: Kind): boolean =>
    evidenceFor(one, of, namespace) > EVIDENCE.possible;
  const rivals = controllersOfKind(source, kind, namespace).filter((one) => isCertain(one, kind));
  const writers = rivals.filter((one) => hasWritten(one, object));
  if (kind.group === INGRESSES.group) {
    const ofClass = ingressControllers(source, ingressClassNameOf(object), namespace);
    return ofClass.length > 0 ? ofClass : writers;
  }
  if (!isReconciled(object)) return [];
  if (rivals.length < 2) return rivals;
  // A client may write the status of the kinds that it submits, but their operator serves more of the API group.
  const family = kinds.filter(({ group }) => group === kind.group);
  const reach = (one: Controller): number =>
    family.filter((each) => isCertain(one, each)).length +
    (reviewedGroupsOf(one).includes(kind.group) ? 1 : 0);
  return writers.length > 0
    ? writers.filter((one) => writers.every((other) => reach(other) <= reach(one)))
    : rivals.filter((one) => rivals.every((other) => other === one || reach(other) < reach(one)));
}

/** Whether two controllers are one installation, such as an operator and its webhook. No single sign suffices. */
function isPartOf(root: Controller, one: Controller): boolean {
  const groupsOf = (each: Controller): readonly string[] =>
    [...groupsIn([...each.rules.values()].flat()), ...reviewedGroupsOf(each)].filter(isCustom);
  const release = releaseOf(one.workload);
  const signs = [
    supportsExtensions(one),
    release !== undefined && release === releaseOf(root.workload),
    groupsOf(one).some((group) => groupsOf(root).includes(group)),
  ];
  return homeOf(one) === homeOf(root) && signs.filter(Boolean).length >= 2;
}

/** Whether the recovery cluster has installed the same program under the same name. Both may be scaled to zero. */
function hasTwin(workload: KubeObject, recovery: Platform): boolean {
  const twin = recovery.objects.get(objectKey(workload));
  if (twin === undefined || !isInstalled(twin)) return false;
  return runsSameProgram(workload, twin) && (keepsPodsRunning(twin) || !keepsPodsRunning(workload));
}

/** The other installation may have another name, namespace or version. */
function hasEquivalent(
  controller: Controller,
  kinds: readonly Kind[],
  source: Platform,
  recovery: Platform,
): boolean {
  const installed = recovery.controllers.filter(
    ({ workload }) => isInstalled(workload) && keepsPodsRunning(workload),
  );
  const classes = source.ingressClasses.filter(({ metadata }) =>
    ingressControllers(source, metadata.name).includes(controller),
  );
  if (classes.length > 0)
    return classes
      .map((one) => ({ className: one.metadata.name, id: controllerIdOf(one) }))
      .every((one) => ingressEquivalents(recovery, one, [controller]).some((its) => installed.includes(its)));
  if (hasTwin(controller.workload, recovery)) return true;
  // Unrelated controllers share the kinds of Ingress and the Gateway API.
  const telling = kinds.filter(({ group }) => !group.endsWith(INGRESSES.group));
  const extensions = new Set(controller.extensions.map(objectKey));
  // A dashboard may change every kind of a group, without being its operator.
  const servesKinds = (other: Controller): boolean =>
    telling.filter(
      (kind) =>
        evidenceFor(other, kind) >= Math.max(EVIDENCE.likely, evidenceFor(controller, kind)) &&
        (runsSameProgram(controller.workload, other.workload) ||
          reviewedGroupsOf(other).includes(kind.group)),
    ).length *
      2 >
    telling.length;
  return installed.some(
    (other) => other.extensions.some((one) => extensions.has(objectKey(one))) || servesKinds(other),
  );
}

// Tells a controller from an application that only has the permissions of one, such as a scheduler that submits custom
// resources. A fence that spared such an application would let it run in both regions.

/**
 * Matches the workloads that serve users, through a route or a load balancer.
 * @param own the replicated objects in the scenario's namespaces
 */
function applicationMatcher(own: readonly KubeObject[]): (candidate: Controller) => boolean {
  const inventory = cachedInventory(own);
  const routed = own
    .filter((object) => ROUTE_KINDS.includes(kindOf(object)))
    .flatMap((route) => ruleMatchesOf(route, inventory, true))
    .flatMap(({ key }) => inventory.objects.get(key) ?? []);
  const exposed = new Set(
    [...routed, ...own.filter(isLoadBalancer)]
      .filter(hasSelector)
      .flatMap((service) => inventory.workloadsBehind(objectKey(service))),
  );
  // The controller of an Ingress or Gateway is exposed too.
  return ({ key, rules }) => exposed.has(key) && ![...rules.values()].flat().some(reportsOnRoutes);
}

const reportsOnRoutes = (rule: unknown): boolean =>
  groupsIn([rule]).some((group) => group.endsWith(INGRESSES.group)) && coversStatus(rule);

/** Lists the field managers that are neither people nor their tools. Only a controller writes a status. */
const writersOf = (object: KubeObject): readonly string[] =>
  arrayAt(object, 'metadata', 'managedFields').flatMap((entry) => {
    const manager = textAt(entry, 'manager') ?? '';
    return textAt(entry, 'subresource') === 'status' || !isUserManager(manager) ? manager : [];
  });

/** Whether any controller has acted on an object. */
const isReconciled = (object: KubeObject): boolean =>
  writersOf(object).length > 0 || Object.keys(fieldsAt(object, 'status') ?? {}).length > 0;

/** A field manager has the name of the program, unless that sets another, which usually contains the workload's. */
function hasWritten({ workload }: Controller, object: KubeObject): boolean {
  const names = [
    ...programsOf(workload),
    ...mainContainersOf(workload).flatMap((one) => [
      textAt(one, 'name'),
      String(arrayAt(one, 'command')[0]).split('/').at(-1),
    ]),
  ];
  return writersOf(object).some(
    (manager) => names.includes(manager) || `-${manager}-`.includes(`-${workload.metadata.name}-`),
  );
}
