/**
 * Builds the Jobs that verify, before anything is restored, that the cluster enforces a DR test's NetworkPolicy and
 * that DNS still works. They are Jobs because the Amazon VPC CNI applies no policy to a Pod without an owner. Pure.
 */
import type { Fields } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { HELPER_NAME } from '../../objects/own-names.ts';
import { resolveCommand } from './allowed-egress.ts';
import { AWAIT_ISOLATION_PROGRAM } from './embedded-programs.ts';
import { type ToolSettings, toolPodSpec } from './isolation-helper.ts';
import { ALLOWED_PORT, FORBIDDEN_PORT, HELPER_ADDRESS, type IsolationCheck } from './program-contract.ts';

/** How long each probe waits for DNS. The second runs only if the first reports DNS servers that the policy blocks. */
const DNS_SECONDS = { isolation: 3, dns: 30 } as const;
export type IsolationProbe = keyof typeof DNS_SECONDS;
export type Probe = IsolationProbe | 'hosts';

export const PROBE_LABEL = 'antipode.dev/drill-probe';

export const probeName = (probe: Probe): string => `antipode-probe-${probe}`;

/** @param address the helper's ClusterIP */
export function probeJob(
  namespace: string,
  probe: IsolationProbe,
  address: string,
  settings: ToolSettings,
): KubeObject {
  const dns = { name: `${HELPER_NAME}.${namespace}.svc`, seconds: DNS_SECONDS[probe] };
  const container = {
    name: 'probe',
    command: isolationCommand({ leakSeconds: 20, cutOffSeconds: 60, dns }),
    env: [{ name: HELPER_ADDRESS, value: address }],
  };
  return jobOf(namespace, probe, container, settings);
}

/** Resolves the hosts of `verification.allowEgress`, and reports their addresses in its termination message. */
export function hostsJob(namespace: string, hosts: readonly string[], settings: ToolSettings): KubeObject {
  const container = {
    name: 'probe',
    command: resolveCommand('termination-log', hosts),
    workingDir: '/dev',
    terminationMessagePath: '/dev/termination-log',
  };
  return jobOf(namespace, 'hosts', container, settings);
}

function jobOf(namespace: string, probe: Probe, container: Fields, settings: ToolSettings): KubeObject {
  return {
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: { namespace, name: probeName(probe) },
    spec: {
      backoffLimit: 0,
      template: {
        metadata: { labels: { [PROBE_LABEL]: probe } },
        spec: { ...toolPodSpec(settings, container), restartPolicy: 'Never' },
      },
    },
  };
}

// Builds the command with which a Pod of a DR test waits until its NetworkPolicy is enforced.

/** The ports default to the helper's. */
export type IsolationWait = Omit<IsolationCheck, 'ports'> & Partial<IsolationCheck>;

/** The container also needs the helper's address in the variable HELPER_ADDRESS. */
export const isolationCommand = (wait: IsolationWait): readonly string[] => [
  'node',
  '-e',
  AWAIT_ISOLATION_PROGRAM,
  JSON.stringify({ ports: { allowed: ALLOWED_PORT, forbidden: FORBIDDEN_PORT }, ...wait }),
];

/** Reads the DNS servers from the output of a Pod that exited with `noDns`. */
export const dnsServersIn = (output: string): readonly string[] =>
  (output.trim().split(/\s/).at(-1) ?? '')
    .split(',')
    .filter((address) => /^(\d{1,3}(\.\d{1,3}){3}|[0-9a-f]*:[0-9a-f:]+)$/i.test(address));
