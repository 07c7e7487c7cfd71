/**
 * Derives the expected edges that the fixtures do not list: every object needs its Namespace, and a dependant of a
 * Service may also wait for the workloads behind it. This deliberately shares no code with src/domain/graph, which
 * is being measured.
 */
import { at, fieldsAt, textAt } from '../../src/api/fields.ts';
import { type KubeObject, objectKey } from '../../src/api/object.ts';
import type { Fixture } from './fixture.ts';

/** Joins `from` and `to` into a key for comparing edges. */
export const edgeKey = ({ from, to }: { readonly from: string; readonly to: string }): string =>
  `${from} -> ${to}`;

/** Returns an edge from every namespaced object to its Namespace, if that is among the objects. */
export function namespaceEdges({ objects }: Fixture): ReadonlySet<string> {
  const namespaces = new Set(
    objects.filter(({ kind }) => kind === 'Namespace').map(({ metadata }) => metadata.name),
  );
  return new Set(
    objects.flatMap((object) => {
      const { namespace } = object.metadata;
      if (namespace === undefined || !namespaces.has(namespace)) return [];
      return [edgeKey({ from: objectKey(object), to: `Namespace/${namespace}` })];
    }),
  );
}

/** For every expected edge to a Service, the edges to the workloads whose pods it selects. */
export function backendEdges({ objects, certain, likely, accepted }: Fixture): ReadonlySet<string> {
  const byKey = new Map(objects.map((object) => [objectKey(object), object]));
  return new Set(
    [...certain, ...likely, ...accepted].flatMap(({ from, to }) => {
      const service = byKey.get(to);
      if (service?.kind !== 'Service') return [];
      return objects
        .filter((workload) => isSelected(workload, service))
        .map((workload) => edgeKey({ from, to: objectKey(workload) }));
    }),
  );
}

const TEMPLATES: Readonly<Record<string, readonly string[]>> = {
  Pod: [],
  CronJob: ['spec', 'jobTemplate', 'spec', 'template'],
};

function isSelected(workload: KubeObject, service: KubeObject): boolean {
  if (workload.metadata.namespace !== service.metadata.namespace) return false;
  const template = at(workload, ...(TEMPLATES[workload.kind] ?? ['spec', 'template']));
  const selector = Object.entries(fieldsAt(service, 'spec', 'selector') ?? {});
  return (
    selector.length > 0 &&
    selector.every(([label, value]) => textAt(template, 'metadata', 'labels', label) === value)
  );
}
