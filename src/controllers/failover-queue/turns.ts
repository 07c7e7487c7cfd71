/**
 * Gives automatic failovers their turns, within the limits of the installation. Nothing here asks a cluster or
 * awaits anything: a turn is decided and noted in one go, so two reconciles never get the same place.
 */
import type { AdmissionFacts } from '../../domain/execution/admit.ts';
import {
  type Candidate,
  type FailoverLimits,
  holdOf,
  type Line,
  lineOf,
} from '../../domain/failover-queue/line.ts';
import { sightOf, type Verdicts, verdictsOf } from '../../domain/failover-queue/sight.ts';
import { type Clock, type Millis, millis, seconds } from '../../domain/time.ts';
import { after, done, type Key, keyText, type Next, type Reconcile } from '../../kube/reconciler.ts';
import type { WorkQueue } from '../../kube/work-queue.ts';
import type { Waiting } from '../dr-execution/decide.ts';
import type { Watched } from '../notifications/audience.ts';
import { emptyMemory, type Memory, recall, remember } from './memory.ts';

export interface TurnDeps {
  readonly limits: FailoverLimits;
  readonly watched: Watched;
  readonly clock: Pick<Clock, 'now' | 'tick'>;
  /** Told of those whose turn has come. */
  readonly executions: Pick<WorkQueue, 'add'>;
  /** That of `reconcile`. */
  readonly turns: Pick<WorkQueue, 'add'>;
}

type Asking = Pick<AdmissionFacts, 'automatic' | 'spec' | 'scenario' | 'source' | 'recovery'>;

/** For an execution that every other rule has admitted. @returns what it waits for; undefined when it may go on */
type Ask = (execution: Key, facts: Asking) => Waiting | undefined;

export interface FailoverTurns {
  /** Before its point is read, so that the important ones have the store and the operator to themselves. */
  readonly toPrepare: Ask;
  /** Right before its start is published: it has a place then. */
  readonly toBegin: Ask;
  /** There is one key: it looks at the line for as long as somebody is in it. */
  readonly reconcile: Reconcile;
}

const LOOK_EVERY = millis(250);

export function failoverTurns(deps: TurnDeps): FailoverTurns {
  const memory = emptyMemory();
  return {
    toPrepare(execution, facts) {
      const { approval, control } = facts.spec;
      // A person is asked at once, and for what is known to be ready.
      const isUnapproved = approval === 'Required' && control?.approved !== true;
      if (!facts.automatic || isUnapproved || memory.preparing.has(keyText(execution))) return undefined;
      const waiting = ask(execution, facts, memory, deps);
      if (waiting === undefined) memory.preparing.add(keyText(execution));
      return waiting;
    },
    toBegin(execution, facts) {
      if (!facts.automatic) return undefined;
      const waiting = ask(execution, facts, memory, deps);
      const start = { startedAt: deps.clock.now(), progress: 0, changed: deps.clock.tick() };
      if (waiting === undefined) memory.started.set(keyText(execution), start);
      return waiting;
    },
    reconcile: () => Promise.resolve(callNext(memory, deps)),
  };
}

function callNext(memory: Memory, deps: TurnDeps): Next {
  const { called, waiting } = look(memory, deps);
  for (const key of called.filter((one) => !memory.called.has(one))) {
    memory.called.set(key, deps.clock.tick());
    deps.executions.add(key);
  }
  return called.length + waiting.length === 0 ? done : after(LOOK_EVERY);
}

function ask(execution: Key, facts: Asking, memory: Memory, deps: TurnDeps): Waiting | undefined {
  const key = keyText(execution);
  const spec = facts.scenario?.acceptedSpec;
  // Who asks has not begun: the write of its start may have failed.
  memory.started.delete(key);
  memory.called.delete(key);
  const asker: Asker = {
    key,
    priority: spec?.priority ?? 0,
    verdicts: new Map(
      spec && [
        [spec.source.region, facts.source],
        [spec.recovery.region, facts.recovery],
      ],
    ),
  };
  const hold = holdOf(asker, look(memory, deps, asker), deps.limits);
  if (hold === undefined) return undefined;
  deps.turns.add('all');
  const byHand = `kubectl dr failover ${facts.spec.scenario} -n ${execution.namespace}`;
  const message = `${hold.message}; a failover by hand begins at once: ${byHand}`;
  return { kind: 'waiting', reason: hold.rule, message, again: nextLook(hold.place) };
}

/** It is woken for its turn. Were all to say their place equally often, a line twice as long would cost four times as much. */
const nextLook = (place: number): Millis => seconds(Math.min(4 + place, 60));

/** What it has just read may be newer than the watches. */
interface Asker extends Candidate {
  readonly verdicts: Verdicts;
}

function look(memory: Memory, { watched, limits, clock }: TurnDeps, asker?: Asker): Line {
  const verdicts = new Map([...verdictsOf(watched.regions()), ...(asker?.verdicts ?? [])]);
  const sight = sightOf(watched.scenarios(), watched.executions(), verdicts);
  const [now, tick] = [clock.now(), clock.tick()];
  remember(memory, sight, now, tick);
  const { begun, candidates } = recall(memory, sight, tick);
  const others = candidates.filter(({ key }) => key !== asker?.key);
  const own = asker === undefined ? [] : [{ ...asker, calledFor: millis(0) }];
  return lineOf({ limits, begun, candidates: [...others, ...own], now });
}
