/** Builders for the objects of a shop application and their graph, for ordering tests. */
import type { KubeObject } from '../../../src/api/object.ts';
import type { ExplicitEdge } from '../../../src/domain/graph/ordering/explicit-edges.ts';
import { buildGraph } from '../../../src/domain/graph/ordering/order.ts';
import type { Graph } from '../../../src/domain/graph/types.ts';
import { anObject, aWorkload } from '../objects.ts';

/** A Secret of the shop. */
export const secret = (name: string) => anObject('Secret', `shop/${name}`);

/** A ConfigMap of the shop. */
export const config = (name: string) => anObject('ConfigMap', `shop/${name}`);

/** A partial pod spec that takes its environment from these Secrets. */
export const using = (...names: string[]) => ({
  containers: [{ envFrom: names.map((name) => ({ secretRef: { name } })) }],
});

/** A partial pod spec that mounts these ConfigMaps. */
export const mounting = (...names: string[]) => ({
  volumes: names.map((name) => ({ name, configMap: { name } })),
});

/** A Service that selects the pods of this app. */
export const service = (name: string, app = name) =>
  anObject('Service', `shop/${name}`, { spec: { selector: { app } } });

/** An Ingress to these Services. */
export const ingress = (name: string, ...services: string[]) =>
  anObject('Ingress', `shop/${name}`, {
    spec: { rules: [{ http: { paths: services.map((to) => ({ backend: { service: { name: to } } })) } }] },
  });

/** An autoscaler of this Deployment. */
export const autoscaler = (name: string, target = name) =>
  anObject('HorizontalPodAutoscaler', `shop/${name}`, {
    spec: { scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: target } },
  });

/** A PodDisruptionBudget for the pods of this app. */
export const budget = (name: string, app = name) =>
  anObject('PodDisruptionBudget', `shop/${name}`, { spec: { selector: { matchLabels: { app } } } });

/** Builds the graph, and throws if the objects cannot be ordered. */
export function graph(
  objects: readonly KubeObject[],
  explicit: readonly ExplicitEdge[] = [],
  infer = true,
): Graph {
  const result = buildGraph(objects, explicit, infer, []);
  if (result.kind !== 'graph') throw new Error(JSON.stringify(result));
  return result.graph;
}

/** Returns the object keys of each unit, by unit ID. */
export const unitsOf = (
  objects: readonly KubeObject[],
  explicit: readonly ExplicitEdge[] = [],
  infer = true,
) => Object.fromEntries(graph(objects, explicit, infer).units.map((unit) => [unit.id, unit.objects]));

/** The key of `web`. */
export const WEB = 'Deployment.apps/shop/web';

/** The key of `api`. */
export const API = 'Deployment.apps/shop/api';

/** The key of a StatefulSet `shop/db`. */
export const DB = 'StatefulSet.apps/shop/db';

/** A Deployment with this pod spec. */
export const web = (pod = {}) => aWorkload('Deployment', 'shop/web', pod);

/** A second Deployment with this pod spec. */
export const api = (pod = {}) => aWorkload('Deployment', 'shop/api', pod);
