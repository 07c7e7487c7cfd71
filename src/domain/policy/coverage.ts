/** Classifies every namespace and PVC of a region as protected, ignored on purpose, or not protected. Pure. */
import { refKey } from '../../api/object.ts';
import {
  type DRPolicySpec,
  MAX_COVERAGE_ENTRIES,
  type RegionCoverage,
} from '../../api/v1alpha1/dr-policy.ts';
import { findCondition } from '../conditions.ts';
import { oriented } from '../fencing/reverse-replication.ts';
import { exclusionMatcher } from '../graph/exclusion.ts';
import { activeRegionOf, type ScenarioObject } from '../overview/facts.ts';
import { isDataRequested, summarizePvcData } from '../protection/data-at-risk.ts';
import { specOf } from '../region/order.ts';
import type { PolicyObject } from '../region/plan.ts';
import { type SourceNamespace, scenariosByNamespace, tierIndexOf, whyIgnored } from './generate.ts';

type Verdict = { readonly state: 'Protected' } | Omit<RegionCoverage['entries'][number], 'name'>;

const PROTECTED: Verdict = { state: 'Protected' };
const ignored = (message: string): Verdict => ({ state: 'Ignored', message });
const unprotected = (message: string): Verdict => ({ state: 'Unprotected', message });

/** Several scenarios may share a namespace. */
const best = (verdicts: readonly Verdict[]): Verdict | undefined =>
  (['Protected', 'Ignored', 'Unprotected'] as const).flatMap((state) =>
    verdicts.filter((one) => one.state === state),
  )[0];

/** @param pvcs the bound PVCs, as `namespace/name` */
export function coverageOf(
  policy: PolicyObject,
  namespaces: readonly SourceNamespace[],
  pvcs: readonly string[],
  scenarios: readonly ScenarioObject[],
): RegionCoverage {
  const { region } = policy.spec.source;
  const owners = scenariosByNamespace(region, scenarios);
  const ofScenario = (scenario: ScenarioObject): Verdict => {
    const { spec, status } = scenario;
    if (spec.source.region !== region && activeRegionOf(scenario) !== region)
      return ignored(`its name is reserved for an application from ${spec.source.region}`);
    const accepted = findCondition(status.conditions, 'Accepted');
    const cause =
      findCondition(status.conditions, 'Protected') ?? (accepted?.status === 'False' ? accepted : undefined);
    if (cause?.status === 'True' && !spec.suspend) return PROTECTED;
    return unprotected(
      scenario.namespace === policy.namespace
        ? `scenario ${scenario.name}: ${spec.suspend ? 'it is suspended' : (cause?.message ?? 'it is new')}`
        : 'its scenario, in another namespace, does not meet its RPO',
    );
  };
  const ofNamespaces = new Map(
    namespaces.map((namespace) => {
      const active = owners(namespace.name).filter(({ spec }) => !spec.suspend);
      const isSuspended =
        whyIgnored(namespace, policy.spec.namespaces?.ignore) === undefined && active.length === 0;
      return [
        namespace.name,
        best((isSuspended ? owners(namespace.name) : active).map(ofScenario)) ??
          withoutScenario(namespace, policy.spec),
      ];
    }),
  );
  const ofPvcs = new Map(
    pvcs.flatMap((pvc) => {
      const [namespace = ''] = pvc.split('/');
      const inherited = ofNamespaces.get(namespace);
      const own = owners(namespace).filter(
        (one) => activeRegionOf(one) === region && ofScenario(one).state === 'Protected',
      );
      const verdict =
        inherited?.state === 'Protected'
          ? (best(own.map((one) => ofPvc(pvc, one))) ?? ignored('its application runs in another region'))
          : inherited;
      return verdict === undefined ? [] : [[pvc, verdict] as const];
    }),
  );
  const entries = [...ofNamespaces, ...ofPvcs].flatMap(([name, verdict]) =>
    verdict.state === 'Protected' ? [] : { name, ...verdict },
  );
  return {
    namespaces: countsOf([...ofNamespaces.values()]),
    pvcs: countsOf([...ofPvcs.values()]),
    entries: entries.toSorted((a, b) => b.state.localeCompare(a.state)).slice(0, MAX_COVERAGE_ENTRIES),
  };
}

function withoutScenario(namespace: SourceNamespace, spec: DRPolicySpec): Verdict {
  const why = whyIgnored(namespace, spec.namespaces?.ignore);
  if (why !== undefined || namespace.isEmpty) return ignored(why ?? 'it has no workload, PVC or settings');
  if (namespace.isFenced)
    return unprotected(
      'it is fenced and has no scenario: get that from the store with kubectl dr export, and apply it',
    );
  return unprotected(
    tierIndexOf(namespace, spec) < 0
      ? 'no scenario or tier selects it: label it, or add it to namespaces.ignore'
      : `its scenario has not been created${namespace.isStarting === true ? ', because its workloads are starting' : ''}`,
  );
}

function ofPvc(pvc: string, scenario: ScenarioObject): Verdict {
  const spec = oriented(specOf(scenario), scenario.status.placement);
  const [namespace = '', name = ''] = pvc.split('/');
  const ref = { group: '', kind: 'PersistentVolumeClaim', namespace, name };
  if (exclusionMatcher(spec.resources)(ref) || !isDataRequested(refKey(ref), spec.replication.volumes))
    return ignored('its scenario excludes it');
  const volumes = scenario.status.volumes?.filter(({ claim }) => claim === refKey(ref)) ?? [];
  const summary = summarizePvcData({ volumes }, spec);
  if (summary.copied === 0) return unprotected("its data is in no recovery point: see its scenario's status");
  return summary.unprotected.length === 0
    ? PROTECTED
    : unprotected("its copy is not known to be usable: see its scenario's status");
}

function countsOf(verdicts: readonly Verdict[]): RegionCoverage['namespaces'] {
  const count = (state: Verdict['state']): number => verdicts.filter((one) => one.state === state).length;
  return { protected: count('Protected'), ignored: count('Ignored'), unprotected: count('Unprotected') };
}
