/** Gets an execution a volume that has the data of a recovery point and is reserved for the application's PVC. */

import { millis } from '../../../../domain/base/time.ts';
import { namesOfContent } from '../../../../domain/data/mover/volume-evidence.ts';
import type { HandOverState } from '../../../volume-requests.ts';
import { advance, type Outcome, withStagingLock } from './advance.ts';
import { advanceOrFallBack, type FallbackContext } from './fallback.ts';
import { withChosenVolume } from './spare.ts';
import type { Staging } from './staging-request.ts';

/** The application is down, and each of the steps would otherwise cost a pass of its execution. */
const BRIEF_POLL = millis(50);
const BRIEF_POLLS = 8;

/** Does the next steps, and returns when it has to wait. @throws KubeError, StoreError */
export async function handOverStep(
  request: Omit<Staging, 'purpose'>,
  fallbacks: FallbackContext,
  signal: AbortSignal,
): Promise<HandOverState> {
  const staging = await withChosenVolume({ ...request, purpose: 'HandOver' }, false, signal);
  let fromAside: Outcome | undefined;
  for (let poll = 0; ; poll += 1) {
    if (poll === 0 || fromAside !== undefined) fromAside = await advanceSetAside(staging, signal);
    const state = fromAside ?? (await advanceOrFallBack(staging, fallbacks, signal));
    if (state.kind === 'absent' || state.kind === 'filled')
      throw new Error(`a hand-over ended as ${state.kind}`);
    if (state.kind !== 'waiting' || state.isBrief !== true || poll === BRIEF_POLLS) return state;
    await staging.mover.clock.sleep(BRIEF_POLL, signal);
  }
}

/** @returns undefined unless a usable volume was set aside with the wanted content */
async function advanceSetAside(usual: Staging, signal: AbortSignal): Promise<Outcome | undefined> {
  if (usual.place !== undefined) return undefined;
  for (const aside of namesOfContent(usual.restic)) {
    const staging = { ...usual, aside };
    const outcome = await withStagingLock(staging, signal, () => advance(staging, signal));
    if (outcome.kind !== 'absent') return outcome;
  }
  return undefined;
}
