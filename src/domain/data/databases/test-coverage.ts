/** Decides which data a DR test reads, and which gaps keep it from counting as passed. Pure. */
import { arrayAt, at, isFields } from '../../../api/fields.ts';
import { type KubeObject, objectKey, parseRefKey } from '../../../api/object.ts';
import { truncate } from '../../../api/truncate.ts';
import type { StepStatus } from '../../../api/v1alpha1/dr-execution.ts';
import { MAX_DATABASE_CHECKS } from '../../../api/v1alpha1/dr-execution-plan.ts';
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { counted, firstFew, firstLines } from '../../base/first-few.ts';
import { isCustomResource } from '../../objects/kinds.ts';
import { matches } from '../../objects/labels.ts';
import { keepsPodsRunning, podTemplatesOf } from '../../objects/pod-template.ts';
import type { PointDatabase, PointVolume } from '../../objects/point-format/point.ts';
import { evidenceOf, verifyStepOf } from '../../records/journal/serving.ts';
import { checkStepId } from '../../records/journal/step-kinds.ts';
import type { DrTest } from '../../records/scenario/test-namespace.ts';
import { mountsPvc } from '../volumes/pvc-users.ts';
import { isCopied } from '../volumes/storage.ts';

/** Lists each database once, by the name of its check. */
export const databasesIn = (
  volumes: readonly PointVolume[],
): ReadonlyMap<string, PointDatabase & { readonly claim: string }> =>
  new Map(
    volumes.flatMap(({ claim, databases = [] }) =>
      databases.map((database) => {
        const { profile, pod, container } = database;
        const name = `${profile} in ${parseRefKey(claim)?.namespace}/${pod}/${container} has its data`;
        return [name, { ...database, claim }] as const;
      }),
    ),
  );

const DATA_VOLUMES = [
  'persistentVolumeClaim',
  'dataVolume',
  'nfs',
  'cephfs',
  'iscsi',
  'rbd',
  'azureFile',
  'glusterfs',
];
/** The fields with which StatefulSets and the custom resources of database operators request volumes. */
const STORAGE_FIELD = /^(storage|persistence|volume)$|volumeClaim(Templates?|Spec)$/i;

const requestsStorage = (value: unknown): boolean =>
  Array.isArray(value)
    ? value.some(requestsStorage)
    : isFields(value) &&
      Object.entries(value).some(([key, inner]) => STORAGE_FIELD.test(key) || requestsStorage(inner));

export const isWorkloadWithData = (object: KubeObject): boolean =>
  object.metadata.namespace !== undefined &&
  keepsPodsRunning(object) &&
  (arrayAt(object, 'spec', 'volumeClaimTemplates').length > 0 ||
    (isCustomResource(object) && requestsStorage(at(object, 'spec'))) ||
    podTemplatesOf(object)
      .flatMap(({ spec }) => arrayAt(spec, 'volumes'))
      .some((volume) => DATA_VOLUMES.some((type) => at(volume, type) !== undefined)));

export interface CoverageFacts {
  /** With their source names. */
  readonly volumes: readonly PointVolume[];
  /** The objects of the recovery point that the test does not restore. */
  readonly omitted: readonly KubeObject[];
  /** The workloads with data that cannot run under their original names. */
  readonly renamed: readonly KubeObject[];
  /** Whether a restored object may start this database's Pod. */
  readonly isStarted: (claim: string) => boolean;
  readonly spec: Pick<DRScenarioSpec, 'verification'>;
}

const NOT_RUN = 'it was stopped during the capture, or the test does not start it';

/** Returns undefined for an application without data. */
export function planCoverage({ volumes, omitted, renamed, isStarted, spec }: CoverageFacts): DrTest['data'] {
  const all = [...databasesIn(volumes)];
  const checks = all
    .filter(([, { fingerprint, claim }]) => fingerprint !== undefined && isStarted(claim))
    .slice(0, MAX_DATABASE_CHECKS)
    .map(([name]) => name);
  const unread = all.filter(([name]) => !checks.includes(name));
  const readClaims = all.flatMap(([name, { claim }]) => (checks.includes(name) && parseRefKey(claim)) || []);
  const isChecked = (workload: KubeObject): boolean => {
    const { namespace } = workload.metadata;
    return (
      readClaims.some((claim) => claim.namespace === namespace && mountsPvc(workload, claim.name)) ||
      spec.verification.checks.some(
        ({ exec }) =>
          exec !== undefined &&
          exec.namespace === namespace &&
          podTemplatesOf(workload).some(({ labels }) => matches({ matchLabels: exec.podSelector }, labels)),
      )
    );
  };
  const gaps = [
    ...omitted
      .filter(isWorkloadWithData)
      .map((object) => `${objectKey(object)} has data and was omitted: the report gives the reason`),
    ...renamed
      .filter((workload) => !isChecked(workload))
      .map(
        (workload) =>
          `${objectKey(workload)} has data and ran under other names: add an exec check that reads it to spec.verification.checks`,
      ),
    ...unread.map(
      ([, { profile, claim, problem }]) => `${profile} on ${claim} was not read: ${problem ?? NOT_RUN}`,
    ),
  ];
  if (volumes.length === 0 && gaps.length === 0) return undefined;
  const isRead = (volume: PointVolume) =>
    [...databasesIn([volume]).keys()].some((name) => checks.includes(name));
  return {
    checks,
    gaps: firstLines(gaps, 10).map((gap) => truncate(gap, 600)),
    unreadPvcs: volumes.filter((volume) => isCopied(volume) && !isRead(volume)).length,
    emptyPvcs: volumes.filter((volume) => !isCopied(volume)).length,
  };
}

/** Returns why a test without a failed step still does not count as passed. */
export function coverageGaps(
  { data, checks = [] }: Partial<Pick<DrTest, 'data' | 'checks'>>,
  steps: readonly StepStatus[],
): readonly string[] {
  const passed = new Set(steps.flatMap(({ id, phase }) => (phase === 'Succeeded' ? [id] : [])));
  // A command of the user's may be all that reads the data.
  const own = checks.flatMap(({ name, exec }) => (data === undefined || exec === undefined ? [] : name));
  const skipped = [...(data?.checks ?? []), ...own].filter((name) => !passed.has(checkStepId(name)));
  return [
    ...(data?.gaps ?? []),
    ...(evidenceOf(steps) === 'Doubtful'
      ? (verifyStepOf(steps)?.notes ?? ['the step verify was skipped'])
      : []),
    ...(skipped.length === 0 ? [] : [`it was not checked whether ${firstFew(skipped, 3)}`]),
  ];
}

/** States only what a passed test has observed. */
export function describeCoverage(test: Pick<DrTest, 'checks' | 'data' | 'omitted'>): string {
  const { checks, data, omitted } = test;
  const { checks: databases = [], unreadPvcs = 0, emptyPvcs = 0 } = data ?? {};
  const instances = counted(databases.length, 'database instance');
  return [
    `${omitted === undefined ? 'all' : 'the tested'} objects became ready${checks.length === 0 ? '' : ` and ${counted(checks.length, 'check')} passed`}`,
    ...(databases.length === 0 ? [] : [`the data of ${instances} was read and compared with the source`]),
    ...(unreadPvcs === 0 ? [] : [`no database profile read the data of ${counted(unreadPvcs, 'PVC')}`]),
    ...(emptyPvcs === 0 ? [] : [`${counted(emptyPvcs, 'PVC')} started empty`]),
    ...(omitted === undefined ? [] : [`not tested: ${omitted}`]),
  ].join('; ');
}
