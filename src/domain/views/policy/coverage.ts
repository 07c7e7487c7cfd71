/** Classifies every namespace and PVC of a region as protected, ignored on purpose, or not protected. Pure. */
import { type ObjectRef, refKey } from '../../../api/object.ts';
import { SCENARIO_LABEL } from '../../../api/ownership.ts';
import {
  type DRPolicySpec,
  MAX_COVERAGE_ENTRIES,
  type RegionCoverage,
} from '../../../api/v1alpha1/dr-policy.ts';
import { firstFew } from '../../base/first-few.ts';
import type { Instant } from '../../base/time.ts';
import { WHY_REGIONAL } from '../../data/platform/regional.ts';
import { isDataRequested } from '../../data/volumes/data-at-risk.ts';
import { decideOwners, type Standing, standsForNamespace } from '../../executions/ownership/owners.ts';
import { adoptionPolicyOf } from '../../graph/gitops/adoption.ts';
import { exclusionMatcher, patternMatcher } from '../../graph/selection/exclusion.ts';
import { CHECK_NAMESPACE, MOVER_NAMESPACE } from '../../objects/own-names.ts';
import {
  activeRegionOf,
  gatherScenarioFacts,
  isRejected,
  orientedSpecOf,
  type RegionObject,
  type ScenarioObject,
  scenarioKeyOf,
  specOf,
} from '../../records/scenario/facts.ts';
import { replicatorsOf } from '../../records/scenario/replicator-subjects.ts';
import { type Risk, risksOf } from '../overview/assess.ts';
import { capturedPvcs } from '../region/member-predictions.ts';
import type { PolicyObject } from '../region/plan.ts';
import {
  hasScenario,
  isGeneratedBy,
  type SourceNamespace,
  scenariosByNamespace,
  tierIndexOf,
  whyDataIgnored,
  whyIgnored,
} from './generate.ts';

type Verdict = { readonly state: 'Protected' } | Omit<RegionCoverage['entries'][number], 'name'>;

const PROTECTED: Verdict = { state: 'Protected' };
const ignored = (message: string): Verdict => ({ state: 'Ignored', message });
const unprotected = (message: string): Verdict => ({ state: 'Unprotected', message });

/** Several scenarios may share a namespace. */
const best = (verdicts: readonly Verdict[]): Verdict | undefined =>
  (['Protected', 'Ignored', 'Unprotected'] as const).flatMap((state) =>
    verdicts.filter((one) => one.state === state),
  )[0];

/** What a scenario that names a namespace of the policy's region does for it. `Incoming`: it would recover into it. */
type Role = 'Owner' | 'Partial' | 'Suspended' | 'Replaced' | 'Incoming';

function roleIn(
  { spec: policy }: PolicyObject,
  scenario: ScenarioObject,
  standing: Standing | undefined,
): Role {
  const { source, suspend } = specOf(scenario);
  if (![source.region, activeRegionOf(scenario)].includes(policy.source.region)) return 'Incoming';
  if (standing?.owner !== undefined && standing.state !== 'RunsElsewhere') return 'Replaced';
  if (suspend) return 'Suspended';
  return standsForNamespace(scenario, policy.template?.resources) ? 'Owner' : 'Partial';
}

/** The name alone does not show that the namespace has a standby or the leftovers of that application. */
function reservedFor(scenario: ScenarioObject, { isEmpty, isFenced, labels }: SourceNamespace): Verdict {
  const spec = specOf(scenario);
  const expectsCopy =
    scenario.status.standby !== undefined ||
    adoptionPolicyOf(spec) !== 'Identical' ||
    replicatorsOf(spec).length > 0;
  return isEmpty || isFenced || expectsCopy || labels[SCENARIO_LABEL] !== undefined
    ? ignored(`its name is reserved for an application from ${spec.source.region}`)
    : unprotected(
        `an application from ${spec.source.region} would be recovered into it: map that to another namespace with a transform, or add this one to namespaces.ignore if it is its standby`,
      );
}

