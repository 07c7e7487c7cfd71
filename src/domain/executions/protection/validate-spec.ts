/**
 * Validates a scenario's spec, including the checks that admission cannot make because they need other objects. A
 * rejected spec has no effect: the last accepted spec remains in use.
 */
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import type { Placement } from '../../../api/v1alpha1/placement.ts';
import type { DRScenarioReason } from '../../../api/v1alpha1/reasons/dr-scenario.ts';
import { firstLines, listed } from '../../base/first-few.ts';
import { parseDuration } from '../../base/time.ts';
import { profileProblems } from '../../data/databases/profiles.ts';
import { replicatorProblems } from '../../data/replicators/validate.ts';
import { compileTransforms } from '../../data/transforms/compile.ts';
import { traitsOf } from '../../data/volumes/methods.ts';
import { isOutsidePvcs } from '../../data/volumes/uncopied-data.ts';
import { cycleIn, cyclesAmong, needsOf } from '../../graph/ordering/topology.ts';
import { ruleProblems } from '../../graph/user-rules/compile.ts';
import { timeZoneProblem } from './exclusion-windows.ts';

interface RegionIdentity {
  readonly providerRegion: string;
  readonly clusterUid?: string | undefined;
  readonly isAbsent?: boolean | undefined;
}

export interface AcceptanceFacts {
  /** Every RegionHealth, by name. */
  readonly regions: ReadonlyMap<string, RegionIdentity>;
  /** The region where the operator runs, or undefined if its nodes are not labelled. */
  readonly objectiveRegion: string | undefined;
  /** Whether the operator may run in the recovery region. */
  readonly allowsRecoveryRegion?: boolean | undefined;
  /** Whether it may run in either region. */
  readonly allowsSourceRegion?: boolean | undefined;
  /** Where the last move placed the application, if it has ever moved. */
  readonly placement?: Pick<Placement, 'active' | 'left'> | undefined;
}

export interface Rejection {
  readonly kind: 'rejected';
  readonly reason: DRScenarioReason;
  readonly message: string;
}

type Result = Rejection | undefined;

export type Acceptance = { readonly kind: 'accepted' } | Rejection;

/** A condition message has room for three problems with their expressions. */
const MAX_LISTED_PROBLEMS = 3;

const rejected = (reason: DRScenarioReason, message: string): Rejection => ({
  kind: 'rejected',
  reason,
  message,
});

const invalid = (message: string): Rejection => rejected('InvalidSpec', message);

/** A rejection has the reason of the first problem, and the messages of all.
 * @param others the problems that the caller has found
 */
export function accept(
  spec: DRScenarioSpec,
  facts: AcceptanceFacts,
  others: readonly Omit<Rejection, 'kind'>[] = [],
): Acceptance {
  const all = [
    ...specRejections(spec),
    checkRegion('source', spec.source.region, facts),
    checkRegion('recovery', spec.recovery.region, facts),
    checkDistinct(spec, facts),
    checkActiveRegion(spec, facts),
    ...others,
  ].filter((rejection) => rejection !== undefined);
  const [first] = all;
  return first === undefined
    ? { kind: 'accepted' }
    : rejected(first.reason, listed(all.map(({ message }) => message)));
}

/** Runs the checks that need only the spec. Returns one rejection per category of problem. */
export function specRejections(spec: DRScenarioSpec): readonly Rejection[] {
  return [
    checkDurations(spec),
    checkNames(spec),
    checkRetired(spec),
    checkSchedule(spec),
    checkEdges(spec),
    rejectAll('InvalidRule', ruleProblems(spec.dependencies)),
    checkTransforms(spec),
    rejectAll('InvalidSpec', hookProblems(spec)),
    rejectAll('InvalidSpec', profileProblems(spec.replication)),
    rejectAll('InvalidSpec', veleroProblems(spec)),
    rejectAll('InvalidSpec', replicatorProblems(spec)),
  ].filter((rejection) => rejection !== undefined);
}

/**
 * True if the source, the selection or the dependencies changed. Only a capture can show whether such a spec is
 * restorable, so it takes effect after a trial capture.
 */
export function needsTrial(before: DRScenarioSpec, after: DRScenarioSpec): boolean {
  const decisive = ({ source, resources, dependencies }: DRScenarioSpec): string =>
    JSON.stringify({ source, resources, dependencies });
  return decisive(before) !== decisive(after);
}

/** The capture failure reasons that reject a spec. They can only be fixed by changing the spec or the source. */
export const SPEC_REJECTION_REASONS: ReadonlySet<DRScenarioReason> = new Set([
  'DependencyCycle',
  'UnknownDependency',
  'InvalidRule',
  'NothingSelected',
]);

const isPositiveDuration = (text: string): boolean => (parseDuration(text) ?? 0) > 0;

