/**
 * Lists the kinds that run once, and the status fields that show that a run has finished. A copy has no status, so
 * its operator would run it again: a migration, a training job, a database restore from an old backup. States that
 * an operator clears when it retries do not count as finished. Backup objects are copied if they are only
 * records of data stored elsewhere. It also finds the settings that make a copy load an old backup. Pure.
 */
import { arrayAt, at, numberAt, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { kindOf } from '../../objects/kinds.ts';
import { containersOf, podTemplatesOf } from '../../objects/pod-template.ts';
import { trackerOf } from '../gitops/tracking.ts';

/** A status value that shows that a run has finished. Any one of them is sufficient. */
export type FinishSignal =
  | { readonly condition: string; readonly is: readonly string[] }
  /** `path` is relative to `status`. Without `is`, any value matches. */
  | { readonly path: readonly string[]; readonly is?: readonly string[] };

export interface RunOnce {
  /** Kinds with their group, such as `PipelineRun.tekton.dev`. */
  readonly kinds: readonly string[];
  readonly ends: readonly FinishSignal[];
}

const trueConditions = (...conditions: readonly string[]): readonly FinishSignal[] =>
  conditions.map((condition) => ({ condition, is: ['True'] }));

export const runOnceKinds: readonly RunOnce[] = [
  { kinds: ['Pod'], ends: [{ path: ['phase'], is: ['Succeeded', 'Failed'] }] },
  // A failed Job has finished too: whatever effects it had are already in the data.
  { kinds: ['Job.batch'], ends: trueConditions('Complete', 'Failed') },
  {
    kinds: ['PipelineRun.tekton.dev', 'TaskRun.tekton.dev', 'CustomRun.tekton.dev', 'Run.tekton.dev'],
    ends: [{ condition: 'Succeeded', is: ['True', 'False'] }, { path: ['completionTime'] }],
  },
  {
    kinds: ['Workflow.argoproj.io'],
    ends: [{ path: ['phase'], is: ['Succeeded', 'Failed', 'Error'] }],
  },
  {
    kinds: ['AnalysisRun.argoproj.io', 'Experiment.argoproj.io'],
    ends: [{ path: ['phase'], is: ['Successful', 'Failed', 'Error', 'Inconclusive'] }],
  },
  {
    kinds: ['SparkApplication.sparkoperator.k8s.io'],
    ends: [{ path: ['applicationState', 'state'], is: ['COMPLETED', 'FAILED'] }],
  },
  {
    kinds: ['RayJob.ray.io'],
    // A FAILED jobStatus may be followed by a retry. jobDeploymentStatus shows when no retries are left.
    ends: [
      { path: ['jobStatus'], is: ['SUCCEEDED'] },
      { path: ['jobDeploymentStatus'], is: ['Complete', 'Failed'] },
    ],
  },
  {
    kinds: ['TFJob', 'PyTorchJob', 'MPIJob', 'XGBoostJob', 'PaddleJob', 'JAXJob', 'MXJob'].map(
      (kind) => `${kind}.kubeflow.org`,
    ),
    ends: trueConditions('Succeeded', 'Failed'),
  },
  { kinds: ['TrainJob.trainer.kubeflow.org'], ends: trueConditions('Complete', 'Failed') },
  { kinds: ['JobSet.jobset.x-k8s.io'], ends: trueConditions('Completed', 'Failed') },
  {
    kinds: ['Job.batch.volcano.sh'],
    // An aborted job can be resumed, so it does not count as finished.
    ends: [{ path: ['state', 'phase'], is: ['Completed', 'Failed', 'Terminated'] }],
  },
  {
    kinds: ['PerconaXtraDBClusterRestore.pxc.percona.com', 'PerconaPGRestore.pgv2.percona.com'],
    ends: [{ path: ['state'], is: ['Succeeded', 'Failed'] }],
  },
  // Without its status, a backup is a request for a new one, which may also delete older backups.
  {
    kinds: [
      'PerconaServerMySQLRestore.ps.percona.com',
      'PerconaXtraDBClusterBackup.pxc.percona.com',
      'PerconaServerMySQLBackup.ps.percona.com',
      'PerconaPGBackup.pgv2.percona.com',
    ],
    ends: [{ path: ['state'], is: ['Succeeded', 'Failed', 'Error'] }],
  },
  {
    kinds: ['PerconaServerMongoDBBackup.psmdb.percona.com', 'PerconaServerMongoDBRestore.psmdb.percona.com'],
    ends: [{ path: ['state'], is: ['ready', 'error', 'rejected'] }],
  },
  { kinds: ['Backup.postgresql.cnpg.io'], ends: [{ path: ['phase'], is: ['completed', 'failed'] }] },
  { kinds: ['Backup.k8s.mariadb.com', 'PhysicalBackup.k8s.mariadb.com'], ends: trueConditions('Complete') },
  { kinds: ['Restore.k8s.mariadb.com', 'SqlJob.k8s.mariadb.com'], ends: trueConditions('Complete') },
  {
    kinds: ['Restore.velero.io'],
    ends: [{ path: ['phase'], is: ['Completed', 'PartiallyFailed', 'Failed', 'FailedValidation'] }],
  },
];

/** Bitnami's etcd does so in a member that finds no majority, which is how every restored cluster starts. */
const loadsSnapshot = (variable: unknown): boolean =>
  textAt(variable, 'name') === 'ETCD_DISASTER_RECOVERY' &&
  /^(yes|true|1)$/i.test(textAt(variable, 'value') ?? '');

/**
 * Explains why a copy of the object would load an older backup over its restored data.
 * @param members how many start together
 */
export function whyDiscardsData(
  object: KubeObject,
  members = numberAt(object, 'spec', 'replicas') ?? 1,
): { message: string; remedy: string } | undefined {
  // A restore omits the field (data/operators/first-backup.ts), and Helm alone does not put it back during a move.
  const isReapplied = (trackerOf(object)?.kind ?? 'Helm') !== 'Helm';
  if (kindOf(object) === 'MariaDB.k8s.mariadb.com' && at(object, 'spec', 'bootstrapFrom') && isReapplied)
    return {
      message:
        'Flux or Argo CD would put back spec.bootstrapFrom, and its operator could load that backup again',
      remedy: 'remove that field once the database is ready, also from Git, and run kubectl dr capture',
    };
  if (members <= 1) return undefined;
  const containers = podTemplatesOf(object).flatMap((template) => containersOf(template));
  if (!containers.some(({ container }) => arrayAt(container, 'env').some(loadsSnapshot))) return undefined;
  return {
    message:
      'with ETCD_DISASTER_RECOVERY, its members replace their data with their last scheduled snapshot when they all restart. A move, a rollback or a restore in place would end with that snapshot',
    remedy: 'set disasterRecovery.enabled=false in its chart, and run kubectl dr capture',
  };
}