/** @param pvcs the bound PVCs, as `namespace/name` */
export function coverageOf(
  policy: PolicyObject,
  namespaces: readonly SourceNamespace[],
  pvcs: readonly string[],
  scenarios: readonly ScenarioObject[],
  now: Instant,
  regions: readonly RegionObject[] = [],
): RegionCoverage {
  const facts = { now, regions, scenarios, executions: [] };
  const gaps = new Map(scenarios.map((one) => [one, risksOf(gatherScenarioFacts(one, facts))]));
  const { region } = policy.spec.source;
  const naming = scenariosByNamespace(region, scenarios);
  const { standings } = decideOwners(scenarios);
  const roleOf = (scenario: ScenarioObject): Role =>
    roleIn(policy, scenario, standings.get(scenarioKeyOf(scenario)));
  const withRole = (namespace: string, ...roles: readonly Role[]) =>
    naming(namespace).filter((scenario) => roles.includes(roleOf(scenario)));
  const owners = (namespace: string) => withRole(namespace, 'Owner');
  const ofScenario = (scenario: ScenarioObject): Verdict => {
    // The preview of a region's failover relies on the coverage while its source is lost.
    const gap = gaps
      .get(scenario)
      ?.find((one) => one.pvcs === undefined && one.kind !== 'NoStandby' && one.kind !== 'SourceLost');
    if (gap === undefined) return PROTECTED;
    return unprotected(
      scenario.namespace === policy.namespace
        ? `scenario ${scenario.name}: ${gap.message}`
        : 'its scenario, in another namespace, does not protect it',
    );
  };
  const rejected = new Map(
    scenarios
      .filter((one) => isGeneratedBy(policy)(one) && isRejected(one))
      .flatMap((one) => one.spec.resources.namespaces.map((name) => [name, [one]] as const)),
  );
  const ofNamespace = (namespace: SourceNamespace): Verdict => {
    const owned = best(owners(namespace.name).map(ofScenario));
    if (owned !== undefined) return owned;
    const why = whyIgnored(namespace, policy.spec.namespaces?.ignore);
    if (why !== undefined) return ignored(why);
    if (hasScenario(withRole(namespace.name, 'Partial')))
      return unprotected(
        'its scenarios select only some of its workloads: widen spec.resources of one, or add it to namespaces.ignore if the rest needs no protection',
      );
    const [incoming] = withRole(namespace.name, 'Incoming');
    return (
      best(
        [...withRole(namespace.name, 'Suspended'), ...(rejected.get(namespace.name) ?? [])].map(ofScenario),
      ) ??
      (incoming === undefined ? withoutScenario(namespace, policy.spec) : reservedFor(incoming, namespace))
    );
  };
  const ofNamespaces = new Map(namespaces.map((namespace) => [namespace.name, ofNamespace(namespace)]));
  const { namespaces: { ignore } = {}, objects } = policy.spec;
  const namesWhere = (test: (one: SourceNamespace) => boolean) =>
    new Set(namespaces.filter(test).map(({ name }) => name));
  // That a namespace belongs to the cluster does not show that its data may be lost.
  const supplied = namesWhere(
    (one) => whyIgnored(one, ignore) !== undefined && whyDataIgnored(one, ignore) === undefined,
  );
  const withGuests = namesWhere(({ regional }) => (regional?.others.length ?? 0) > 0);
  // Antipode's own temporary PVCs come and go with every copy.
  const temporary = [MOVER_NAMESPACE, CHECK_NAMESPACE].filter((name) => !withGuests.has(name));
  const ofSuppliedPvc = (pvc: string, namespace: string): Verdict => {
    const ref = pvcRefOf(pvc);
    if (patternMatcher(objects?.ignore)(ref)) return ignored('it is listed in objects.ignore');
    const holders = withRole(namespace, 'Partial').filter(({ status }) =>
      status.volumes?.some(({ claim }) => claim === refKey(ref)),
    );
    return (
      best(
        holders.map((one) =>
          ofScenario(one).state === 'Protected' ? ofPvc(pvc, one, gaps.get(one)) : ofScenario(one),
        ),
      ) ??
      unprotected(
        'no scenario copies its data: name its namespace in namespaces.include, or add that to namespaces.ignore if the data may be lost',
      )
    );
  };
  const ofPvcs = new Map(
    [
      ...new Set([
        ...pvcs.filter((pvc) => !temporary.some((own) => pvc.startsWith(`${own}/`))),
        // Adds the restored copies that are in use, which a list of PVCs cannot tell from the unused ones.
        ...capturedPvcs(scenarios.filter((one) => roleOf(one) === 'Owner' && activeRegionOf(one) === region)),
      ]),
    ].flatMap((pvc) => {
      const [namespace = ''] = pvc.split('/');
      const inherited = ofNamespaces.get(namespace);
      if (inherited?.state === 'Ignored' && supplied.has(namespace))
        return [[pvc, ofSuppliedPvc(pvc, namespace)] as const];
      const own = owners(namespace).filter(
        (one) => activeRegionOf(one) === region && ofScenario(one).state === 'Protected',
      );
      const verdict =
        inherited?.state === 'Protected'
          ? (best(own.map((one) => ofPvc(pvc, one, gaps.get(one)))) ??
            ignored('its application runs in another region'))
          : inherited;
      return verdict === undefined ? [] : [[pvc, verdict] as const];
    }),
  );
  for (const [pvc, { state }] of ofPvcs) {
    const [namespace = ''] = pvc.split('/');
    if (state === 'Unprotected' && ofNamespaces.get(namespace)?.state === 'Protected')
      ofNamespaces.set(namespace, unprotected(`its PVC ${pvc} is not protected`));
  }
  const entries = [...ofNamespaces, ...ofPvcs].flatMap(([name, verdict]) =>
    verdict.state === 'Protected' ? [] : { name, ...verdict },
  );
  const lacksRecoveryCluster = (name: string): boolean =>
    owners(name.replace(/\/.*/, '')).some(({ status }) => status.noStandby === true);
  return {
    namespaces: countsOf(ofNamespaces, lacksRecoveryCluster),
    pvcs: countsOf(ofPvcs, lacksRecoveryCluster),
    entries: entries.toSorted((a, b) => b.state.localeCompare(a.state)).slice(0, MAX_COVERAGE_ENTRIES),
  };
}

