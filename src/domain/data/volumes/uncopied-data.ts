/** Names, excludes and describes the data outside PVCs that the inventory finds. Pure. */
import type { UncopiedData, VolumesSpec } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import { firstFew } from '../../base/first-few.ts';
import { matchesWildcard } from '../../base/wildcard.ts';

type Named = Pick<UncopiedData, 'workload' | 'volume'>;

/** `namespace/workload/volume`, as in `spec.replication.volumes.claims`. */
export const nameOfData = ({ workload, volume }: Named): string =>
  `${workload.slice(workload.indexOf('/') + 1)}/${volume}`;

/** Whether an entry of `claims` names data outside PVCs. */
export const isOutsidePvcs = (pattern: string): boolean => pattern.split('/').length === 3;

/** A pattern for some PVCs, such as `shop/data-*`, does not apply to a workload that happens to match it. */
export function isExcluded(data: Named, spec: VolumesSpec | undefined): boolean {
  const entry = spec?.claims.find(
    ({ claim }) => (isOutsidePvcs(claim) || claim.endsWith('/*')) && matchesWildcard(claim, nameOfData(data)),
  );
  return (entry ?? spec)?.strategy === 'Exclude';
}

const PLACES: Readonly<Record<UncopiedData['kind'], string>> = {
  HostPath: 'hostPath volume',
  InlineShare: 'inline volume',
  EmptyDir: 'emptyDir or ephemeral volume',
  Container: 'the file system of container',
};

/** @returns the state and the fix, or undefined if there is no such data */
export function describeUncopied(data: readonly UncopiedData[] = []): string | undefined {
  const [first] = data;
  if (first === undefined) return undefined;
  const places = data.map(
    ({ workload, volume, kind, database }) =>
      `${workload} keeps ${database === undefined ? '' : `${database} `}data in ${PLACES[kind]} ${volume}`,
  );
  const shared = data.some(({ kind }) => kind === 'InlineShare')
    ? ', list a server that both regions reach in spec.replication.volumes.sharedStorage'
    : '';
  return `${firstFew(places, 3, '; ')}. That data is not copied, so it starts empty in another region. Save it and move it to a PVC${shared} or, if it is disposable, add {claim: ${nameOfData(first)}, strategy: Exclude} to spec.replication.volumes.claims`;
}

/** Why Pods with this data are not stopped. */
export const describeOnlyCopies = (data: readonly UncopiedData[]): string | undefined =>
  data.length === 0
    ? undefined
    : `stopping the Pods would destroy the only copy of their data: ${describeUncopied(data)}`;
