/** Builds the command with which a Pod of a DR test waits until its NetworkPolicy is enforced. Pure. */

import { AWAIT_ISOLATION_PROGRAM } from './embedded-programs.ts';
import { ALLOWED_PORT, FORBIDDEN_PORT, type IsolationCheck } from './program-contract.ts';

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
