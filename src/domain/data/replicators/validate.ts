/** Validates a scenario's replicators. Each problem names the field and the fix. Pure. */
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
