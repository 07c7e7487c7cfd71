/** Selects the finished Jobs that a recovery point records. Pure. */

import { fieldsAt, pick, textAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { compareText } from '../../domain/base/sorting.ts';
import { hasLabels, type Resources } from '../../domain/graph/selection/select.ts';
import type { PointManifest } from '../../domain/objects/point-format/point.ts';
import { normalize } from '../objects/normalize.ts';
import type { Collection } from './collect.ts';

/** A namespace can collect thousands of finished Jobs. Those that a deployer would apply again are the newest. */
const MAX_FINISHED_JOBS = 100;

const STATUS_FIELDS: readonly string[] = [
  'startTime',
  'completionTime',
  'succeeded',
  'failed',
  'completedIndexes',
  'failedIndexes',
  'conditions',
];

/** Jobs with an owner or a generated name are skipped, because nothing applies them again. */
export function finishedJobsOf(
  { leftOut, listed }: Pick<Collection, 'leftOut' | 'listed'>,
  resources: Resources,
): Pick<PointManifest, 'finishedJobs'> {
  const createdAt = ({ metadata }: KubeObject): string => metadata.creationTimestamp ?? '';
  const finishedJobs = leftOut
    .flatMap(({ key, reason }) =>
      reason === 'Completed' && key.startsWith('Job.batch/') ? (listed.get(key)?.object ?? []) : [],
    )
    .filter(
      (job) =>
        job.metadata.ownerReferences === undefined && textAt(job, 'metadata', 'generateName') === undefined,
    )
    .filter((job) => hasLabels(job, resources))
    .toSorted((a, b) => compareText(createdAt(b), createdAt(a)))
    .slice(0, MAX_FINISHED_JOBS)
    .map((job) => ({ ...normalize(job), status: pick(fieldsAt(job, 'status'), STATUS_FIELDS) }));
  return finishedJobs.length === 0 ? {} : { finishedJobs };
}
