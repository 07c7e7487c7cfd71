/** Runs the contract of the simulator's Kubernetes model on a real cluster. If a clause fails here, the model is wrong. */
import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { Pool } from 'undici';
import { beforeAll, test } from 'vitest';
import { ADD_ON_TIMEOUT_MS } from '../../../hack/harness/add-on.ts';
import { ensureCsi } from '../../../hack/harness/csi.ts';
import { CSI_DRIVER, STORAGE_CLASS } from '../../../hack/harness/csi-objects.ts';
import { expectClause, type Subject } from '../../simulation/kubernetes/contract/client.ts';
import { CONTRACT } from '../../simulation/kubernetes/contract/contract.ts';
import { applyCrds } from '../api/kubectl.ts';
import { getLab } from '../lab.ts';

let pool: Pool;
beforeAll(async () => {
  const lab = await getLab();
  const hadCrds =
    (await lab.source.kubectl(['get', '-f', 'charts/antipode/files/crds', '--ignore-not-found'])).trim() !==
    '';
  await Promise.all([ensureCsi(lab, { backend: 'shared' }), applyCrds(lab.source)]);
  const server = await lab.source.kubectl([
    'config',
    'view',
    '--output=jsonpath={.clusters[0].cluster.server}',
  ]);
  const pki = (file: string) => readFileSync(join(lab.source.directory, 'pki', file));
  pool = new Pool(server.trim(), {
    connect: { ca: pki('ca.crt'), cert: pki('admin.crt'), key: pki('admin.key') },
  });
  return async () => {
    await pool.close();
    // Other files share this region.
    if (!hadCrds) await lab.source.kubectl(['delete', '-f', 'charts/antipode/files/crds']);
  };
}, ADD_ON_TIMEOUT_MS);

const cluster: Subject = {
  storage: { driver: CSI_DRIVER, storageClassName: STORAGE_CLASS },
  pause,
  send: async (request) => {
    const { statusCode, headers, body } = await pool.request({ ...request, body: request.body ?? null });
    const response = { status: statusCode, body: await body.text() };
    if (statusCode !== 429) return response;
    // The watch cache of a new CRD is still starting.
    await pause(Number(headers['retry-after'] ?? 1) * 1000);
    return cluster.send(request);
  },
};

test.concurrent.each(CONTRACT)('%s', async (_, clause) => {
  await expectClause(clause, cluster, `contract-${randomUUID().slice(0, 8)}`);
});
