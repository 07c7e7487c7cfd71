/** Says what a switchover or failback would do now, and lets the user decide. */
import type { Surveyed } from '../domain/overview/facts.ts';
import { type MovePreview, type PlannedKind, previewMove } from '../domain/overview/move-preview.ts';
import { announcement, askFor, type Consent } from './confirm.ts';
import { type Outcome, problem } from './outcome.ts';
import { type StartOptions, teller } from './start-execution.ts';
import type { Surroundings } from './surroundings.ts';

export const VERBS: Readonly<Record<PlannedKind, string>> = {
  Switchover: 'switch over',
  Failback: 'fail back',
};

/** @returns why there is to be none; undefined when it may begin */
export async function confirmMove(
  kind: PlannedKind,
  facts: Surveyed,
  options: StartOptions & Consent,
  around: Surroundings,
): Promise<Outcome | undefined> {
  const { name } = facts.scenario;
  const preview = previewMove(facts);
  const against = wrongWay(kind, options.from, preview) ?? preview.against;
  if (against !== undefined) return problem(`${name} cannot ${VERBS[kind]}: ${against}`);
  const lines = ['the application is DOWN during the move', ...preview.course];
  teller(
    options.output,
    around,
  )(announcement(`${kind} of ${name} from ${preview.from} to ${preview.to}`, lines));
  return askFor(name, VERBS[kind], options, around);
}

/** A command that is given twice must not move it back. */
function wrongWay(
  asked: PlannedKind,
  said: string | undefined,
  { kind, from, to }: MovePreview,
): string | undefined {
  if (said !== undefined) return said === from ? undefined : `it runs in ${from}, not in ${said}`;
  if (asked === kind) return undefined;
  return asked === 'Failback'
    ? `it runs in ${from}, which is its home`
    : `it runs in ${from} already; a failback brings it to ${to}, and so does --from ${from}`;
}
