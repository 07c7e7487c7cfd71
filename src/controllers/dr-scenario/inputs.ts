/** The inputs of one scenario reconcile, read once at its start. */
import type { KubeObject } from '../../api/object.ts';
import type { DRScenarioSpec, DRScenarioStatus } from '../../api/v1alpha1/dr-scenario.ts';
import type { PointStatus } from '../../api/v1alpha1/dr-scenario-points.ts';
import type { Parsed } from '../../api/v1alpha1/parse.ts';
import type { ManagementCluster } from '../../api/v1alpha1/region-health.ts';
import type { Millis } from '../../domain/base/time.ts';
import type { Doubt } from '../../domain/executions/fencing/recorded-moves.ts';
import { describeAbsent } from '../../domain/executions/health/cluster-identity.ts';
import type { RegionFacts } from '../../domain/executions/health/region-facts.ts';
import { newestVerified } from '../../domain/executions/protection/verified-points.ts';
import type { Keyring } from '../../domain/objects/point-format/recovery-key.ts';
import { type AccessPolicy, grantIn, isTenant } from '../../domain/records/access/grant.ts';
import type { AccessFacts } from '../../domain/records/access/spec.ts';
import type { PublishedRecord } from '../../recovery/dns/external-dns.ts';
import type { ScenarioIdentity } from '../../replication/scenario.ts';
import type { SlotRequest } from '../../system/runtime/slots.ts';
import type { ExecutionView } from '../executions.ts';
import type { KnownPoints } from '../recovery-point/known-points.ts';

export interface RegionView extends RegionFacts {
  readonly providerRegion: string;
  /** For how long it may be unreachable before its scenarios report that. */
  readonly lostAfter: Millis;
  readonly managementCluster?: ManagementCluster;
}

export interface ScenarioInputs {
  readonly kind: 'present';
  readonly object: KubeObject;
  readonly parsed: Parsed<DRScenarioSpec, DRScenarioStatus>;
  /** Why the spec has no lasting store. Otherwise `parsed` names the store, also if the user did not. */
  readonly storeProblem?: string | undefined;
  readonly regions: ReadonlyMap<string, RegionView>;
  readonly objectiveRegion: string | undefined;
  readonly accessPolicy: AccessPolicy;
  readonly points: KnownPoints;
  /** The installed recovery keys, or why their Secret is invalid. */
  readonly keyring?: Keyring | string | undefined;
  /** How to save the key, if it exists only in the objective cluster. */
  readonly unsavedKey?: string;
  /** Set by `fencingView`. */
  readonly doubt?: Doubt | undefined;
  /** The executions of this scenario. */
  readonly executions: readonly ExecutionView[];
  /** The scenario's published DNS records, by hostname. */
  readonly names: ReadonlyMap<string, PublishedRecord>;
}

/** The newest verified point, whichever region has its volume data. */
export const newestPointOf = ({ points, parsed }: ScenarioInputs): PointStatus | undefined =>
  newestVerified(points.offered) ?? parsed.status.recoveryPoint;

export const lacksRecoveryCluster = (
  { regions }: ScenarioInputs,
  spec: DRScenarioSpec | undefined,
): boolean => spec !== undefined && regions.get(spec.recovery.region)?.isAbsent === true;

/** Describes why the region is known to be down, if it is. */
export function outageOf({ regions }: Pick<ScenarioInputs, 'regions'>, region: string): string | undefined {
  const { verdict, message, isAbsent } = regions.get(region) ?? {};
  if (isAbsent === true) return describeAbsent(region);
  return verdict === 'Unreachable' || verdict === 'Failed'
    ? `${region} is ${verdict}: ${message}`
    : undefined;
}

/** The inputs for checking a spec against the regions' access rules. */
export function accessContextOf(inputs: ScenarioInputs): Omit<AccessFacts, 'source' | 'recovery'> {
  const { object, accessPolicy, regions } = inputs;
  const requester = { namespace: object.metadata.namespace ?? '', policy: accessPolicy };
  const isTenantAnywhere = [...regions].some(([name, { access }]) =>
    isTenant(grantIn(name, access, requester)),
  );
  return { ...requester, isTenantAnywhere };
}

export function identityOf(inputs: ScenarioInputs): ScenarioIdentity {
  const { namespace, name, uid } = inputs.object.metadata;
  return { namespace: namespace ?? '', name, uid: uid ?? '' };
}

const OPEN_POINTS = 4;

/**
 * Bounds the memory of the background jobs that open a whole recovery point.
 * Scenarios share it only if they share a bucket and a recovery region, so one that is down delays no others.
 */
export const pointSlot = (spec: DRScenarioSpec | undefined): SlotRequest => ({
  key: JSON.stringify([spec?.recovery.region, spec?.replication.store], (field, value: unknown) =>
    field === 'prefix' ? undefined : value,
  ),
  limit: OPEN_POINTS,
});
