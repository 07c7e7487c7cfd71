/** This file tells a region that does not answer, for which the caller waits, from one that refuses something. */
import { KubeError, type KubeErrorCode } from '../../../kube/errors.ts';

const UNREACHABLE: ReadonlySet<KubeErrorCode> = new Set([
  'Unreachable',
  'Unavailable',
  'Unauthorized',
  'UntrustedCertificate',
]);

/** Returns the answer, or what `whenUnreachable` makes of the reason why the cluster named `cluster` gives none. @throws what else `asked` throws */
export async function unlessUnreachable<T, A>(
  cluster: string,
  asked: () => Promise<T>,
  whenUnreachable: (why: string) => A,
): Promise<T | A> {
  try {
    return await asked();
  } catch (error) {
    if (error instanceof KubeError && error.cluster === cluster && UNREACHABLE.has(error.code))
      return whenUnreachable(error.message);
    throw error;
  }
}