function checkDurations(spec: DRScenarioSpec): Result {
  const durations = {
    'objectives.rpo': spec.objectives.rpo,
    'objectives.rto': spec.objectives.rto,
    'failover.maxDataLoss': spec.failover.maxDataLoss,
    'failover.waitPeriod': spec.failover.waitPeriod,
    'failover.stepTimeout': spec.failover.stepTimeout,
    'dns.timeout': spec.dns.timeout,
    'replication.retention.maxAge': spec.replication.retention.maxAge,
    'replication.volumes.snapshotTimeout': spec.replication.volumes.snapshotTimeout,
  };
  const problems = Object.entries(durations)
    .filter(([, text]) => text !== undefined && !isPositiveDuration(text))
    .map(([field, text]) => `spec.${field} is "${text}": use a positive duration such as 30s, 5m or 1h30m`);
  return rejectAll('InvalidSpec', problems);
}

function checkRegion(role: 'source' | 'recovery', name: string, facts: AcceptanceFacts): Result {
  const region = facts.regions.get(name);
  if (region === undefined) {
    const known = [...facts.regions.keys()].toSorted().join(', ') || 'none yet';
    const message = `spec.${role}.region is "${name}", but there is no RegionHealth of that name (known: ${known}): create it, or correct the name`;
    return rejected('RegionNotFound', message);
  }
  const isAllowed =
    facts.allowsSourceRegion === true || (role === 'recovery' && facts.allowsRecoveryRegion === true);
  if (region.providerRegion !== facts.objectiveRegion || isAllowed) return undefined;
  const alternative = `, or accept that with the chart value allow${role === 'source' ? 'Source' : 'Recovery'}Region=true`;
  const message = `spec.${role}.region "${name}" is ${region.providerRegion}, where the operator runs, so an outage there would also stop the operator: run the operator in a third region${alternative}`;
  return rejected('ObjectiveInProtectedRegion', message);
}

function checkNames({ source, recovery }: DRScenarioSpec): Result {
  if (source.region !== recovery.region) return undefined;
  return invalid(
    `spec.recovery.region is "${recovery.region}", the same as spec.source.region: choose another`,
  );
}

/** Two RegionHealths of one provider region may be the same cluster, in which a move would fence what it restores. */
function checkDistinct(spec: DRScenarioSpec, { regions }: AcceptanceFacts): Result {
  const [source, recovery] = [spec.source, spec.recovery].map(({ region }) => regions.get(region));
  if (source === undefined || recovery === undefined || spec.source.region === spec.recovery.region)
    return undefined;
  if (source.providerRegion !== recovery.providerRegion || source.isAbsent || recovery.isAbsent)
    return undefined;
  const both = `spec.recovery.region "${spec.recovery.region}" and spec.source.region "${spec.source.region}"`;
  if (source.clusterUid === undefined || recovery.clusterUid === undefined)
    return rejected(
      'ClustersNotCompared',
      `${both} are both in ${source.providerRegion}, and may be the same cluster until both have been reached: see kubectl get regionhealth`,
    );
  return source.clusterUid === recovery.clusterUid
    ? invalid(`${both} are the same cluster: choose another`)
    : undefined;
}

/** A spec that does not replicate from the active region would silently end protection. */
function checkActiveRegion({ source, recovery }: DRScenarioSpec, { placement }: AcceptanceFacts): Result {
  if (placement === undefined) return undefined;
  const [active, left] = [placement.active.region, placement.left];
  const isReversible = recovery.region === active && (left === undefined || left.region === source.region);
  if (source.region === active || isReversible) return undefined;
  return invalid(
    `spec.source.region is "${source.region}", but the application runs in ${active}: to use another recovery region, set spec.source.region to "${active}" in the same edit, and update the DNS records and transforms to match`,
  );
}

function checkRetired({ source, recovery, failover }: DRScenarioSpec): Result {
  const inUse = [source.region, recovery.region].find((region) => failover.retiredRegions?.includes(region));
  if (inUse === undefined) return undefined;
  return invalid(
    `spec.failover.retiredRegions lists "${inUse}", which the scenario still uses: remove it there, or choose another region`,
  );
}

function checkSchedule({ replication }: DRScenarioSpec): Result {
  for (const [index, { timeZone }] of replication.schedule.exclusionWindows.entries()) {
    const problem = timeZoneProblem(timeZone);
    if (problem !== undefined)
      return invalid(`spec.replication.schedule.exclusionWindows[${index}].timeZone: ${problem}`);
  }
  return undefined;
}

/** Finds a cycle among the explicit edges alone, without looking at any cluster. */
function checkEdges(spec: DRScenarioSpec): Result {
  const path = explicitCycle(spec.dependencies.edges);
  if (path === undefined) return undefined;
  const message = `spec.dependencies.edges form a cycle: ${path.join(' -> ')}: remove one of them`;
  return rejected('DependencyCycle', message);
}

