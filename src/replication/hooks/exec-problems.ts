/** Describes why a command in a Pod failed. */
import { formatDuration, type Millis } from '../../domain/base/time.ts';
import type { ExecResult } from '../../system/kube/cluster.ts';
import type { KubeError } from '../../system/kube/errors.ts';
import type { HookExecTarget } from './pods.ts';

export type ExecTarget = Pick<HookExecTarget, 'namespace' | 'name' | 'container'>;

/** Returns undefined if the command succeeded. */
export function problemOf(
  { name, container }: ExecTarget,
  result: ExecResult,
  timeout: Millis,
): string | undefined {
  const output = result.output === '' ? '' : `: ${result.output}`;
  const where = `in Pod ${name}, container ${container}`;
  if (result.kind === 'not-started') return `could not be started ${where}: ${result.message}`;
  if (result.kind === 'exited')
    return result.code === 0 ? undefined : `ended with exit code ${result.code} ${where}${output}`;
  return `did not end within ${formatDuration(timeout)} ${where}, and may still be running there${output}`;
}

/** From 1.35 on, API servers give no further detail to a user who may `get` but not `create` pods/exec. */
const FORBIDDEN_WITHOUT_DETAIL = /is forbidden:\s*$/;

/** Returns the API server's error, with the fix if a permission is missing. */
export function describeExecError({ message, denial, cluster }: KubeError): string {
  const isRbac = denial === 'rbac' || FORBIDDEN_WITHOUT_DETAIL.test(message);
  // Without hooks.enabled, an admission policy of the chart limits the permission to DR tests.
  if (!isRbac && denial !== 'admission') return `exec is not possible: ${message}`;
  return (
    `exec is not allowed: ${message.replace(/:\s*$/, '')}. Set hooks.enabled=true in the chart's release in ${cluster}, ` +
    (isRbac
      ? 'or allow get and create of pods/exec there'
      : 'or exempt Antipode from that policy if it is your own')
  );
}
