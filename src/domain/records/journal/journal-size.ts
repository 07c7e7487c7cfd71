/**
 * Keeps the status of an execution within etcd's default object limit of 1.5 MiB (`--max-request-bytes`). A plan
 * whose journal would exceed it must not start, and step messages must never make the journal of a running execution
 * unwritable. Pure.
 */

import { truncate } from '../../../api/truncate.ts';
import type { DRExecutionStatus, StepStatus } from '../../../api/v1alpha1/dr-execution.ts';
import { MAX_PVC_FINDINGS } from '../../../api/v1alpha1/dr-execution-report.ts';
import { MAX_VOLUME_STATUSES } from '../../../api/v1alpha1/dr-scenario-volumes.ts';

/** etcd allows 1,572,864 bytes. The rest is reserved for metadata and the API server's storage overhead. */
const MAX_STATUS_BYTES = 1_450_000;
/** The share for the steps at planning time. The frozen plan, the report and the conditions need the rest. */
const MAX_PLAN_BYTES = 1_200_000;
/** The number of characters budgeted for each step's message. Most messages are just `ready`. */
const MESSAGE_BUDGET = 100;

/** Whether the journal will still fit once every step has finished with a short message. */
export function fitsPlanned(steps: readonly StepStatus[]): boolean {
  const time = '2026-01-01T00:00:00.000Z';
  const ended = { attempts: 99, startedAt: time, appliedAt: time, finishedAt: time };
  const message = 'm'.repeat(MESSAGE_BUDGET);
  const grown = steps.map((step): StepStatus => ({ ...step, ...ended, message, phase: 'Succeeded' }));
  return bytesOf(grown) <= MAX_PLAN_BYTES;
}

/** The message length limits, tried in order until the status fits. */
const TRUNCATION_LIMITS = [512, MESSAGE_BUDGET, 20];

/** Truncates the messages, and then the list of PVC results, as far as is needed for the status to be writable. */
export function withinSize(desired: DRExecutionStatus): DRExecutionStatus {
  const status = withFewerFindings(desired, MAX_PVC_FINDINGS);
  if (isWritable(status)) return status;
  const shorter = TRUNCATION_LIMITS.map((limit) => ({
    ...withFewerFindings(status, MAX_PVC_FINDINGS, limit),
    steps: status.steps?.map((step) => truncateStep(step, limit)),
  }));
  return shorter.find(isWritable) ?? withFewerFindings(shorter.at(-1) ?? status, MAX_VOLUME_STATUSES);
}

function withFewerFindings(status: DRExecutionStatus, count: number, limit?: number): DRExecutionStatus {
  const pvcs = status.findings?.pvcs
    ?.slice(0, count)
    .map((pvc) => (pvc.message === undefined ? pvc : { ...pvc, message: truncate(pvc.message, limit) }));
  return pvcs === undefined ? status : { ...status, findings: { ...status.findings, pvcs } };
}

const isWritable = (status: DRExecutionStatus): boolean => bytesOf(status) <= MAX_STATUS_BYTES;

function truncateStep({ notes, ...step }: StepStatus, limit: number): StepStatus {
  const withMessage = step.message === undefined ? {} : { message: truncate(step.message, limit) };
  const withNotes =
    notes === undefined ? {} : { notes: notes.slice(0, 1).map((note) => truncate(note, limit)) };
  return { ...step, ...withMessage, ...withNotes };
}

const bytesOf = (value: object): number => Buffer.byteLength(JSON.stringify(value));
