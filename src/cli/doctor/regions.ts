/** Checks the regions and the scenarios from the status that the operator gave them. Pure. */
import type { Condition } from '../../api/v1alpha1/common.ts';
import type { RegionHealthReason } from '../../api/v1alpha1/reasons/region-health.ts';
import type { QuorumStatus } from '../../api/v1alpha1/region-health-quorum.ts';
import { counted } from '../../domain/base/first-few.ts';
import { VOTER_STATE_PHRASES } from '../../domain/executions/health/quorum.ts';
import {
  gatherScenarioFacts,
  isLost,
  type OverviewFacts,
  type RegionObject,
  type ScenarioFacts,
  scenarioKeyOf,
} from '../../domain/records/scenario/facts.ts';
import { problemsOf } from '../../domain/views/overview/assess.ts';
import { commandOf } from '../../domain/views/overview/causes.ts';
import { isOut } from '../../domain/views/overview/outage.ts';
import { type Finding, finding, good } from './finding.ts';

const KUBECONFIG = "correct the kubeconfig in its Secret, or the region's trust in the operator's identity";
const IDENTITY = "repair the operator's identity (chart value regionIdentities)";
const RENEW =
  'run kubectl dr region add REGION --context CONTEXT --auth token, which installs a token that does not expire';
const REMEDIES: Readonly<Partial<Record<RegionHealthReason, string>>> = {
  InvalidSpec: 'correct the field named in the message',
  RegionFailed: 'run kubectl dr status -A for the next step of each scenario',
  KubeconfigInvalid: KUBECONFIG,
  IdentityUnavailable: IDENTITY,
  CredentialsNotRenewed: IDENTITY,
  Unauthorized: KUBECONFIG,
  NoAnswer: 'restore the API server, or correct its address in the kubeconfig',
  Forbidden: "grant the kubeconfig's ServiceAccount the chart's RBAC roles in that region",
  NotReady: 'wait, or see why the API server is not ready',
  CredentialsExpireSoon: RENEW,
  CredentialsExpired: RENEW,
  OpenToAll: 'remove * from the chart value access.administrators, or set spec.access',
  NoZonesSeen:
    "allow the kubeconfig's ServiceAccount to list nodes, and label the nodes with their region and zone",
  AnotherCluster:
    'restore the correct kubeconfig; if the cluster was rebuilt, run kubectl dr region add with --replace',
  ObserverIsolated: 'check the network of the objective cluster',
  TooFewObservers: 'fix the observers named in the message; until then, failover must be started manually',
  WaitingForObservers: 'run doctor again in a moment',
  ScaledToZero: 'run a DR test to check that its autoscaler adds nodes',
  AgentUnresponsive:
    'check its Pod in the region: kubectl logs -n antipode-system -l app.kubernetes.io/component=fence-agent',
  AgentMissing: "upgrade the region's chart, with bothWays=true",
  BucketKeyInRegion:
    'enable a token service (STS), or use a second key or a workload identity: see "Credentials in the regions" in docs/configure/bucket.md',
  NoBucket: 'set the chart value store.s3, store.azure or store.gcs',
  NoProbePassedYet: 'correct the probe, or deploy the endpoint that it checks',
};

/** Reasons that are only warnings, because the region is still monitored. */
const WARNING_REASONS: ReadonlySet<string> = new Set(['OpenToAll', 'RegionDegraded', 'NoProbePassedYet']);

export function checkRegions(regions: readonly RegionObject[]): readonly Finding[] {
  if (regions.length === 0) {
    const remedy = 'run kubectl dr region add for the source region and for the recovery region';
    return [finding('Wrong', 'regions', 'there is no RegionHealth', remedy)];
  }
  return regions.flatMap((region) => [
    ...checkRegion(region),
    ...checkQuorum(region.name, region.status.quorum),
  ]);
}

function checkRegion(region: RegionObject): readonly Finding[] {
  const { name } = region;
  const { conditions = [], verdict } = region.status;
  const about = `region ${name}`;
  // A region is unreachable because it has failed, but otherwise unhealthy because it is unreachable.
  const cause = isLost(region) ? 'Healthy' : 'Reachable';
  const found = conditions
    .filter(({ status, reason }) => status !== 'True' || reason === 'BucketKeyInRegion')
    .filter(({ type }) => !(type === 'SelfFencing' && isOut(region)))
    .toSorted((a, b) => Number(b.type === cause) - Number(a.type === cause))
    .map((one) => ({
      ...findingOf(about, one),
      ...(isOut(region) && ['Healthy', 'Reachable'].includes(one.type) && { outage: name }),
    }));
  if (found.length > 0) return found;
  const remedy = 'check that the operator is running';
  return conditions.length === 0
    ? [{ state: 'Wrong', about, message: 'the operator has not checked it yet', remedy }]
    : [good(about, `${verdict}; the API server is reachable and the credentials are valid`)];
}

/** A lost quorum is already reported by the Quorate condition. */
function checkQuorum(region: string, quorum: QuorumStatus | undefined): readonly Finding[] {
  if (quorum === undefined || quorum.available < quorum.required) return [];
  const { available, required, views } = quorum;
  const about = `observers of ${region}`;
  const count = `${available} of ${views.length} can vote, ${required} required`;
  const missing = views.filter(({ standing }) => standing !== 'Counts');
  if (missing.length === 0) return [good(about, count)];
  return missing.map(({ name, standing, message }) => ({
    state: 'Look',
    about,
    message: `${name} ${VOTER_STATE_PHRASES[standing]}; ${count}`,
    remedy: message,
  }));
}

const findingOf = (about: string, { type, status, reason, message }: Condition): Finding => ({
  state: status === 'Unknown' || type === 'SelfFencing' || WARNING_REASONS.has(reason) ? 'Look' : 'Wrong',
  about,
  message: `${type === 'Healthy' && status === 'False' ? 'Not healthy' : type}: ${message}`,
  remedy: remedyOf(reason, about),
});

const remedyOf = (reason: string, about: string): string =>
  Object.entries(REMEDIES).find(([known]) => known === reason)?.[1] ??
  `see kubectl describe ${about.replace('region', 'regionhealth')}`;

/** Turns the problems of scenarios into findings. */
export function checkScenarios(facts: OverviewFacts): readonly Finding[] {
  const { scenarios } = facts;
  const findings = scenarios.flatMap((scenario) => checkScenario(gatherScenarioFacts(scenario, facts)));
  const unhealthy = new Set(findings.map(({ about }) => about)).size;
  const healthy = scenarios.length - unhealthy;
  return [
    ...findings,
    ...(healthy === 0 && unhealthy > 0
      ? []
      : [good('scenarios', `${counted(healthy, 'scenario')} without findings`)]),
  ];
}

function checkScenario(facts: ScenarioFacts): readonly Finding[] {
  const { namespace, name } = facts.scenario;
  const scenario = scenarioKeyOf(facts.scenario);
  return problemsOf(facts)
    .filter(({ severity, isRisk }) => severity !== 'Info' || isRisk)
    .map(({ severity, reason, cause, why = '', next, remedy, outage }) => ({
      state: severity === 'Warning' || severity === 'Notice' ? 'Look' : 'Wrong',
      about: `scenario ${scenario}`,
      scenario,
      reason,
      cause,
      message: why,
      remedy:
        remedy === undefined
          ? (next ?? `see kubectl dr status ${name} -n ${namespace}`)
          : `${next} (kubectl dr ${commandOf({ remedy, name, namespace })})`,
      outage,
    }));
}
