/** What `True` means for each condition, and what it does not show. The page of reasons starts each kind with these. */
import type { DRScenarioCondition } from '../../src/api/v1alpha1/reasons/dr-scenario.ts';

export interface ConditionMeaning {
  readonly evidence: string;
  /** What a reader might wrongly conclude from `True`. */
  readonly notShown?: string;
}

export type Conditions = Readonly<Record<string, ConditionMeaning>>;

const onlyFalse = (problem: string): ConditionMeaning => ({
  evidence: `Never True. It is False while ${problem}, and absent at other times.`,
});

export const scenarioConditions: Readonly<Record<DRScenarioCondition, ConditionMeaning>> = {
  Ready: {
    evidence: 'The spec is in effect, and the phase is Protected or BackedUp. GitOps tools wait for this.',
    notShown: 'With the reason RecoveryInDoubt, that a recovery would succeed.',
  },
  Accepted: {
    evidence: "The spec passed validation and the regions' access rules.",
    notShown: 'That an edit is in effect. A capture must validate it first.',
  },
  Protected: {
    evidence:
      'A recovery point was read back from the store, and matched the source within the RPO. The phase is not AtRisk.',
    notShown: 'That a DR test has passed. See Proven.',
  },
  BackedUp: {
    evidence:
      'A recovery point was read back, and meets the RPO. It replaces `Protected` while the recovery region has no cluster.',
    notShown: 'That the application could be restored in a new cluster. A DR test shows that.',
  },
  Replicated: {
    evidence: 'The last capture was verified, or found the source unchanged.',
    notShown: 'That the next capture is on time.',
  },
  VolumeDataProtected: {
    evidence: 'The newest point has a copy of each PVC, and the recovery region has restored such a copy.',
    notShown:
      'That the newest copy of each PVC was restored. The evidence can be an earlier one, or a sample.',
  },
  ReplicatorsReady: {
    evidence: 'Every replicator reported a replica and a lag, and no warning.',
    notShown: 'That the lag meets the RPO, or that a Job or webhook reports the truth.',
  },
  SourceIntact: {
    evidence: 'A mass deletion was confirmed or undone. It is absent until the first one.',
    notShown: 'That smaller deletions were intended.',
  },
  Feasible: {
    evidence: 'A dry run in the recovery cluster finished, and no preflight check has a finding.',
    notShown: 'Anything about the skipped objects in its message, or that external dependencies exist.',
  },
  Proven: {
    evidence: 'The last DR test passed in the current recovery region, and a Pod is known to have run.',
    notShown: 'That the test is recent, if no tests are scheduled. The contents of PVCs that no check read.',
  },
  DNSReady: {
    evidence: 'The name servers return the active region for every record, and each has an ownership record.',
    notShown: 'That external-dns is running with that owner ID. It is not updated during a move.',
  },
  AutomaticFailover: {
    evidence:
      'A failure of the source would be detected and no safety rule blocks a failover, or one has started.',
    notShown: 'That the failover would succeed. See Feasible, DNSReady and Proven.',
  },
  StandbyReady: {
    evidence: 'The last sync applied every standby object, with no conflict or difference left.',
    notShown: 'That the workloads start.',
  },
  Closable: {
    evidence: 'Both regions confirmed the RBAC permissions for fencing.',
    notShown: 'That the regions are reachable now. The last result is kept.',
  },
  Fenced: {
    evidence:
      'The previous region enforces the fence, and has neither a Pod of the application nor a lost node.',
    notShown:
      'The state of a region that became unreachable after it was fenced, or of a retired or disconnected one.',
  },
  RegionalCopyReady: {
    evidence: "The recovery region's copy of the point was intact, and matched the pre-filled volumes.",
    notShown: 'That a refresh in progress can finish without the store.',
  },
  Immutable: {
    evidence: 'The bucket accepted a lock for every file of the point in the message.',
    notShown: 'That a newer point is locked yet, or that no user may bypass a Governance lock.',
  },
  MovesRecorded: {
    evidence:
      'The records of moves in the store can be read and written. It is absent until the first problem.',
    notShown: 'That no record was deleted.',
  },
  RegionsIndependent: onlyFalse('both regions have the same `spec.region`'),
};

export const policyConditions: Conditions = {
  Ready: {
    evidence: 'The source region was just read, and every generated scenario was applied.',
    notShown: 'That the scenarios are protected.',
  },
  ScenariosHealthy: {
    evidence: 'Every generated scenario that is in use is protected, and reports no problem.',
    notShown: 'That a preflight check or a DR test has run.',
  },
  Covered: {
    evidence: 'Every namespace, bound PVC and added object is protected or ignored.',
    notShown: 'Anything about namespaces that the access rules hide, or that a recovery would succeed.',
  },
  RetentionValid: onlyFalse('`retention.maxAge` is too short'),
};

export const executionConditions: Conditions = {
  Admitted: {
    evidence: 'The safety rules held at the start, and the recovery point was read and planned.',
    notShown: 'That the rules still hold.',
  },
  Complete: {
    evidence: 'Every step succeeded, or you skipped it.',
    notShown: 'That a Pod ran, or that PVCs without a copy have data.',
  },
  Serving: {
    evidence:
      'A Pod is known to have run, and a DNS record was switched to a ready backend. Without records, all long-running workloads became ready.',
    notShown: 'With the reason PodsReady, that a request succeeded. That the application is still up.',
  },
};

export const regionConditions: Conditions = {
  Accepted: {
    evidence: 'The spec is valid, and the kubeconfig could be loaded.',
    notShown: 'That the credentials work.',
  },
  Reachable: {
    evidence: 'The API server answered `/readyz`, and its nodes could be read.',
    notShown: 'Permissions for anything else.',
  },
  CredentialsCurrent: {
    evidence: 'The credentials are renewed automatically, or do not expire soon.',
    notShown: 'That they work while the API server is unreachable.',
  },
  AccessRestricted: {
    evidence: "The region has `spec.access`, or is open to no other namespaces than the administrators'.",
    notShown: 'That the rules are narrow.',
  },
  Discovered: {
    evidence: 'Nodes of the region have been seen in this cluster.',
    notShown: 'That those nodes still exist.',
  },
  Healthy: {
    evidence: 'The API server is reachable, no zone is impaired, and no counted probe fails.',
    notShown: 'That users are served, if there are no probes or the application is fenced.',
  },
  Quorate: {
    evidence: 'At least `quorum.required` clusters have a fresh view that would detect an outage.',
    notShown: 'That the observers are in different regions.',
  },
};
