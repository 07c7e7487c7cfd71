/**
 * Determines whether the recovered application receives traffic, even if other steps failed, and what shows that it
 * works. It does once a DNS record is switched or, without DNS records, once all long-running units are ready. Pure.
 */
import type { DRExecutionStatus, StepStatus } from '../../../api/v1alpha1/dr-execution.ts';
import { findCondition } from '../../base/conditions.ts';
import { firstFew } from '../../base/first-few.ts';
import { latestOf } from '../../base/time.ts';
import { PREPARE, subjectOf } from './step-kinds.ts';

/** Served: health checks passed. Ready: only readiness is known. Doubtful: a check left a warning, or has no result. */
export type Evidence = 'Served' | 'Ready' | 'Doubtful' | 'Refuted';

export const verifyStepOf = (steps: readonly StepStatus[]): StepStatus | undefined =>
  steps.find(({ kind }) => kind === 'Verify');

export const NEEDS_OPERATOR = 'NeedsOperator';

/** Whether a DR test has seen that the application does not work without the operators that it omitted. */
export const neededOperator = (steps: readonly StepStatus[]): boolean =>
  verifyStepOf(steps)?.token === NEEDS_OPERATOR;

export function evidenceOf(steps: readonly StepStatus[]): Evidence {
  const verify = verifyStepOf(steps);
  if (verify?.reason === 'TimedOut') return 'Refuted';
  if (verify !== undefined && (verify.phase !== 'Succeeded' || verify.token === 'Doubtful'))
    return 'Doubtful';
  const checks = steps.filter(({ kind }) => kind === 'Check');
  if (checks.some(({ phase }) => phase !== 'Succeeded')) return 'Ready';
  return checks.length > 0 || verify?.token === 'Served' ? 'Served' : 'Ready';
}

export interface Serving {
  readonly evidence: Evidence;
  /** When the last DNS or restore step finished, or the checks passed after it, in RFC 3339. */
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
  // Ready Pods may not accept writes yet.
  const checks = steps.filter((step) => served.length > 0 && step.kind === 'Verify' && isReady(step));
  const since = latestOf([...served, ...checks].map(({ finishedAt }) => finishedAt));
  return since === undefined
    ? undefined
    : { since, evidence: evidenceOf(steps), hostnames: dnsSteps.length > 0 ? served.map(subjectOf) : [] };
}

const CAVEATS = {
  Ready: 'no check covers the whole application',
  Doubtful: 'its health is not confirmed: see the step verify',
  Refuted: 'its health check failed: see the step verify',
} as const;

export function describeServing({ since, hostnames, evidence }: Serving, region: string): string {
  if (evidence !== 'Served') {
    const dns = hostnames.length === 0 ? '' : ` and DNS is switched for ${firstFew(hostnames, 5)}`;
    return `Pods are ready in ${region}${dns} since ${since} (${CAVEATS[evidence]})`;
  }
  const what =
    hostnames.length === 0
      ? 'the application is served'
      : `${firstFew(hostnames, 5)} ${hostnames.length === 1 ? 'is' : 'are'} served`;
  return `${what} from ${region} since ${since}`;
}

/** Whether an ended execution restored everything that could serve traffic. */
export function isServing({ phase, conditions = [], steps = [] }: DRExecutionStatus): boolean {
  // The region has the traffic and may have taken writes, so it is the active one even with a broken database.
  if (servingOf(steps)?.evidence === 'Refuted') return true;
  const serving = findCondition(conditions, 'Serving');
  return phase === 'Succeeded' || serving?.status === 'True' || serving?.reason === 'NoWorkloads';
}
