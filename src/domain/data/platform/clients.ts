/**
 * Tells a controller from an application that only has the permissions of one, such as a scheduler that submits custom
 * resources. A fence that spared such an application would let it run in both regions. Pure.
 */
import { arrayAt, fieldsAt, textAt } from '../../../api/fields.ts';
import { type KubeObject, objectKey } from '../../../api/object.ts';
import { isUserManager } from '../../graph/gitops/field-managers.ts';
import { ruleMatchesOf } from '../../graph/references.ts';
import { hasSelector } from '../../graph/selection/serving-objects.ts';
import { cachedInventory } from '../../objects/inventory.ts';
import { kindOf } from '../../objects/kinds.ts';
import { ROUTE_KINDS } from '../../objects/routed-hostnames.ts';
import { type Controller, INGRESSES, mainContainersOf, programsOf } from './controllers.ts';
import { isLoadBalancer } from './load-balancers.ts';

/**
 * Matches the workloads that serve users, through a route or a load balancer.
 * @param own the replicated objects in the scenario's namespaces
 */
export function applicationMatcher(own: readonly KubeObject[]): (candidate: Controller) => boolean {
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
  arrayAt(rule, 'apiGroups').some((group) => String(group).endsWith(INGRESSES.group)) &&
  arrayAt(rule, 'resources').some((resource) => String(resource).endsWith('/status'));

/** Lists the field managers that are neither people nor their tools. Only a controller writes a status. */
const writersOf = (object: KubeObject): readonly string[] =>
  arrayAt(object, 'metadata', 'managedFields').flatMap((entry) => {
    const manager = textAt(entry, 'manager') ?? '';
    return textAt(entry, 'subresource') === 'status' || !isUserManager(manager) ? manager : [];
  });

/** Whether any controller has acted on an object. */
export const isReconciled = (object: KubeObject): boolean =>
  writersOf(object).length > 0 || Object.keys(fieldsAt(object, 'status') ?? {}).length > 0;

/** A field manager has the name of the program, unless that sets another, which usually contains the workload's. */
export function hasWritten({ workload }: Controller, object: KubeObject): boolean {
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
