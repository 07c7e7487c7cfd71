/**
 * Finds the objects that would not be restored as they are: from the results of the server-side dry run that matter on
 * each occasion, and from their settings.
 */

import { objectKey } from '../../../api/object.ts';
import { objectsIn, type Point } from '../../../domain/data/platform/needs.ts';
import { withUnits } from '../../../domain/executions/feasibility/feasibility-units.ts';
import { whyDiscardsData } from '../../../domain/graph/operators/run-once.ts';
import type { Finding } from '../../../domain/records/scenario/feasibility-finding.ts';
import { clearingFor } from '../../../recovery/fencing/divergence/clear-leftovers.ts';
import { memberOf } from '../../../recovery/pvc-restore/hold.ts';
import type { Inputs } from '../inputs.ts';

/** Findings for objects that were excluded from the dry run because a transform failed on them. */
export const transformFindings = ({ opened }: Inputs['periodic']): readonly Finding[] =>
  [...opened.failures].map(([object, message]) => ({
    object,
    reason: 'RecoveryRefuses',
    message: `it would not be restored: ${message}`,
    remedy: 'correct the transform in spec.replication.transforms; antipode plan shows what each one does',
  }));

export const refusedInRecovery = ({ dryRun, point, spec }: Inputs['periodic']): readonly Finding[] =>
  withUnits(dryRun.findings, point, spec.recovery.region);

/** A PVC without a volume does not keep the other objects from returning, unless the user asked for it by name. */
export function refusedInRestore({ dryRun, context }: Inputs['restore']) {
  const refused = dryRun.findings.filter(({ isUpdate }) => isUpdate !== true);
  const isTolerated = ({ object, lacksVolume }: Finding): boolean =>
    lacksVolume === true && context.options.overwrites?.has(object) !== true;
  return { findings: refused.filter((one) => !isTolerated(one)), notes: refused.filter(isTolerated) };
}

/** The dry run compares with the objects as they are now, but the move deletes some of them first. */
export function refusedInMove({ dryRun, context }: Inputs['move']): readonly Finding[] {
  const { point, cache, world, options } = context;
  const { move } = world.plan;
  const clearing = move?.returns && clearingFor(point, cache.point.returning?.departed, move.to.namespaces);
  const deleted = new Set(clearing ? [...clearing.replaced, ...clearing.removed] : []);
  // Conflicts with other owners are reported for their units by the prepare step.
  return dryRun.findings.filter(
    ({ object, isForeign, isImmutable, isUpdate }) =>
      isForeign !== true &&
      !(isUpdate === true && deleted.has(object)) &&
      !(isImmutable === true && options.conflicts === 'Recreate'),
  );
}

/** Finds workloads that are configured to replace their restored data when they start. */
export const discardedData = ({ point }: { readonly point: Point }): readonly Finding[] =>
  objectsIn(point).flatMap((object): Finding | [] => {
    const cause = whyDiscardsData(object);
    return cause === undefined ? [] : { object: objectKey(object), reason: 'DiscardsRestoredData', ...cause };
  });

export const discardedInSwap = ({ pods }: Pick<Inputs['swap'], 'pods'>): readonly Omit<Finding, 'reason'>[] =>
  [...Map.groupBy(pods, memberOf)].flatMap(([object, members]) => {
    const cause = members[0] && whyDiscardsData(members[0], members.length);
    return cause === undefined ? [] : { object, ...cause };
  });
