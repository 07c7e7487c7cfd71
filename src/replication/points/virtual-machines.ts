/** A view of a recovery point in which each VM has the identity and run state of its instance in the source. */
import type { KubeObject } from '../../api/object.ts';
import { withInstanceState } from '../../domain/graph/kubevirt/instance-state.ts';
import { siblingKey, VM, VMI } from '../../domain/objects/kubevirt/kinds.ts';
import { RESERVED_LABELS } from '../../domain/objects/kubevirt/labels.ts';
import type { OpenPoint } from '../engine.ts';
import { withoutKeys } from '../objects/editing.ts';

export function withInstanceStates(point: OpenPoint): OpenPoint {
  const pinned = new Map(
    point.manifest.objects.flatMap(({ key, instance = {} }) => {
      const bare = key.startsWith(`${VMI}/`) ? point.object(key) : undefined;
      if (bare !== undefined) return [[key, withoutReservedLabels(bare)] as const];
      const vm = key.startsWith(`${VM}/`) ? point.object(key) : undefined;
      if (vm === undefined) return [];
      const isRestored = ({ name }: { readonly name: string }) =>
        point.object(siblingKey(vm, 'ControllerRevision.apps', name)) !== undefined;
      return [[key, withInstanceState(vm, instance, isRestored)] as const];
    }),
  );
  return pinned.size === 0 ? point : { ...point, object: (key) => pinned.get(key) ?? point.object(key) };
}

const withoutReservedLabels = (instance: KubeObject): KubeObject => ({
  ...instance,
  metadata: { ...instance.metadata, labels: withoutKeys(instance.metadata.labels, RESERVED_LABELS) ?? {} },
});
