/** Maps each kind of step to its implementation. Their ordering is defined in domain/records/journal/step-kinds.ts. */

import type { StepKind } from '../../../domain/records/journal/step-kinds.ts';
import { runningKind } from '../kinds/kinds.ts';
import { capture } from './capture.ts';
import { check } from './check.ts';
import { cleanup } from './cleanup.ts';
import { clear } from './clear.ts';
import { close } from './close.ts';
import { resume, suspend } from './deployers.ts';
import { dns } from './dns.ts';
import { open, reopen, withdraw } from './fencing.ts';
import { inRegion } from './in-region.ts';
import { fill, putBack, start, stop, swap } from './pvc-restore.ts';
import { recapture } from './recapture.ts';
import { clone, demote, prepareDemotion, promote, revert, startPromotion } from './replicators.ts';
import { report } from './report.ts';
import { restore } from './restore.ts';
import { selfFence } from './self-fence.ts';
import type { StepActions } from './step.ts';
import { verify } from './verify.ts';

export const STEPS: Readonly<Record<StepKind, StepActions>> = {
  Prepare: {
    act: (context, signal) =>
      inRegion(context, signal, (restoring) => runningKind(context.world).prepare(restoring, signal)),
  },
  Suspend: suspend,
  Resume: resume,
  Close: close,
  Capture: { ...capture, replacesJournal: true },
  Clear: clear,
  SelfFence: selfFence,
  Open: open,
  Withdraw: withdraw,
  Reopen: reopen,
  PrepareDemotion: prepareDemotion,
  Demote: demote,
  StartPromotion: startPromotion,
  Promote: promote,
  Revert: revert,
  Clone: clone,
  Scenario: {
    act: () => Promise.reject(new Error('only a group has Scenario steps')),
  },
  Fill: fill,
  PutBack: putBack,
  Stop: stop,
  Swap: swap,
  Start: start,
  Restore: restore,
  Verify: verify,
  VerifyData: verify,
  Recapture: recapture,
  DNS: dns,
  Check: check,
  Cleanup: cleanup,
  Report: report,
};
