/** Identifies a staging volume, the copy that it must get, and what that is for. */

import type { Millis } from '../../../../domain/base/time.ts';
import type { StagingGoal } from '../../../../domain/data/mover/staging-action.ts';
import type { Reread } from '../../../../domain/data/mover/volume-evidence.ts';
import type { KeyedRead } from '../../../../system/kube/shared-read.ts';
import type { FillRequest } from '../../../engine.ts';
import type { PointOwner } from '../../kinds.ts';
import type { MoverDeps } from '../access.ts';

export interface Staging
  extends FillRequest,
    Partial<Pick<StagingGoal, 'lastGood' | 'isOnlyCopy' | 'copiedAt' | 'rolledBackAt'>> {
  readonly mover: MoverDeps;
  readonly creator: PointOwner;
  /** A refresh runs in the background and within the region's limits. For the others, a DRExecution is waiting. */
  readonly purpose: StagingGoal['purpose'];
  /** Set if `restic` is an earlier copy, of the time `asOf`, because the point's own `snapshot` is damaged. */
  readonly insteadOf?: { readonly snapshot: string; readonly asOf: string };
  readonly reread?: Reread | undefined;
  /** It is the second of the PVC's two volumes; see staging.ts. */
  readonly isSpare?: boolean;
  /** It is the volume that was set aside with this content. */
  readonly aside?: string | undefined;
  /** For a refresh: the next one follows within this time. */
  readonly rpo?: Millis | undefined;
  /** For a refresh: its recent answers to why a volume is in the wrong place. */
  readonly placements?: KeyedRead<string, string | undefined>;
  readonly isPlannedMove?: boolean | undefined;
  readonly execution?: string | undefined;
}
