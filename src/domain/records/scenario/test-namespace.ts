/**
 * Maps a DR test namespace back to its source namespace. This is separate from names.ts because long names end with
 * a hash, which the console cannot compute in the browser. Pure.
 */
import type { DRExecutionStatus } from '../../../api/v1alpha1/dr-execution.ts';

export type DrTest = NonNullable<NonNullable<DRExecutionStatus['plan']>['drill']>;

/** Returns the name before it is truncated to the Kubernetes length limit. */
export const fullDrTestNamespace = (id: string, namespace: string): string => `drill-${id}-${namespace}`;

/** Returns undefined for a namespace that does not belong to the DR test. */
export function sourceNamespaceOf(
  { id, namespaces }: Pick<DrTest, 'id' | 'namespaces'>,
  testNamespace: string,
): string | undefined {
  const whole = (namespace: string): string => fullDrTestNamespace(id, namespace);
  const withoutHash = testNamespace.replace(/-[0-9a-f]{16}$/, '');
  return (
    namespaces.find((candidate) => whole(candidate) === testNamespace) ??
    namespaces.find(
      (candidate) =>
        withoutHash !== testNamespace &&
        whole(candidate).length > testNamespace.length &&
        whole(candidate).startsWith(withoutHash),
    )
  );
}

/** The entry of `verification.allowEgress` that stands for the API server. */
export const API_SERVICE = 'default/kubernetes';
