/**
 * A recovery point whose workloads start what ran in the source: an OpenPoint like
 * any other, with their Pod templates put in where a copy would start others, or,
 * being paused, none. The stored point is not touched.
 */
import { fieldsAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import type { Ran } from '../../domain/readiness-baseline/ran.ts';
import type { OpenPoint } from '../engine.ts';

export function asItRan(point: OpenPoint): OpenPoint {
  const started = new Map(
    point.manifest.objects.flatMap(({ key, ran }) => {
      const object = ran === undefined ? undefined : point.object(key);
      return ran === undefined || object === undefined ? [] : [[key, running(object, ran)] as const];
    }),
  );
  return started.size === 0 ? point : { ...point, object: (key) => started.get(key) ?? point.object(key) };
}

function running(object: KubeObject, { template, replicas }: Ran): KubeObject {
  const { paused: _, ...spec } = fieldsAt(object, 'spec') ?? {};
  const started = { ...spec, template, ...(replicas === undefined ? {} : { replicas }) };
  return { ...object, spec: started };
}
