import { expect, test } from 'vitest';
import { never } from '../../../../test/support/hooks/region.ts';
import { manualClock } from '../../../../test/support/manual-clock.ts';
import { memoryCluster } from '../../../../test/support/memory-cluster.ts';
import { anObject } from '../../../../test/support/objects.ts';
import { RECOVERY_POINT_ANNOTATION } from '../../../api/ownership.ts';
import { lateCrdNotes } from './late-crds.ts';

test.each([
  ['started before a restored CRD', '2026-01-01T00:00:00Z', 'queues', true, true],
  ['started after it', '2026-01-03T00:00:00Z', 'queues', true, false],
  ['may not watch it', '2026-01-01T00:00:00Z', 'topics', true, false],
  ['has installed it', '2026-01-01T00:00:00Z', 'queues', false, false],
])('an operator that %s', async (_, startedAt, resource, isRestored, isNamed) => {
  const { cluster, put } = memoryCluster('eu-north', {
    '': ['Pod'],
    apps: ['Deployment'],
    'apiextensions.k8s.io': ['CustomResourceDefinition'],
    'rbac.authorization.k8s.io': ['ClusterRole', 'ClusterRoleBinding'],
  });
  const crd = anObject('CustomResourceDefinition', 'queues.a.dev', {
    metadata: {
      creationTimestamp: '2026-01-02T00:00:00Z',
      annotations: isRestored ? { [RECOVERY_POINT_ANNOTATION]: 'point' } : {},
    },
  });
  const labels = { app: 'operator' };
  put(
    crd,
    anObject('Deployment', 'ops/operator', {
      spec: { selector: { matchLabels: labels }, template: { spec: { containers: [{ name: 'main' }] } } },
    }),
    anObject('Pod', 'ops/operator-1', {
      metadata: { labels },
      status: { containerStatuses: [{ state: { running: { startedAt } } }] },
    }),
    anObject('ClusterRole', 'operator', {
      rules: [{ apiGroups: ['a.dev'], resources: [resource], verbs: ['*'] }],
    }),
    anObject('ClusterRoleBinding', 'operator', {
      roleRef: { kind: 'ClusterRole', name: 'operator' },
      subjects: [{ kind: 'ServiceAccount', namespace: 'ops', name: 'default' }],
    }),
  );

  const notes = await lateCrdNotes([crd], cluster, manualClock(), never);

  expect(notes.map((note) => note.split('run: ')[1])).toEqual(
    isNamed ? ['kubectl -n ops rollout restart deployment/operator'] : [],
  );
});
