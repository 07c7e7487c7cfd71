/** Reads the inputs for evaluating one region: the RegionHealth, then its API server and probes in parallel. */
import type { KubeObject } from '../../api/object.ts';
import { parseResource } from '../../api/v1alpha1/parse.ts';
import {
  type RegionHealthSpec,
  type RegionHealthStatus,
  regionHealthKind,
} from '../../api/v1alpha1/region-health.ts';
import type { Clock, Instant, Tick } from '../../domain/base/time.ts';
import {
  acceptedClusterUid,
  describeAbsent,
  knownClusterUid,
} from '../../domain/executions/health/cluster-identity.ts';
import type { ProbeOutcome } from '../../domain/executions/health/probe-history.ts';
import { type HealthRules, rulesOf } from '../../domain/executions/health/thresholds.ts';
import type { Cluster, ClusterAccess } from '../../system/kube/cluster.ts';
import type { Key } from '../../system/kube/controller/reconciler.ts';
import { REGIONS } from '../../system/kube/resource-types.ts';
import type { Prober } from '../../system/probes/prober.ts';
import { type ControlPlaneCheck, checkControlPlane, NOT_QUERIED, type NodeWatch } from './control-plane.ts';
import { type PlannedProbe, planProbes } from './probe-plan.ts';

/** A RegionHealth after reading and validation. */
export type Subject =
  | { readonly kind: 'gone' }
  | {
      /** Neither is checked. An `absent` region has no cluster. */
      readonly kind: 'invalid' | 'absent';
      readonly object: KubeObject;
      readonly generation: number;
      readonly status: RegionHealthStatus;
      readonly message: string;
    }
  | ValidSubject;

export interface ValidSubject {
  readonly kind: 'valid';
  readonly object: KubeObject;
  readonly generation: number;
  readonly spec: RegionHealthSpec;
  readonly status: RegionHealthStatus;
  readonly rules: HealthRules;
  readonly probes: readonly PlannedProbe[];
}

/** The results of one observation. */
export interface RegionCheckResults {
  /** When the observation began. */
  readonly at: Tick;
  /** The same moment on the wall clock, for reporting. */
  readonly begun: Instant;
  readonly access: ClusterAccess;
  readonly controlPlane: ControlPlaneCheck;
  /** The UID of the cluster that a user has accepted as the region, if any. */
  readonly acceptedUid?: string | undefined;
  readonly probes: readonly { readonly probe: PlannedProbe; readonly outcome: ProbeOutcome }[];
  /** The names of the probes whose application is fenced in the region. Default: none. */
  readonly fencedProbes?: readonly string[];
  /** A region that should be running an application is never idle, even if its Pods vanished with its nodes. */
  readonly hasActiveScenario?: boolean;
}

/** @throws KubeError when the objective cluster cannot be read */
export async function readSubject(key: Key, objective: Cluster, signal: AbortSignal): Promise<Subject> {
  const object = await objective.get(REGIONS, key, signal, { isUrgent: true });
  if (object === undefined || object.metadata.deletionTimestamp !== undefined) return { kind: 'gone' };
  const parsed = parseResource(object, regionHealthKind);
  const { generation, status } = parsed;
  const invalid = (message: string): Subject => ({ kind: 'invalid', object, generation, status, message });
  if (parsed.kind === 'invalid') return invalid(parsed.message);
  const { spec } = parsed;
  if (spec.clusterRef === undefined)
    return { kind: 'absent', object, generation, status, message: describeAbsent(key.name) };
  const rules = rulesOf(spec);
  if (rules.kind === 'invalid') return invalid(rules.message);
  const probes = planProbes(spec);
  if (typeof probes === 'string') return invalid(probes);
  return { kind: 'valid', object, generation, spec, status, rules: rules.rules, probes };
}

/**
 * Checks the API server and runs the probes in parallel. Never takes longer than the longest of their timeouts.
 * @param watch the region's node watch, or undefined if there is no client
 */
export async function checkRegion(
  subject: ValidSubject,
  access: ClusterAccess,
  watch: NodeWatch | undefined,
  { clock, probes: prober }: { readonly clock: Clock; readonly probes: Prober },
  signal: AbortSignal,
): Promise<RegionCheckResults> {
  const { rules, object } = subject;
  const [at, begun] = [clock.tick(), clock.now()];
  const runProbe = async (probe: PlannedProbe) => ({
    probe,
    outcome: await prober(probe.target, rules.probeTimeout, signal),
  });
  const detail = access.kind === 'unavailable' ? access.message : 'there is no client yet';
  const notQueried: ControlPlaneCheck = { ...NOT_QUERIED, kind: 'silent', detail };
  const [controlPlane, probes] = await Promise.all([
    watch === undefined
      ? notQueried
      : checkControlPlane(watch, knownClusterUid(object), clock, rules.controlPlaneTimeout, signal),
    Promise.all(subject.probes.map(runProbe)),
  ]);
  return { at, begun, access, controlPlane, probes, acceptedUid: acceptedClusterUid(object) };
}
