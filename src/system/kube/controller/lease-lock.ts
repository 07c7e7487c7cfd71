/** Stores the leader election record in a coordination.k8s.io Lease. */
import { numberAt, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import {
  fromRfc3339,
  type Instant,
  instant,
  type Millis,
  seconds,
  toRfc3339,
  toSeconds,
} from '../../../domain/base/time.ts';
import type { NamespacedName } from '../../../domain/records/scenario/replicator-subjects.ts';
import { orError } from '../../runtime/deadline.ts';
import type { Cluster, Urgency } from '../cluster.ts';
import { KubeError } from '../errors.ts';
import { LEASES } from '../resource-types.ts';

export interface LeaseRecord {
  /** '' if the lease is not held. */
  readonly holder: string;
  readonly leaseDuration: Millis;
  readonly acquired: Instant;
  readonly renewed: Instant;
  readonly transitions: number;
  /** The name of another lease, without which the holder does no work. */
  readonly parent?: string;
}

/** The record as it was read; `version` is opaque and changes with every write. */
export interface ObservedLease {
  readonly record: LeaseRecord;
  readonly version: string;
}

/** Stores the record. A write succeeds only if the record is unchanged since it was read. */
export interface LeaseLock {
  /** For messages. */
  readonly name: string;
  read(signal: AbortSignal): Promise<ObservedLease | undefined>;
  /** Creates the record if `version` is undefined. @returns the stored record, or undefined on a conflict */
  write(
    record: LeaseRecord,
    version: string | undefined,
    signal: AbortSignal,
  ): Promise<ObservedLease | undefined>;
}

/** A renewal that waited behind the controllers' requests would make a busy leader lose its Lease and exit. */
const URGENT: Urgency = { isUrgent: true };
const PARENT_ANNOTATION = 'antipode.dev/parent-lease';

export function leaseLock(cluster: Cluster, key: NamespacedName): LeaseLock {
  return {
    name: `${key.namespace}/${key.name}`,
    read: async (signal) => {
      const lease = await cluster.get(LEASES, key, signal, URGENT);
      return lease === undefined ? undefined : observed(lease);
    },
    write: async (record, version, signal) => {
      const lease = leaseOf(record, key, version);
      const create = version === undefined;
      const request = create ? cluster.create(lease, signal) : cluster.replace(lease, signal, URGENT);
      const written = await orError(request, KubeError);
      if (!(written instanceof KubeError)) return observed(written);
      // NotFound: it was deleted since it was read. On create it would mean that the namespace is missing.
      if ((create ? ['AlreadyExists'] : ['Conflict', 'NotFound']).includes(written.code)) return undefined;
      throw written;
    },
  };
}

function leaseOf(
  record: LeaseRecord,
  { namespace, name }: NamespacedName,
  resourceVersion: string | undefined,
): KubeObject {
  return {
    apiVersion: 'coordination.k8s.io/v1',
    kind: 'Lease',
    metadata: {
      namespace,
      name,
      ...(resourceVersion !== undefined && { resourceVersion }),
      ...(record.parent !== undefined && { annotations: { [PARENT_ANNOTATION]: record.parent } }),
    },
    spec: {
      holderIdentity: record.holder,
      leaseDurationSeconds: Math.max(1, Math.round(toSeconds(record.leaseDuration))),
      acquireTime: microTime(record.acquired),
      renewTime: microTime(record.renewed),
      leaseTransitions: record.transitions,
    },
  };
}

function observed(lease: KubeObject): ObservedLease {
  const time = (field: string): Instant => fromRfc3339(textAt(lease, 'spec', field) ?? '') ?? instant(0);
  const parent = lease.metadata.annotations?.[PARENT_ANNOTATION];
  return {
    version: lease.metadata.resourceVersion ?? '',
    record: {
      holder: textAt(lease, 'spec', 'holderIdentity') ?? '',
      leaseDuration: seconds(numberAt(lease, 'spec', 'leaseDurationSeconds') ?? 0),
      acquired: time('acquireTime'),
      renewed: time('renewTime'),
      transitions: numberAt(lease, 'spec', 'leaseTransitions') ?? 0,
      ...(parent !== undefined && { parent }),
    },
  };
}

/** The API's MicroTime requires exactly six fractional digits. */
function microTime(moment: Instant): string {
  return toRfc3339(moment).replace('Z', '000Z');
}
