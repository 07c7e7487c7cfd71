/** Predicts what a restore changes in an object of its own accord, for the previews. Pure. */

import { type KubeObject, objectKey } from '../../api/object.ts';
import { type AddressUse, addressesOf } from '../../domain/executions/feasibility/source-region/addresses.ts';
import type { MissingDependency } from '../../domain/records/scenario/feasibility-finding.ts';
import { choicesOf, droppedChoices, withChoices } from '../objects/choices.ts';
import { type PointKeys, unlockedRelease } from './helm-records.ts';

/** @param written the target's answer to a dry run. Without it, the target is assumed to accept every choice. */
export function expectedChanges(
  captured: KubeObject,
  point: PointKeys,
  written: KubeObject = withChoices(captured),
): readonly MissingDependency[] {
  return [droppedChoices(captured, written, false), unlockedRelease(captured, point)].flatMap((change) =>
    change === undefined
      ? []
      : { object: objectKey(captured), message: change.message, remedy: change.remedy },
  );
}

/** A Service that keeps its chosen cluster IP is reached as before. @param accepted the objects that keep their choices */
export function withoutKeptIps(
  uses: readonly AddressUse[],
  accepted: readonly KubeObject[],
): readonly AddressUse[] {
  if (uses.length === 0) return uses;
  const kept = addressesOf(accepted.filter((object) => 'clusterIP' in choicesOf(object)));
  return uses.filter(({ address }) => kept.get(address) !== 'service');
}
