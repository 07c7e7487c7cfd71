import { describe, expect, it } from 'vitest';
import { anObject, controlledBy, ownedBy } from '../../../../test/support/objects.ts';
import { objectKey } from '../../../api/object.ts';
import { omissionChecker } from './omitted-objects.ts';

const condition = (type: string, status: string) => ({ conditions: [{ type, status }] });
const outcomeOf = (apiVersion: string, kind: string, status: object | undefined) => {
  const object = anObject(kind, 'shop/x', { apiVersion, ...(status === undefined ? {} : { status }) });
  return omissionChecker({ get: () => undefined })(object) ?? 'copied';
};

describe('a finished run-once object is not copied', () => {
  it.each<[string, string, object]>([
    ['v1', 'Pod', { phase: 'Succeeded' }],
    ['batch/v1', 'Job', condition('Failed', 'True')],
    ['tekton.dev/v1', 'PipelineRun', condition('Succeeded', 'True')],
    ['tekton.dev/v1', 'PipelineRun', condition('Succeeded', 'False')],
    ['tekton.dev/v1', 'TaskRun', { completionTime: '2026-01-01T00:00:00Z' }],
    ['tekton.dev/v1beta1', 'CustomRun', condition('Succeeded', 'True')],
    ['argoproj.io/v1alpha1', 'Workflow', { phase: 'Error' }],
    ['argoproj.io/v1alpha1', 'AnalysisRun', { phase: 'Successful' }],
    ['sparkoperator.k8s.io/v1beta2', 'SparkApplication', { applicationState: { state: 'COMPLETED' } }],
    ['ray.io/v1', 'RayJob', { jobStatus: 'SUCCEEDED', jobDeploymentStatus: 'Running' }],
    ['ray.io/v1', 'RayJob', { jobStatus: 'FAILED', jobDeploymentStatus: 'Failed' }],
    ['ray.io/v1', 'RayJob', { jobStatus: 'STOPPED', jobDeploymentStatus: 'Complete' }],
    ['kubeflow.org/v1', 'PyTorchJob', condition('Succeeded', 'True')],
    ['kubeflow.org/v2beta1', 'MPIJob', condition('Failed', 'True')],
    ['trainer.kubeflow.org/v1alpha1', 'TrainJob', condition('Complete', 'True')],
    ['jobset.x-k8s.io/v1alpha2', 'JobSet', condition('Completed', 'True')],
    ['batch.volcano.sh/v1alpha1', 'Job', { state: { phase: 'Terminated' } }],
    ['pxc.percona.com/v1', 'PerconaXtraDBClusterRestore', { state: 'Succeeded' }],
    ['psmdb.percona.com/v1', 'PerconaServerMongoDBRestore', { state: 'ready' }],
    ['pxc.percona.com/v1', 'PerconaXtraDBClusterBackup', { state: 'Succeeded' }],
    ['psmdb.percona.com/v1', 'PerconaServerMongoDBBackup', { state: 'ready' }],
    ['velero.io/v1', 'Restore', { phase: 'PartiallyFailed' }],
    ['k8s.mariadb.com/v1alpha1', 'SqlJob', condition('Complete', 'True')],
    ['k8s.mariadb.com/v1alpha1', 'Backup', condition('Complete', 'True')],
    ['k8s.mariadb.com/v1alpha1', 'PhysicalBackup', condition('Complete', 'True')],
  ])('%s %s with %j', (apiVersion, kind, status) => {
    expect(outcomeOf(apiVersion, kind, status)).toBe('Completed');
  });

  it('unless it has a schedule', () => {
    const object = anObject('SqlJob', 'shop/x', {
      apiVersion: 'k8s.mariadb.com/v1alpha1',
      spec: { schedule: { cron: '0 * * * *' } },
      status: condition('Complete', 'True'),
    });

    expect(omissionChecker(new Map())(object)).toBeUndefined();
  });

  it.each<[string, string, object | undefined]>([
    ['v1', 'Pod', { phase: 'Running' }],
    ['batch/v1', 'Job', condition('Complete', 'False')],
    ['tekton.dev/v1', 'PipelineRun', undefined],
    ['tekton.dev/v1', 'PipelineRun', condition('Succeeded', 'Unknown')],
    ['argoproj.io/v1alpha1', 'Workflow', { phase: 'Running' }],
    ['argoproj.io/v1alpha1', 'CronWorkflow', { phase: 'Succeeded' }],
    ['sparkoperator.k8s.io/v1beta2', 'SparkApplication', { applicationState: { state: 'PENDING_RERUN' } }],
    ['ray.io/v1', 'RayJob', { jobStatus: 'FAILED', jobDeploymentStatus: 'Retrying' }],
    ['kubeflow.org/v1', 'PyTorchJob', condition('Failed', 'False')],
    ['batch.volcano.sh/v1alpha1', 'Job', { state: { phase: 'Aborted' } }],
    ['pxc.percona.com/v1', 'PerconaXtraDBClusterBackup', { state: 'Running' }],
    ['db.example/v1', 'PipelineRun', condition('Succeeded', 'True')],
  ])('but %s %s with %j is copied', (apiVersion, kind, status) => {
    expect(outcomeOf(apiVersion, kind, status)).toBe('copied');
  });

  it('nor are the objects that only it owns', () => {
    const run = anObject('PipelineRun', 'shop/migrate-1', {
      apiVersion: 'tekton.dev/v1',
      status: condition('Succeeded', 'True'),
    });
    const pvc = anObject('PersistentVolumeClaim', 'shop/workspace', {
      metadata: { ownerReferences: [ownedBy(run)] },
    });

    const reasonOf = omissionChecker({ get: (key) => (key === objectKey(run) ? run : undefined) });

    expect(reasonOf(pvc)).toBe('Completed');
  });
});

