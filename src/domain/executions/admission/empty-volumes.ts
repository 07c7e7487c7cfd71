/** No move loses a volume's data, unless the scenario excludes it or the user names it in the execution. Pure. */
import type { DRExecutionSpec } from '../../../api/v1alpha1/dr-execution.ts';
import type { VolumesSpec } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import { firstFew } from '../../base/first-few.ts';
import { isDataRequested } from '../../data/volumes/data-at-risk.ts';
import { isExcluded, nameOfData } from '../../data/volumes/uncopied-data.ts';
import { pvcNameFromKey } from '../../data/volumes/unprotected.ts';
import type { PointManifest } from '../../objects/point-format/point.ts';
import type { Violation } from './violation.ts';

/** More would not fit into a message. The next refusal names the others. */
const MAX_NAMED = 30;

type Omissions = Pick<PointManifest, 'volumesWithoutData' | 'uncopiedData' | 'leftOut'>;

/** A generated workload, such as a StrimziPodSet, is in no recovery point, but its operator starts it all the same. */
export const lostOutsidePvcs = ({ uncopiedData = [], leftOut }: Omissions, spec: VolumesSpec) =>
  uncopiedData.filter(
    (data) =>
      !isExcluded(data, spec) &&
      !leftOut.some(({ key, reason }) => key === data.workload && reason !== 'GeneratedByController'),
  );

/** @param manifest the part of a point that is restored, with the names of its source */
export const volumesLackingData = (manifest: Omissions, spec: VolumesSpec): readonly string[] => [
  ...manifest.volumesWithoutData.filter((claim) => isDataRequested(claim, spec)).map(pvcNameFromKey),
  ...lostOutsidePvcs(manifest, spec).map(nameOfData),
];

type Request = Pick<
  DRExecutionSpec,
  'kind' | 'scenario' | 'recoveryPoint' | 'from' | 'leaveOut' | 'skipPreflight' | 'acceptEmpty'
>;

/** The names that an execution must list in `acceptEmpty`. */
export interface LostData {
  readonly lacking: readonly string[];
  /** The databases that would load an older backup over their restored data, as `namespace/name`. */
  readonly overwritten?: readonly string[];
}

/** Names one cause at a time, so that a command accepts only the loss that its refusal has described. */
export function unacceptedLoss({ lacking, overwritten = [] }: LostData, accepted: readonly string[]) {
  const isOlder = lacking.every((name) => accepted.includes(name));
  const empty = (isOlder ? overwritten : lacking).filter((name) => !accepted.includes(name));
  const summary = isOlder
    ? `${firstFew(empty, 5)} can load an older backup over the restored data`
    : `${firstFew(empty, 5)} would start empty, because the recovery point has no data for ${empty.length === 1 ? 'it' : 'them'}`;
  const remedy = isOlder ? 'Turn that off' : 'Exclude disposable data in replication.volumes.claims';
  return empty.length === 0 ? undefined : { empty, summary, remedy };
}

/** @param namespace that of the scenario */
export function refusalOfEmpty(lost: LostData, asked: Request, namespace?: string): Violation | undefined {
  const { kind, scenario, recoveryPoint, from, leaveOut = [], skipPreflight, acceptEmpty = [] } = asked;
  const loss = unacceptedLoss(lost, acceptEmpty);
  if (loss === undefined) return undefined;
  const { empty, summary, remedy } = loss;
  const command = [
    `kubectl dr ${kind.toLowerCase()} ${scenario}`,
    ...(namespace === undefined ? [] : [`-n ${namespace}`]),
    ...(from === undefined || kind === 'Failback' ? [] : [`--from ${from}`]),
    ...(recoveryPoint === 'latest' ? [] : [`--point ${recoveryPoint}`]),
    ...(leaveOut.length === 0 ? [] : ['--leave-out', ...leaveOut]),
    ...(skipPreflight === true ? ['--skip-preflight'] : []),
    '--accept-empty',
    ...acceptEmpty.filter((name) => lost.lacking.includes(name) || lost.overwritten?.includes(name)),
    ...empty.slice(0, MAX_NAMED),
  ].join(' ');
  const message = `${summary}. ${remedy}, or accept the loss once: ${command}`;
  return { rule: 'VolumeDataMissing', summary, message, empty };
}
