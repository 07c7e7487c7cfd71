/** Finds the namespaces that a policy may generate scenarios from, in both regions. It only reads, so `plan` uses it too. */

import type { ObjectMeta } from '../../api/object.ts';
import type { Following } from '../../api/v1alpha1/dr-policy.ts';
import type { DRPolicyReason } from '../../api/v1alpha1/reasons/dr-policy.ts';
import { indexBy } from '../../domain/base/alike.ts';
import { firstFew } from '../../domain/base/first-few.ts';
import { isSystemNamespace } from '../../domain/graph/selection/cluster-supplied.ts';
import { allows, remedyOf, toUse } from '../../domain/records/access/grant.ts';
import {
  activeRegionOf,
  isProvided,
  type ScenarioObject,
  specOf,
} from '../../domain/records/scenario/facts.ts';
import {
  followingOf,
  isCreatedDuring,
  newcomersAmong,
  runsInRecovery,
  scenariosOfPolicy,
} from '../../domain/views/policy/follow.ts';
import {
  hasScenario,
  type SourceNamespace,
  scenariosByNamespace,
  tierIndexOf,
  whyIgnored,
} from '../../domain/views/policy/generate.ts';
import { type PolicyObject, parsedPolicies } from '../../domain/views/region/plan.ts';
import { FENCE_READ_TIMEOUT } from '../../recovery/fencing/fence.ts';
import { grantOf } from '../../system/kube/confined-cluster.ts';
import { KubeError } from '../../system/kube/errors.ts';
import { POLICIES } from '../../system/kube/resource-types.ts';
import { orError } from '../../system/runtime/deadline.ts';
import type { Deps } from '../deps.ts';
import { regionFacts } from '../dr-execution/gather.ts';
import { answerWithin } from '../optional-read.ts';
import { type PolicySource, readMoved, readPolicySource } from './read-source.ts';

export type GatherDeps = Deps<'cachedObjective' | 'clusters' | 'clock'>;

/** On the policy: the UID of a new source cluster that the user accepts. */
const SOURCE_CLUSTER_ANNOTATION = 'antipode.dev/source-cluster';

export interface Cause {
  readonly reason: DRPolicyReason;
  readonly message: string;
}

export interface PolicyInputs {
  readonly policy: PolicyObject;
  readonly annotations: ObjectMeta['annotations'];
  readonly scenarios: readonly ScenarioObject[];
  /** By region, the namespaces that had content at the last read. Each read updates it. */
  readonly inUse: Map<string, ReadonlySet<string>>;
}

export interface Gathered {
  /** Undefined if it was not read, or is not trusted. */
  readonly source: PolicySource | undefined;
  /** Only the namespaces that concern the policy. Undefined if it was not read. */
  readonly recovery: PolicySource | undefined;
  readonly following: Following | undefined;
  /** The namespaces to generate scenarios from. */
  readonly inSource: readonly SourceNamespace[];
  readonly inRecovery: readonly SourceNamespace[];
  readonly problems: readonly Cause[];
}

/** @throws KubeError if the objective cluster cannot be read */
export async function gatherPolicy(
  inputs: PolicyInputs,
  deps: GatherDeps,
  signal: AbortSignal,
): Promise<Gathered> {
  const { policy, scenarios } = inputs;
  const { region } = policy.spec.source;
  const read = await trustedSource(inputs, deps, signal);
  const source = 'reason' in read ? undefined : read;
  const isSourceDown = (await downVerdict(region, deps, signal)) !== undefined;
  const own = scenariosOfPolicy(policy, scenarios);
  const period = followingOf(policy.status.following, own, isSourceDown, deps.clock.now());
  const hasLeft = period !== undefined && period.until === undefined;
  const moved = await findMoved(hasLeft ? undefined : source?.namespaces, policy, scenarios, deps, signal);
  const regenerated = new Set(moved.map(({ name }) => name));
  const namespaces = source?.namespaces ?? [];
  const { used, ...followed } = await follow(period, namespaces, regenerated, inputs, deps, signal);
  const naming = scenariosByNamespace(region, scenarios);
  // A namespace in both regions may be the outdated copy of an application that has moved and lost its scenario.
  const isDoubtful = (one: SourceNamespace): boolean =>
    hasLeft &&
    !regenerated.has(one.name) &&
    !isSystemNamespace(one.name) &&
    used?.has(one.name) !== false &&
    !one.isEmpty &&
    tierIndexOf(one, policy.spec) >= 0 &&
    !hasScenario(naming(one.name));
  const doubtful = namespaces.filter(isDoubtful).map(({ name }) => name);
  const problems = [...followed.problems, ...('reason' in read ? [read] : [])];
  if (doubtful.length > 0)
    problems.push(
      sourceLeft(
        `no scenario for ${firstFew(doubtful, 10)} in ${region}, which may run in both regions: write one or, if it has moved, get it from the store with kubectl dr export`,
      ),
    );
  const inSource = [...namespaces.filter((one) => !isDoubtful(one)), ...moved];
  return { ...followed, source, inSource, problems };
}