function withoutScenario(namespace: SourceNamespace, spec: DRPolicySpec): Verdict {
  if (namespace.isEmpty) return ignored('it has no workload, PVC or settings');
  if (namespace.isFenced)
    return unprotected(
      'it is fenced and has no scenario: get that from the store with kubectl dr export, and apply it',
    );
  if (namespace.regional !== undefined && tierIndexOf(namespace, spec) < 0) {
    const { owner, others } = namespace.regional;
    const names = others.map((key) => key.replace(/^.*\//, '').slice(0, 40));
    return unprotected(
      others.length === 0
        ? `it runs an add-on that a copy would break, because ${WHY_REGIONAL[owner]}: add it to namespaces.ignore, or name it in namespaces.include to copy and fence it anyway`
        : `${firstFew(names, 2)} runs beside an add-on that is not copied, because ${WHY_REGIONAL[owner]}: move one of them, write a scenario with a labelSelector, or add the namespace to namespaces.ignore`,
    );
  }
  return unprotected(
    tierIndexOf(namespace, spec) < 0
      ? 'no scenario or tier selects it: label it, or add it to namespaces.ignore'
      : `its scenario has not been created${namespace.isStarting === true ? ', because its workloads are starting' : ''}`,
  );
}

function pvcRefOf(pvc: string): ObjectRef {
  const [namespace = '', name = ''] = pvc.split('/');
  return { group: '', kind: 'PersistentVolumeClaim', namespace, name };
}

function ofPvc(pvc: string, scenario: ScenarioObject, gaps: readonly Risk[] = []): Verdict {
  const spec = orientedSpecOf(scenario);
  const ref = pvcRefOf(pvc);
  if (exclusionMatcher(spec.resources)(ref) || !isDataRequested(refKey(ref), spec.replication.volumes))
    return ignored('its scenario excludes it');
  const { strategy = 'Exclude' } = scenario.status.volumes?.find(({ claim }) => claim === refKey(ref)) ?? {};
  if (strategy === 'Exclude')
    return unprotected("its data is in no recovery point: see its scenario's status");
  return gaps.some(({ pvcs }) => pvcs?.includes(pvc))
    ? unprotected("its copy is not known to be usable: see its scenario's status")
    : PROTECTED;
}

function countsOf(
  verdicts: ReadonlyMap<string, Verdict>,
  lacksRecoveryCluster: (name: string) => boolean,
): RegionCoverage['namespaces'] {
  const named = (wanted: Verdict['state']): readonly string[] =>
    [...verdicts].flatMap(([name, { state }]) => (state === wanted ? name : []));
  const covered = named('Protected');
  const backedUp = covered.filter(lacksRecoveryCluster).length;
  return {
    protected: covered.length - backedUp,
    ...(backedUp > 0 && { backedUp }),
    ignored: named('Ignored').length,
    unprotected: named('Unprotected').length,
  };
}
