/**
 * Validates a scenario's replicators, and the responses of those that are Jobs or webhooks. Each problem names the
 * field and the fix. Pure.
 */

import { parseJson } from '../../../api/fields.ts';
import {
  type ReplicatorRequest,
  type ReplicatorResponse,
  replicatorResponse,
} from '../../../api/replicator-contract.ts';
import { truncate } from '../../../api/truncate.ts';
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import type { BucketLocation, ReplicatorSpec } from '../../../api/v1alpha1/dr-scenario-replicators.ts';
import { parseObjectName } from '../../graph/selection/exclusion.ts';
import { namespacedName, replicatorsOf } from '../../records/scenario/replicator-subjects.ts';

export const replicatorProblems = (spec: DRScenarioSpec): readonly string[] =>
  replicatorsOf(spec).flatMap((replicator) =>
    [
      ...clusterProblems(replicator, spec),
      ...bucketProblems(replicator, spec),
      ...clientProblems(replicator),
    ].map((problem) => `spec.replication.replicators[${replicator.name}].${problem}`),
  );

function clusterProblems({ name, cloudNativePG }: ReplicatorSpec, spec: DRScenarioSpec): readonly string[] {
  if (cloudNativePG === undefined) return [];
  const { namespace } = namespacedName(cloudNativePG.cluster, spec);
  if (!spec.resources.namespaces.includes(namespace))
    return [
      `cloudNativePG.cluster is in ${namespace}, which is not protected: add it to spec.resources.namespaces`,
    ];
  const first = replicatorsOf(spec).find((other) => other.cloudNativePG?.cluster === cloudNativePG.cluster);
  return first?.name === name
    ? []
    : [`cloudNativePG.cluster is also replicated by ${first?.name}: remove one of them`];
}

const pathOf = ({ endpoint, bucket, prefix }: BucketLocation): string =>
  `${endpoint ?? ''}/${bucket}/${prefix === undefined ? '' : `${prefix}/`}`;

const overlap = (a: BucketLocation, b: BucketLocation): boolean =>
  pathOf(a).startsWith(pathOf(b)) || pathOf(b).startsWith(pathOf(a));

function bucketProblems(
  { bucket }: ReplicatorSpec,
  { replication: { store } }: DRScenarioSpec,
): readonly string[] {
  if (bucket === undefined) return [];
  if (overlap(bucket.source, bucket.recovery))
    return ['bucket.recovery overlaps bucket.source: use another bucket or prefix'];
  return (['source', 'recovery'] as const)
    .filter((side) => store.s3 !== undefined && overlap(bucket[side], store.s3))
    .map((side) => `bucket.${side} overlaps the store of recovery points: use another bucket or prefix`);
}

const clientProblems = ({ clients = [] }: ReplicatorSpec): readonly string[] =>
  clients
    .filter((client) => parseObjectName(client) === undefined)
    .map((client) => `clients has "${client}": use the form Kind/namespace/name`);

const MAX_MESSAGE_LENGTH = 200;

/** The roles that confirm a request. */
const CONFIRMING_ROLES: Readonly<Record<ReplicatorRequest['verb'], readonly ReplicatorResponse['role'][]>> = {
  status: ['Primary', 'Replica', 'None'],
  prepare: ['Replica'],
  verify: ['Replica'],
  demote: ['Replica', 'None'],
  promote: ['Primary'],
};

/**
 * Validates the response of a Job or webhook replicator.
 * @returns the response, or what is wrong with it. An invalid body is never quoted, as it may be any server's.
 */
export function parseResponse(text: string, verb: ReplicatorRequest['verb']): ReplicatorResponse | string {
  const parsed = replicatorResponse.safeParse(parseJson(text));
  if (!parsed.success) {
    const field = parsed.error.issues[0]?.path.join('.') ?? '';
    return `its response to ${verb} ${field === '' ? 'is not a JSON object' : `has an invalid ${field}`}`;
  }
  const { state, role, message } = parsed.data;
  if (state === 'Done' && !CONFIRMING_ROLES[verb].includes(role))
    return `it reported ${verb} as Done with ${role === undefined ? 'no role' : `the role ${role}`}, but the role must be ${CONFIRMING_ROLES[verb].join(' or ')}`;
  return { ...parsed.data, message: truncate(message ?? `${verb} is ${state}`, MAX_MESSAGE_LENGTH) };
}
