/** Chooses the implementation of a replicator. */
import { replicatorsOf } from '../../domain/records/scenario/replicator-subjects.ts';
import { copiedBucket } from './bucket/copied.ts';
import { watchedBucket } from './bucket/watched.ts';
import { cloudNativePGReplicator } from './cloudnative-pg/replicator.ts';
import { jobTransport } from './contract/job.ts';
import { contractReplicator } from './contract/replicator.ts';
import { webhookTransport } from './contract/webhook.ts';
import type { Replicator, ReplicatorDeps, Subject } from './replicator.ts';

/** Returns undefined if the spec has no such replicator. */
export function openReplicator(subject: Subject, deps: ReplicatorDeps): Replicator | undefined {
  const { cloudNativePG, bucket, job, webhook } =
    replicatorsOf(subject.spec).find(({ name }) => name === subject.name) ?? {};
  if (cloudNativePG !== undefined) return cloudNativePGReplicator(cloudNativePG, subject, deps);
  if (bucket !== undefined)
    return (bucket.mode === 'Watch' ? watchedBucket : copiedBucket)(bucket, subject, deps);
  const transport =
    job === undefined
      ? webhook && webhookTransport(webhook, subject, deps)
      : jobTransport(job.template, subject, deps);
  return transport && contractReplicator(transport, subject, deps.clock);
}