const unavailable = (message: string): Cause => ({ reason: 'SourceUnavailable', message });
const sourceLeft = (message: string): Cause => ({ reason: 'SourceLeft', message });

interface Followed extends Omit<Gathered, 'source' | 'inSource'> {
  /** The namespaces of the recovery region that are not known to be empty. */
  readonly used?: ReadonlySet<string>;
}

const NOT_FOLLOWING: Followed = { following: undefined, recovery: undefined, inRecovery: [], problems: [] };

async function follow(
  following: Following | undefined,
  inSource: readonly SourceNamespace[],
  regenerated: ReadonlySet<string>,
  inputs: PolicyInputs,
  deps: GatherDeps,
  signal: AbortSignal,
): Promise<Followed> {
  if (following === undefined) return NOT_FOLLOWING;
  const { policy, scenarios } = inputs;
  const { region } = policy.spec.recovery;
  const own = new Set(scenariosOfPolicy(policy, scenarios));
  const isOver = following.until !== undefined && ![...own].some(runsInRecovery);
  const unread = (why: string): Followed => ({
    ...NOT_FOLLOWING,
    following,
    problems: [sourceLeft(`new namespaces in ${region} are not protected: ${why}`)],
  });
  const read = await readRegion(region, (one) => isCreatedDuring(following, one), inputs, deps, signal);
  if ('reason' in read) return unread(read.message);
  if (read.clusterUid !== (following.cluster ?? read.clusterUid))
    return following.until === undefined
      ? unread(`it is a new cluster. Fail the applications over to ${policy.spec.source.region}`)
      : NOT_FOLLOWING;
  const naming = scenariosByNamespace(region, scenarios);
  const isClaimed = await claimsIn(region, deps, signal);
  const created = read.namespaces.filter(
    (one) =>
      isCreatedDuring(following, one) &&
      !isClaimed(one) &&
      !regenerated.has(one.name) &&
      !hasScenario(
        naming(one.name).filter(
          (scenario) => !own.has(scenario) || (isProvided(scenario) && !runsInRecovery(scenario)),
        ),
      ),
  );
  const newcomers = newcomersAmong(created, inSource, policy, scenarios);
  const adopted = newcomers.flatMap(({ namespace, obstacle }) => (obstacle === undefined ? namespace : []));
  // A namespace from just before the failback may still be starting.
  if (isOver && adopted.length === 0) return NOT_FOLLOWING;
  const arrived = read.namespaces.filter(({ name }) =>
    naming(name).some((one) => own.has(one) && runsInRecovery(one)),
  );
  const blocked = indexBy(newcomers, ({ obstacle }) => (obstacle === undefined ? [] : [obstacle]));
  return {
    following: { ...following, cluster: read.clusterUid },
    recovery: { ...read, namespaces: [...new Set([...arrived, ...created])] },
    inRecovery: [...new Set([...arrived.filter(({ hasMoved }) => hasMoved !== true), ...adopted])],
    used: new Set(read.namespaces.flatMap(({ name, isEmpty }) => (isEmpty ? [] : name))),
    problems: [...blocked].map(([obstacle, all]) => {
      const names = all.map(({ namespace }) => namespace.name);
      return sourceLeft(`no scenario for ${firstFew(names, 10)} in ${region}: ${obstacle}`);
    }),
  };
}

/** A policy with this region as its source has the first claim to the namespaces that it selects and may read. */
async function claimsIn(
  region: string,
  { cachedObjective, clusters }: GatherDeps,
  signal: AbortSignal,
): Promise<(namespace: SourceNamespace) => boolean> {
  const { items } = await cachedObjective.list(POLICIES, {}, signal);
  const local = parsedPolicies(items)
    .filter(({ spec }) => spec.source.region === region)
    .map(({ namespace, name, spec }) => ({ spec, access: clusters.region(region, { namespace, name }) }));
  return (one) =>
    local.some(
      ({ spec, access }) =>
        access.kind === 'available' &&
        allows(grantOf(access.cluster), toUse(one.name, 'namespaces')) &&
        tierIndexOf(one, spec) >= 0,
    );
}

