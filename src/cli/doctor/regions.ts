/** Whether each region can be reached and judged, by the conditions of its RegionHealth. Pure. */
import type { Condition } from '../../api/v1alpha1/common.ts';
import type { RegionHealthReason } from '../../api/v1alpha1/reasons/region-health.ts';
import type { QuorumStatus } from '../../api/v1alpha1/region-health-quorum.ts';
import { STANDING_WORDS } from '../../domain/health/explain-quorum.ts';
import type { RegionObject } from '../../domain/overview/facts.ts';
import { type Finding, good } from './finding.ts';

const KUBECONFIG = 'correct the kubeconfig in its Secret: it is picked up at once';
const REMEDIES: Readonly<Partial<Record<RegionHealthReason, string>>> = {
  InvalidSpec: 'correct the field that is named',
  RegionFailed: 'see antipode status for what waits for you',
  KubeconfigInvalid: KUBECONFIG,
  Unauthorized: KUBECONFIG,
  NoAnswer: 'bring the API server back, or correct its address in the kubeconfig',
  Forbidden: 'give the account of the kubeconfig the roles of the chart in that region',
  NotReady: 'wait, or see why the API server is not ready',
  CredentialsExpireSoon: 'make a new kubeconfig and replace it in its Secret',
  CredentialsExpired: 'make a new kubeconfig and replace it in its Secret',
  OpenToAll: 'set spec.access',
  NoZonesSeen: 'let the account of the kubeconfig list nodes, and label them with region and zone',
  AnotherCluster:
    'put the right kubeconfig back; if the cluster was made anew, label its nodes with the region',
  ObserverIsolated: 'check the network of the objective cluster',
  TooFewObservers: 'mend the observers that are named; until then only a person starts a failover',
  WaitingForObservers: 'ask again in a moment',
  NoProbePassedYet: 'correct the probe, or deploy what it asks',
};

/** What does not keep a region from being watched. */
const TO_LOOK_AT: ReadonlySet<string> = new Set(['OpenToAll', 'RegionDegraded', 'NoProbePassedYet']);

export function checkRegions(regions: readonly RegionObject[]): readonly Finding[] {
  if (regions.length === 0)
    return [
      {
        state: 'Wrong',
        about: 'regions',
        message: 'there is no RegionHealth',
        remedy: 'declare the source and the recovery region',
      },
    ];
  return regions.flatMap((region) => [
    ...checkRegion(region),
    ...checkQuorum(region.name, region.status.quorum),
  ]);
}

function checkRegion({ name, status: { conditions = [], verdict } }: RegionObject): readonly Finding[] {
  const about = `region ${name}`;
  const found = conditions.filter(({ status }) => status !== 'True').map((one) => findingOf(about, one));
  if (found.length > 0) return found;
  const remedy = 'see whether an operator leads';
  return conditions.length === 0
    ? [{ state: 'Wrong', about, message: 'nobody has looked at it yet', remedy }]
    : [good(about, `${verdict}, reached with credentials that last`)];
}

/** That there are too few is said by a condition. */
function checkQuorum(region: string, quorum: QuorumStatus | undefined): readonly Finding[] {
  if (quorum === undefined || quorum.available < quorum.required) return [];
  const { available, required, views } = quorum;
  const about = `observers of ${region}`;
  const count = `${available} of ${views.length} count, ${required} must agree`;
  const missing = views.filter(({ standing }) => standing !== 'Counts');
  if (missing.length === 0) return [good(about, count)];
  return missing.map(({ name, standing, message }) => ({
    state: 'Look',
    about,
    message: `${name} ${STANDING_WORDS[standing]}; ${count}`,
    remedy: message,
  }));
}

const findingOf = (about: string, { type, status, reason, message }: Condition): Finding => ({
  state: status === 'Unknown' || TO_LOOK_AT.has(reason) ? 'Look' : 'Wrong',
  about,
  message: `${type}: ${message}`,
  remedy: remedyOf(reason, about),
});

const remedyOf = (reason: string, about: string): string =>
  Object.entries(REMEDIES).find(([known]) => known === reason)?.[1] ??
  `see kubectl describe ${about.replace('region', 'regionhealth')}`;
