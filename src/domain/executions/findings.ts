/**
 * The results that steps collect for later steps and the report (`status.findings`). They are written together with the step's own
 * result, because they cannot be observed again after a restart: a DR test deletes its PVCs before it reports. Pure.
 */
import { type Findings, MAX_FINDING_NOTES, type PvcFinding } from '../../api/v1alpha1/dr-execution-report.ts';
import type { PvcDataState } from '../data/volumes/pvc-data-state.ts';

/** Notes accumulate. Any other result replaces the earlier one. The outcome does not depend on the order of the PVCs. */
export function mergeFindings(all: readonly (Findings | undefined)[]): Findings | undefined {
  const present = all.filter((findings) => findings !== undefined);
  if (present.length === 0) return undefined;
  const latest = new Map(present.flatMap(({ pvcs = [] }) => pvcs).map((pvc) => [pvc.claim, pvc]));
  return {
    ...present.reduce((merged, findings) => Object.assign(merged, findings), {}),
    pvcs: [...latest.values()].toSorted((a, b) => rank(a) - rank(b) || (a.claim < b.claim ? -1 : 1)),
    notes: [...new Set(present.flatMap(({ notes = [] }) => notes))].slice(0, MAX_FINDING_NOTES),
  };
}

/** A list that is too long loses its end. Those PVCs are reported as unverified, which must not hide older data. */
const rank = ({ kind, asOf }: PvcFinding): number => (asOf === undefined ? 1 + Number(kind === 'proven') : 0);

export const pvcFindings = (states: ReadonlyMap<string, PvcDataState>): Findings => ({
  pvcs: [...states].map(([claim, state]) => ({ claim, ...state })),
});

export const pvcDataStates = ({ pvcs = [] }: Findings = {}): ReadonlyMap<string, PvcDataState> =>
  new Map(pvcs.map((pvc) => [pvc.claim, dataStateOf(pvc)]));

function dataStateOf({ kind, message = '', asOf, isShared = false }: PvcFinding): PvcDataState {
  if (kind === 'proven') return { kind, ...(asOf !== undefined && { asOf }) };
  return kind === 'kept' ? { kind, message, isShared } : { kind, message };
}
