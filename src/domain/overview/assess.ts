/**
 * How a scenario is, for people: one state, why, and what to do about it. The
 * first rule that applies is the answer, so they stand in the order in which
 * somebody would want to hear of them. Pure.
 */
import { elapsed, formatDuration, fromRfc3339, millis, minutes } from '../time.ts';
import { type Assessment, conditionOf, hasReason, type Rule } from './assessment.ts';
import { down, failingOver, underWay } from './down.ts';
import { directionOf, isLost, type Surveyed } from './facts.ts';
import { moved, movedInPart, moving, placeInDoubt, stayed } from './moves.ts';

const PROOF_AGE = minutes(30 * 24 * 60);

const awaitsAnswer: Rule = (facts) => {
  const asked = [conditionOf(facts, 'SourceIntact'), conditionOf(facts, 'Replicated')].find((condition) =>
    hasReason(condition, 'MuchVanished', 'RecoveryPointsMissing', 'NamesElsewhere'),
  );
  return asked && { urgency: 'Act', state: 'Waits for your answer', why: asked.message, next: 'answer it' };
};

const notAccepted: Rule = (facts) => {
  const accepted = conditionOf(facts, 'Accepted');
  return accepted?.status === 'False'
    ? { urgency: 'Broken', state: 'Spec refused', why: accepted.message, next: 'correct its spec' }
    : undefined;
};

/** Of one that has been copied the loss of its region is told first. */
const suspended: Rule = ({ active, scenario: { spec, status } }) =>
  spec.suspend && !(isLost(active) && status.recoveryPoint !== undefined)
    ? {
        urgency: 'Look',
        state: 'Suspended',
        why: 'nothing is copied, because spec.suspend is true',
        next: 'set spec.suspend to false to protect it',
      }
    : undefined;

const recoveryLost: Rule = ({ recovery, scenario }) =>
  isLost(recovery)
    ? {
        urgency: 'Look',
        state: 'Runs, not protected',
        why: `its recovery region ${directionOf(scenario).to} is lost; copies go on when it is back`,
        next: 'choose another recovery region if that takes long',
      }
    : undefined;

const noPointYet: Rule = (facts) => {
  const { recoveryPoint, replication } = facts.scenario.status;
  if (recoveryPoint !== undefined) return undefined;
  const replicated = conditionOf(facts, 'Replicated');
  // The condition says what holds the next capture meanwhile, so it alone would hide that the last ones failed.
  const hasFailed = replicated?.status === 'False' || (replication?.consecutiveFailures ?? 0) > 0;
  return hasFailed
    ? {
        urgency: 'Broken',
        state: 'No recovery point',
        why: replicated?.message ?? 'no capture has succeeded',
        next: 'remove the cause',
      }
    : { urgency: 'Busy', state: 'Being set up', why: 'the first recovery point is being made' };
};

const notRecent: Rule = (facts) => {
  const held = conditionOf(facts, 'Protected');
  if (held?.status !== 'False') return undefined;
  const replicated = conditionOf(facts, 'Replicated');
  const why = replicated === undefined || replicated.status === 'True' ? held.message : replicated.message;
  return { urgency: 'Broken', state: 'RPO not held', why, next: 'remove what keeps it from being copied' };
};

const notFeasible: Rule = (facts) => {
  const feasible = conditionOf(facts, 'Feasible');
  if (feasible?.status !== 'False') return undefined;
  const remedy = facts.scenario.status.feasibility?.findings[0]?.remedy ?? 'see status.feasibility';
  return { urgency: 'Broken', state: 'Would not recover as agreed', why: feasible.message, next: remedy };
};

const namesStuck: Rule = (facts) => {
  const ready = conditionOf(facts, 'DNSReady');
  return ready?.status === 'False'
    ? { urgency: 'Broken', state: 'Names would not move', why: ready.message, next: 'put the record right' }
    : undefined;
};

const proofFailed: Rule = (facts) => {
  const proven = conditionOf(facts, 'Proven');
  return hasReason(proven, 'ProofFailed')
    ? {
        urgency: 'Broken',
        state: 'Last test failed',
        why: proven?.message ?? '',
        next: 'remove the cause, and test it again',
        remedy: 'Test',
      }
    : undefined;
};

const runs: Rule = ({ running }) =>
  running && underWay(running, running.spec.kind === 'Test' ? 'Being tested' : 'Being restored');

const dataLeftOut: Rule = (facts) => {
  const volumes = conditionOf(facts, 'VolumeDataProtected');
  // These messages end with their fix.
  const why = volumes?.message ?? '';
  if (hasReason(volumes, 'RestoreFailed')) return { urgency: 'Broken', state: 'Data restore failed', why };
  if (hasReason(volumes, 'RestoreNotVerified', 'LiveCopyNotAllowed'))
    return { urgency: 'Look', state: 'Data not verified', why };
  return volumes?.status === 'False'
    ? {
        urgency: 'Look',
        state: 'Data left out',
        why: volumes.message,
        next: 'give these claims a way to be copied, or exclude them',
      }
    : undefined;
};

const notProven: Rule = (facts) => {
  const { proven } = facts.scenario.status;
  const next = { next: 'test it', remedy: 'Test' } as const;
  const at = fromRfc3339(proven?.at ?? '');
  if (at === undefined)
    return { urgency: 'Look', state: 'Never tested', why: 'no test has brought it up yet', ...next };
  const age = elapsed(at, facts.now);
  if (age <= PROOF_AGE && !hasReason(conditionOf(facts, 'Proven'), 'ProofTooOld')) return undefined;
  return { urgency: 'Look', state: 'Test overdue', why: `last proven ${daysOf(age)} ago`, ...next };
};

const daysOf = (age: number): string =>
  age < 86_400_000 ? formatDuration(millis(age)) : `${Math.floor(age / 86_400_000)}d`;

const RULES: readonly Rule[] = [
  failingOver,
  moving,
  placeInDoubt,
  suspended,
  down,
  movedInPart,
  moved,
  awaitsAnswer,
  notAccepted,
  recoveryLost,
  noPointYet,
  notRecent,
  notFeasible,
  namesStuck,
  // Before the last test: a new one is what that asked for.
  runs,
  proofFailed,
  dataLeftOut,
  notProven,
  stayed,
];

export function assess(facts: Surveyed): Assessment {
  for (const rule of RULES) {
    const found = rule(facts);
    if (found !== undefined) return found;
  }
  return { urgency: 'Fine', state: 'Protected' };
}
