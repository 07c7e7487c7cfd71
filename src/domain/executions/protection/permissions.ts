/** Finds the permissions that a scenario needs and a region withholds. Pure. */
import type { DRScenarioSpec, DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import type { FenceStatus, RegionPermission } from '../../../api/v1alpha1/dr-scenario-fencing.ts';
import { findCondition } from '../../base/conditions.ts';
import { summarizePvcData } from '../../data/volumes/data-at-risk.ts';
import { replicatorsOf } from '../../records/scenario/replicator-subjects.ts';

const PURPOSES: Readonly<Record<RegionPermission, string>> = {
  bothWays: 'fencing',
  'recovery.tests': 'DR tests',
  'hooks.enabled': 'database profiles and hooks',
  'mover.enabled': 'the mover',
};

export const describeLacking = (region: string, lacks: readonly RegionPermission[]): string =>
  `Antipode lacks the RBAC permissions in ${region} for ${lacks.map((one) => PURPOSES[one]).join(', ')}: upgrade the chart there with --set ${lacks.map((one) => `${one}=true`).join(',')}`;

function neededBy(spec: DRScenarioSpec, status: DRScenarioStatus): Record<RegionPermission, boolean> {
  const { volumes = [] } = status;
  const { hooks, engine } = spec.replication;
  return {
    bothWays: true,
    'recovery.tests': true,
    'hooks.enabled':
      hooks.length > 0 || volumes.some(({ database, preparedBy }) => (database ?? preparedBy) !== undefined),
    'mover.enabled':
      volumes.some(({ strategy }) => strategy === 'Mover') ||
      (engine === 'native' && summarizePvcData(status, spec).atRisk.length > 0) ||
      replicatorsOf(spec).some(({ bucket }) => bucket !== undefined),
  };
}

/** Both regions need the same permissions, because a move swaps their roles. */
function fencesOf(spec: DRScenarioSpec, { gates = [], noStandby }: DRScenarioStatus): readonly FenceStatus[] {
  const regions = [spec.source.region, ...(noStandby === true ? [] : [spec.recovery.region])];
  return gates.filter(({ region }) => regions.includes(region));
}

/** @returns everything that is missing, with the fix, or undefined */
export function describeMissingPermissions(
  spec: DRScenarioSpec,
  status: DRScenarioStatus,
): string | undefined {
  const needed = neededBy(spec, status);
  const problems = fencesOf(spec, status).flatMap(({ region, closable, lacks = [] }) => {
    const missing = lacks.filter((one) => needed[one]);
    // The region's access rules can forbid fencing too.
    const rule =
      closable === false && !lacks.includes('bothWays')
        ? (findCondition(status.conditions, 'Closable')?.message ?? `${region} may not be fenced`)
        : [];
    return [missing.length === 0 ? [] : describeLacking(region, missing), rule].flat();
  });
  return problems.length === 0 ? undefined : [...new Set(problems)].join('; ');
}

export function describeUncheckedPermissions(
  spec: DRScenarioSpec,
  status: DRScenarioStatus,
): string | undefined {
  const unchecked = fencesOf(spec, status).find(({ closable }) => closable === undefined);
  return unchecked && `the permissions in ${unchecked.region} will be checked once it is reachable`;
}
