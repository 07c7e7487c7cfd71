/** Manifests and reads that the Argo CD tests share. */

import { expect } from 'vitest';
import { ARGO_NAMESPACE } from '../../../hack/harness/argo-cd.ts';
import type { GitServer } from '../../../hack/harness/git-server.ts';
import { readPath } from '../../../hack/harness/read.ts';
import type { LabCluster } from '../../../hack/lab/types.ts';
import { at, type Fields, textAt } from '../../../src/api/fields.ts';
import type { KubeObject } from '../../../src/api/object.ts';
import { POLLING } from '../support/small-app.ts';

export const SKIP = 'argocd.argoproj.io/skip-reconcile';
const REFRESH = 'argocd.argoproj.io/refresh';
const apiVersion = 'argoproj.io/v1alpha1';

/** Returns an Application that prunes and self-heals. */
export const anApplication = ({ url }: GitServer, name: string, path: string, more: Fields = {}) => ({
  apiVersion,
  kind: 'Application',
  metadata: { namespace: ARGO_NAMESPACE, name },
  spec: {
    project: 'default',
    source: { repoURL: url, path, targetRevision: 'main' },
    destination: { server: 'https://kubernetes.default.svc', namespace: name },
    // Validation loads the cluster's OpenAPI schema, which is slow.
    syncPolicy: { automated: { prune: true, selfHeal: true }, syncOptions: ['Validate=false'] },
    ...more,
  },
});

export const applicationIn = async (cluster: LabCluster, name: string): Promise<KubeObject> =>
  JSON.parse(
    await readPath(cluster, `/apis/${apiVersion}/namespaces/${ARGO_NAMESPACE}/applications/${name}`),
  );

export const isPaused = async (cluster: LabCluster, name: string): Promise<boolean> =>
  (await applicationIn(cluster, name)).metadata.annotations?.[SKIP] === 'true';

/** Requests a refresh, so that Argo CD has had the chance to undo whatever happened before. */
export async function untilRefreshed(
  cluster: LabCluster,
  name: string,
  revision: string,
  state = 'Synced, idle',
) {
  await expect.poll(() => applicationIn(cluster, name), POLLING).toHaveProperty('spec');
  await cluster.kubectl([
    '-n',
    ARGO_NAMESPACE,
    'annotate',
    '--overwrite',
    `application/${name}`,
    `${REFRESH}=normal`,
  ]);
  const describe = async () => {
    const { metadata, operation, status } = await applicationIn(cluster, name);
    if (metadata.annotations?.[REFRESH] !== undefined) return `${name} is not refreshed`;
    const details = [
      at(status, 'operationState', 'message'),
      at(status, 'conditions'),
      at(status, 'resources'),
    ];
    return `${textAt(status, 'sync', 'revision')} ${textAt(status, 'sync', 'status')}, ${operation === undefined ? 'idle' : 'syncing'} ${JSON.stringify(details)}`;
  };
  await expect.poll(describe, POLLING).toContain(`${revision} ${state}`);
}
