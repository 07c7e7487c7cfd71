/**
 * A view of a recovery point in which workloads use the Pod template that was actually running in the source. It
 * applies where the captured spec would start a different template or, if paused, none. The stored point is unchanged.
 */

import { fieldsAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import type { RunningTemplate } from '../../domain/data/readiness-baseline/running-template.ts';
import type { OpenPoint } from '../engine.ts';
import { withInstanceStates } from './virtual-machines.ts';

/** Also gives VMs the identity of the instance that was running. */
export function withRunningTemplates(stored: OpenPoint): OpenPoint {
  const point = withInstanceStates(stored);
  const started = new Map(
    point.manifest.objects.flatMap(({ key, ran, restart }) => {
      const object = (ran ?? restart) && point.object(key);
      if (object === undefined) return [];
      const resumed = { ...object, spec: { ...fieldsAt(object, 'spec'), ...restart } };
      return [[key, ran === undefined ? resumed : running(resumed, ran)] as const];
    }),
  );
  return started.size === 0 ? point : { ...point, object: (key) => started.get(key) ?? point.object(key) };
}

function running(object: KubeObject, { template, replicas }: RunningTemplate): KubeObject {
  const { paused: _, ...spec } = fieldsAt(object, 'spec') ?? {};
  const started = { ...spec, template, ...(replicas === undefined ? {} : { replicas }) };
  return { ...object, spec: started };
}
