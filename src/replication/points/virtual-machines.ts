/** A view of a recovery point in which each VM has the identity and run state of its instance in the source. */
import { withInstanceState } from '../../domain/kubevirt/instance-state.ts';
import { siblingKey, VM } from '../../domain/kubevirt/kinds.ts';
import type { OpenPoint } from '../engine.ts';

export function withInstanceStates(point: OpenPoint): OpenPoint {
  const pinned = new Map(
    point.manifest.objects.flatMap(({ key, instance = {} }) => {
      const vm = key.startsWith(`${VM}/`) ? point.object(key) : undefined;
      if (vm === undefined) return [];
      const isRestored = ({ name }: { readonly name: string }) =>
        point.object(siblingKey(vm, 'ControllerRevision.apps', name)) !== undefined;
      return [[key, withInstanceState(vm, instance, isRestored)] as const];
    }),
  );
  return pinned.size === 0 ? point : { ...point, object: (key) => pinned.get(key) ?? point.object(key) };
}