it("omits Antipode's VolSync objects and their children, but copies those of a user", () => {
  const sync = (name: string, labels: Record<string, string>) =>
    anObject('ReplicationSource', `shop/${name}`, {
      apiVersion: 'volsync.backube/v1alpha1',
      metadata: { labels },
    });
  const ours = sync('antipode-db', { 'antipode.dev/volume-purpose': 'volsync' });
  const theirs = sync('nightly', {});
  const childOf = (owner: typeof ours) =>
    anObject('Job', `shop/volsync-${owner.metadata.name}`, {
      metadata: { ownerReferences: [ownedBy(owner)] },
    });
  const objects = new Map([ours, theirs].map((object) => [objectKey(object), object]));
  const outcome = omissionChecker({ get: (key) => objects.get(key) });

  expect([ours, childOf(ours)].map(outcome)).toEqual(['Bookkeeping', 'Bookkeeping']);
  expect([theirs, childOf(theirs)].map(outcome)).toEqual([undefined, undefined]);
});

it('reports a terminating Pod as deleted only if no controller would replace it', () => {
  const reasonFor = (metadata: object) =>
    omissionChecker(new Map())(
      anObject('Pod', 'shop/db-0', { metadata: { ...metadata, deletionTimestamp: '2026-01-01T00:00:00Z' } }),
    );
  expect(reasonFor(controlledBy(anObject('StatefulSet', 'shop/db')))).toBe('GeneratedByController');
  expect(reasonFor({})).toBe('BeingDeleted');
});

it("omits the PVC of a bare Pod's ephemeral volume", () => {
  const pod = anObject('Pod', 'shop/tool');
  const claim = anObject('PersistentVolumeClaim', 'shop/tool-scratch', { metadata: controlledBy(pod) });
  expect(omissionChecker(new Map([[objectKey(pod), pod]]))(claim)).toBe('GeneratedByController');
});

it.each([
  ['Running', undefined],
  ['Succeeded', 'BeingDeleted'],
])('a deleted PVC whose Pod is %s has the omission reason %s', (phase, reason) => {
  const volumes = [{ name: 'v', persistentVolumeClaim: { claimName: 'data' } }];
  const pod = anObject('Pod', 'shop/db', { spec: { volumes }, status: { phase } });
  const metadata = {
    deletionTimestamp: '2026-01-01T00:00:00Z',
    finalizers: ['kubernetes.io/pvc-protection'],
  };
  const claim = anObject('PersistentVolumeClaim', 'shop/data', { metadata, status: { phase: 'Bound' } });
  expect(omissionChecker(new Map([[objectKey(pod), pod]]))(claim)).toBe(reason);
});