async function trustedSource(
  inputs: PolicyInputs,
  deps: GatherDeps,
  signal: AbortSignal,
): Promise<PolicySource | Cause> {
  const { namespace, name, spec, status } = inputs.policy;
  const { region } = spec.source;
  const source = await readRegion(region, () => true, inputs, deps, signal);
  if ('reason' in source) return source;
  const { clusterUid } = source;
  return clusterUid === (status.sourceCluster ?? clusterUid) ||
    clusterUid === inputs.annotations?.[SOURCE_CLUSTER_ANNOTATION]
    ? source
    : {
        reason: 'SourceRebuilt',
        message: `${region} is a new cluster, so new namespaces there are not protected. Once its applications are recovered, run: kubectl -n ${namespace} annotate --overwrite drp ${name} ${SOURCE_CLUSTER_ANNOTATION}=${clusterUid}`,
      };
}

/** Finds the applications that have lost their scenario after a move. @param inSource undefined if it is not trusted */
async function findMoved(
  inSource: readonly SourceNamespace[] | undefined,
  policy: PolicyObject,
  scenarios: readonly ScenarioObject[],
  { clusters, clock }: GatherDeps,
  signal: AbortSignal,
): Promise<readonly SourceNamespace[]> {
  const { namespace, name, spec, status } = policy;
  const access = clusters.region(spec.recovery.region, { namespace, name });
  // A policy that has never read its region may be in a new objective cluster, whose scenarios are yet to be applied.
  if (status.sourceCluster === undefined || access.kind === 'unavailable') return [];
  const naming = scenariosByNamespace(spec.source.region, scenarios);
  const fenced =
    inSource &&
    new Set(inSource.flatMap((one) => (one.isFenced && tierIndexOf(one, spec) >= 0 ? one.name : [])));
  const isWanted = (one: string): boolean => fenced?.has(one) !== false && !hasScenario(naming(one));
  if (fenced !== undefined && ![...fenced].some(isWanted)) return [];
  // The RegionHealth reports why a region does not answer.
  const answer = await answerWithin(clock, FENCE_READ_TIMEOUT, signal, (bounded) =>
    readMoved(access.cluster, policy, isWanted, bounded),
  );
  return answer.kind === 'answered' ? answer.value : [];
}

async function downVerdict(
  region: string,
  { cachedObjective }: GatherDeps,
  signal: AbortSignal,
): Promise<string | undefined> {
  const { verdict } = await regionFacts(region, cachedObjective, signal);
  return verdict === 'Failed' || verdict === 'Unreachable' ? verdict : undefined;
}

type NamespaceFilter = Parameters<typeof readPolicySource>[1];

async function readRegion(
  region: string,
  matters: NamespaceFilter,
  { policy: { namespace, name, spec }, scenarios, inUse }: PolicyInputs,
  deps: GatherDeps,
  signal: AbortSignal,
): Promise<PolicySource | Cause> {
  const access = deps.clusters.region(region, { namespace, name });
  if (access.kind === 'unavailable') return unavailable(access.message);
  const verdict = await downVerdict(region, deps, signal);
  if (verdict !== undefined) return unavailable(`${region} is ${verdict}`);
  const grant = grantOf(access.cluster);
  if (grant?.rules.length === 0)
    return unavailable(
      `RegionHealth ${region} has no access rule for scenarios in ${namespace}: ${remedyOf(grant, `{ scenariosIn: [${namespace}], namespaces: [NAMESPACES], into: [NAMESPACES], hooks: true }`)}`,
    );
  const owners = scenariosByNamespace(region, scenarios);
  const isLocal = (one: ScenarioObject): boolean =>
    [specOf(one).source.region, activeRegionOf(one)].includes(region);
  const isKnown: NamespaceFilter = (one) =>
    !matters(one) ||
    hasScenario(owners(one.name).filter(isLocal)) ||
    whyIgnored(one, spec.namespaces?.ignore) !== undefined ||
    ((tierIndexOf(one, spec) < 0 || hasScenario(owners(one.name))) &&
      inUse.get(region)?.has(one.name) === true);
  const source = await orError(
    readPolicySource(access.cluster, isKnown, deps.clock.now(), signal),
    KubeError,
  );
  if (source instanceof KubeError) return unavailable(source.message);
  // What shares a namespace with a regional installation decides its coverage, so that is read each time.
  const used = source.namespaces.filter(({ isEmpty, regional }) => !isEmpty && regional === undefined);
  inUse.set(region, new Set(used.map((one) => one.name)));
  return source;
}