function checkTransforms({ replication, resources }: DRScenarioSpec): Result {
  const compiled = compileTransforms(replication.transforms, resources.namespaces);
  return compiled.kind === 'compiled' ? undefined : rejectAll('InvalidSpec', compiled.problems);
}

/** Reports the problems together, so that a spec can be corrected in one attempt. */
function rejectAll(reason: DRScenarioReason, problems: readonly string[]): Result {
  if (problems.length === 0) return undefined;
  return rejected(reason, firstLines(problems, MAX_LISTED_PROBLEMS).join('; '));
}

/** Returns a cycle among before/after pairs, as a path that ends where it starts. */
export function explicitCycle(edges: DRScenarioSpec['dependencies']['edges']): readonly string[] | undefined {
  const next = needsOf(edges.map(({ before, after }) => ({ from: before, to: after })));
  const [cycle] = cyclesAmong([...next.keys()], next);
  return cycle && cycleIn(cycle, next);
}

/** As the API server checks labels: an optional prefix, then a name; a value may be empty. */
const LABEL_NAME = /^([a-z0-9]([-a-z0-9.]*[a-z0-9])?\/)?[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$/;
const LABEL_VALUE = /^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$/;

/** Each problem names the field and the remedy. */
function hookProblems({ replication, resources }: DRScenarioSpec): readonly string[] {
  return replication.hooks.flatMap((hook) => {
    const { name, when, namespace, podSelector, command, freezeGuest, hold, timeout } = hook;
    const problems: string[] = [];
    const addProblem = (field: string, message: string) =>
      problems.push(`spec.replication.hooks[${name}].${field} ${message}`);
    // Permission to create a scenario must not grant permission to run commands anywhere in the cluster.
    if (!resources.namespaces.includes(namespace))
      addProblem(
        'namespace',
        `is ${namespace}, which is not protected: use one of spec.resources.namespaces, by its name in the source region`,
      );
    for (const [label, value] of Object.entries(podSelector))
      if (!LABEL_NAME.test(label) || !LABEL_VALUE.test(value))
        addProblem('podSelector', `has "${label}: ${value}", which is not a valid label: correct it`);
    // The CRD has these rules too, but the CLI also reads scenarios from files.
    if ((command === undefined) === (freezeGuest === undefined))
      addProblem('command', 'and freezeGuest are both set or both missing: set one of them');
    if (freezeGuest !== undefined && when !== 'BeforeCapture')
      addProblem('when', `is ${when}: freezeGuest needs BeforeCapture`);
    if (hold !== undefined && (when !== 'BeforeCapture' || command === undefined))
      addProblem('hold', 'needs a command and when: BeforeCapture: set them, or remove hold');
    if (!isPositiveDuration(timeout))
      addProblem('timeout', `is "${timeout}": use a positive duration such as 30s`);
    return problems;
  });
}

/**
 * Rejects settings that `engine: velero` does not support, instead of silently ignoring them.
 * Each problem names the field and the remedy.
 */
export function veleroProblems({ replication }: DRScenarioSpec): readonly string[] {
  const { engine, volumes, velero, schedule } = replication;
  if (engine !== 'velero') return [];
  const problems = [strategyProblem(volumes.strategy, velero.snapshotMoveData)];
  const other = volumes.claims.find((one) => one.strategy !== volumes.strategy && !isOutsidePvcs(one.claim));
  if (other !== undefined)
    problems.push(
      `spec.replication.volumes.claims has ${other.claim} with strategy ${other.strategy}, but Velero uses one strategy for all PVCs: remove the entry, exclude the PVC with spec.resources.exclude, or set engine to native`,
    );
  if (schedule.maxBandwidth !== undefined)
    problems.push(
      `spec.replication.schedule.maxBandwidth is ${schedule.maxBandwidth}, but with engine: velero, Velero writes to the bucket and does not support a bandwidth limit: remove it, or set engine to native`,
    );
  return problems.filter((problem) => problem !== undefined);
}

function strategyProblem(
  strategy: DRScenarioSpec['replication']['volumes']['strategy'],
  movesData: boolean,
): string | undefined {
  const field = `spec.replication.volumes.strategy is ${strategy}`;
  const moving = 'spec.replication.velero.snapshotMoveData';
  if (strategy !== 'Auto' && traitsOf({ strategy })?.needsNativeEngine === true)
    return `${field}, which requires the native engine: set engine to native, or set the strategy to SnapshotHandle or VeleroDataMover`;
  if (strategy === 'VeleroDataMover' && !movesData)
    return `${field}, but Velero's data mover is not enabled: set ${moving} to true`;
  if (strategy === 'SnapshotHandle' && movesData)
    return `${field}, but ${moving} makes Velero move the data instead: remove one of them`;
  return undefined;
}
