/** The result type of `antipode doctor` checks. */
import { KubeError } from '../../system/kube/errors.ts';

export interface Finding {
  /** `Look` is a warning, `Wrong` an error, and `Unknown` means that the check could not run. */
  readonly state: 'Good' | 'Look' | 'Wrong' | 'Unknown';
  /** The checked component. */
  readonly about: string;
  readonly message: string;
  readonly remedy?: string;
  /** `namespace/name`, if it is about a scenario. */
  readonly scenario?: string;
  /** Of a scenario's problem. Findings that agree in both are shown once. */
  readonly reason?: string;
  readonly cause?: string | undefined;
  /** The failed or unreachable region that explains it. */
  readonly outage?: string | undefined;
}

export const good = (about: string, message: string): Finding => ({ state: 'Good', about, message });

/** A missing permission is `Unknown`, because teams lack some by design. Any other KubeError fails the check. */
export async function runCheck(
  about: string,
  check: () => Promise<readonly Finding[]>,
): Promise<readonly Finding[]> {
  try {
    return await check();
  } catch (error) {
    if (!(error instanceof KubeError)) throw error;
    return [failedCheck(about, error)];
  }
}

export const failedCheck = (about: string, { code, message }: KubeError): Finding =>
  code === 'Forbidden'
    ? { state: 'Unknown', about, message, remedy: 'ask a cluster administrator for this RBAC permission' }
    : { state: 'Wrong', about, message: `the check could not run: ${message}`, remedy: 'try again' };

/** Redacts credentials in URLs and JWTs, because findings get pasted into tickets. */
export const withoutCredentials = (text: string): string =>
  text
    .replaceAll(/:\/\/[^\s/@]+@/g, '://')
    .replaceAll(/(:\/\/[^\s?]+)\?\S+/g, '$1?…')
    .replaceAll(/\beyJ[\w-]+\.[\w.-]+/g, '…');
