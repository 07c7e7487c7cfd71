/**
 * Which namespace of the source one of a drill stands for. Apart from how these are named (names.ts), because long
 * names end with a hash, which pages of the console cannot make. Pure.
 */
import type { DRExecutionStatus } from '../../api/v1alpha1/dr-execution.ts';

export type Drill = NonNullable<NonNullable<DRExecutionStatus['plan']>['drill']>;

/** Before it is cut to the length that Kubernetes allows. */
export const wholeDrillNamespace = (id: string, namespace: string): string => `drill-${id}-${namespace}`;

/** Undefined for one that is not the drill's. */
export function outsideOf(
  { id, namespaces }: Pick<Drill, 'id' | 'namespaces'>,
  inside: string,
): string | undefined {
  const whole = (namespace: string): string => wholeDrillNamespace(id, namespace);
  const cut = inside.replace(/-[0-9a-f]{16}$/, '');
  return (
    namespaces.find((one) => whole(one) === inside) ??
    namespaces.find(
      (one) => cut !== inside && whole(one).length > inside.length && whole(one).startsWith(cut),
    )
  );
}
