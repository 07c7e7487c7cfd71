/** The background job that keeps the gates of each scenario: when it looks, and how often. What a look does is in keep-gates.ts. */
import { isDeepStrictEqual } from 'node:util';
import { between, type Millis, millis, minutes, seconds, type Tick } from '../../../domain/time.ts';
import { gateRights } from '../../../fencing/rbac.ts';
import { after, type Key, keyText } from '../../../kube/reconciler.ts';
import { type BackgroundJobs, createBackgroundJobs, type JobQueues } from '../../background-jobs.ts';
import { keepGates } from './keep-gates.ts';
import type { KeeperDeps } from './look-at-gates.ts';
import type { Lookout } from './lookout.ts';
import type { GateRequest, KeptGates } from './request.ts';
import { removeExpiredLeftovers } from './settle.ts';

export interface GateKeeper extends BackgroundJobs<GateRequest, KeptGates> {
  /** Whether the last look was for this very request, with the kubeconfigs that there are now. */
  hasLooked(request: GateRequest): boolean;
}

interface Given extends Omit<KeeperDeps, 'rights'>, JobQueues {
  readonly lookout: Omit<Lookout, 'reconcile'>;
}

interface LastLook {
  readonly request: GateRequest;
  readonly access: string;
  readonly at: Tick;
  readonly sweptAt: Tick | undefined;
}

/** While a region is being closed or opened. */
const EAGER = seconds(1);
/** Of what is done once it is closed, which reads the whole application. */
const RETRY = seconds(5);
const IDLE = seconds(20);
const SWEEP = minutes(60);
const UNDER_WAY: readonly (string | undefined)[] = ['RegionClosing', 'GateClosed'];

const awaitedAfter = (kept: KeptGates | undefined): string | undefined =>
  kept?.fence?.reason === 'RegionSilent' ? kept.placement?.left?.region : undefined;

function pauseAfter(kept: KeptGates | undefined): Millis {
  if (!UNDER_WAY.includes(kept?.fence?.reason)) return IDLE;
  return kept?.hasFailed === true && kept.placement?.closedAt !== undefined ? RETRY : EAGER;
}

export function createGateKeeper(given: Given): GateKeeper {
  const { clock, clusters, lookout } = given;
  const deps = { ...given, rights: gateRights(clock) };
  const looks = new Map<string, LastLook>();
  const accessOf = ({ regions }: GateRequest) =>
    regions.map(({ region }) => clusters.region(region).kind).join();
  const hasLooked = (request: GateRequest): boolean => {
    const last = looks.get(keyText(request.scenario));
    return last?.access === accessOf(request) && isDeepStrictEqual(last.request, request);
  };
  const jobs = createBackgroundJobs<GateRequest, KeptGates>({
    queue: given.queue,
    callers: given.callers,
    work: async (request, before, signal) => {
      const name = keyText(request.scenario);
      const [last, at, access] = [looks.get(name), clock.tick(), accessOf(request)];
      const isRecent = last !== undefined && between(last.at, at) < pauseAfter(before);
      const isBack = awaitedAfter(before) !== undefined && !lookout.isWaiting(name);
      if (isRecent && !isBack && hasLooked(request)) return before;
      const kept = await keepGates(request, before, deps, signal);
      const sweeps =
        kept.placement?.settled === true &&
        (last?.sweptAt === undefined || between(last.sweptAt, at) > SWEEP);
      if (sweeps) await removeExpiredLeftovers(request, deps, signal);
      signal.throwIfAborted();
      looks.set(name, { request, access, at, sweptAt: sweeps ? at : last?.sweptAt });
      lookout.waitFor(name, awaitedAfter(kept));
      return isDeepStrictEqual(kept, before) ? before : kept;
    },
    next: (kept) => after(millis(pauseAfter(kept) / 2)),
  });
  const cancel = (key: Key): void => {
    looks.delete(keyText(key));
    lookout.waitFor(keyText(key), undefined);
    jobs.cancel(key);
  };
  const start: GateKeeper['start'] = (key, request) => {
    // What is known of an earlier scenario of this name says nothing.
    const known = looks.get(keyText(key))?.request.scenario.uid;
    if (request !== undefined && known !== undefined && known !== request.scenario.uid) cancel(key);
    return jobs.start(key, request);
  };
  return { ...jobs, start, cancel, hasLooked };
}
