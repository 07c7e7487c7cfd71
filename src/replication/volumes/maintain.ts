/** Runs each replication method's maintenance between captures. */
import { methodNameOf } from '../../domain/data/volumes/methods.ts';
import type { Maintained } from '../volume-requests.ts';
import type { MaintainContext } from './methods/method.ts';
import { byMethod } from './methods/methods.ts';

/** A method without PVCs is called too, since it may have some left to remove. @throws KubeError, StoreError */
export async function maintainVolumes(context: MaintainContext, signal: AbortSignal): Promise<Maintained> {
  const done: Maintained[] = [];
  for (const { method, items } of byMethod(context.manifest.volumes ?? [], methodNameOf))
    if (method.maintain !== undefined) done.push(await method.maintain(items, context, signal));
  return {
    restores: new Map(done.flatMap(({ restores }) => [...restores])),
    warnings: done.flatMap(({ warnings }) => warnings),
  };
}
