/**
 * Decides whether PVCs can be snapshotted as one group. A VolumeGroupSnapshot selects PVCs by label, and Antipode
 * does not label the user's PVCs, so a group is possible only if existing labels select exactly these PVCs.
 */

import type { KubeObject } from '../../../api/object.ts';
import { type Labels, matches } from '../../objects/labels.ts';

/**
 * Returns the labels that all `members` share, if they select no other PVC. Returns undefined otherwise, and for a
 * single PVC, which needs no group.
 * @param others all other PVCs in the namespace
 */
export function groupLabels(
  members: readonly KubeObject[],
  others: readonly KubeObject[],
): Labels | undefined {
  const [first, ...rest] = members;
  if (first === undefined || rest.length === 0) return undefined;
  const common = Object.fromEntries(
    Object.entries(first.metadata.labels ?? {}).filter(([name, value]) =>
      rest.every(({ metadata }) => metadata.labels?.[name] === value),
    ),
  );
  if (Object.keys(common).length === 0) return undefined;
  return others.some(({ metadata }) => matches({ matchLabels: common }, metadata.labels ?? {}))
    ? undefined
    : common;
}
