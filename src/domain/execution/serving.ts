/**
 * Determines whether the recovered application serves traffic, even if other steps failed. It does so once a DNS
 * record is switched or, in a scenario without DNS records, once all long-running units are ready. Pure.
 */
import type { DRExecutionStatus, StepStatus } from '../../api/v1alpha1/dr-execution.ts';
import { findCondition } from '../conditions.ts';
import { firstFew } from '../first-few.ts';
import { PREPARE, subjectOf } from './step-kinds.ts';

export interface Serving {
  /** When the last DNS or restore step finished, in RFC 3339. */
  readonly since: string;
  /** Empty when the scenario has none. */
  readonly hostnames: readonly string[];
}

/** @returns undefined while nothing is known to serve */
export function servingOf(steps: readonly StepStatus[]): Serving | undefined {
  // A record that is switched before the restore does not show that anything is serving.
  const dnsSteps = steps.filter(({ kind, needs }) => kind === 'DNS' && needs?.join() !== PREPARE);
  const units = steps.filter(({ kind, aside }) => kind === 'Restore' && aside !== true);
  const isReady = ({ phase }: StepStatus) => phase === 'Succeeded';
  const served = dnsSteps.length > 0 ? dnsSteps.filter(isReady) : units.every(isReady) ? units : [];
  const since = served
    .flatMap(({ finishedAt }) => finishedAt ?? [])
    .toSorted()
    .at(-1);
  return since === undefined
    ? undefined
    : { since, hostnames: dnsSteps.length > 0 ? served.map(subjectOf) : [] };
}

export function describeServing({ since, hostnames }: Serving, region: string): string {
  const what =
    hostnames.length === 0
      ? 'the application is served'
      : `${firstFew(hostnames, 5)} ${hostnames.length === 1 ? 'is' : 'are'} served`;
  return `${what} from ${region} since ${since}`;
}

/** Whether an ended execution restored everything that could serve traffic. */
export function isServing({ phase, conditions = [] }: DRExecutionStatus): boolean {
  const serving = findCondition(conditions, 'Serving');
  return phase === 'Succeeded' || serving?.status === 'True' || serving?.reason === 'NoWorkloads';
}
