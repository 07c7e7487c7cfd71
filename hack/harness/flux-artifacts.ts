/** Stands in for Flux's source-controller in tests whose sources never change: serves a folder as an artifact. */
import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { basename, dirname } from 'node:path';
import { promisify } from 'node:util';
import type { LabCluster } from '../lab/types.ts';
import { FLUX_NAMESPACE } from './flux.ts';
import { freePort } from './ports.ts';

export interface ArtifactServer {
  /** Creates a ready source named `apps` in Flux's namespace. */
  publish(cluster: LabCluster, kind: 'GitRepository' | 'HelmChart'): Promise<void>;
  stop(): Promise<void>;
}

/** The folder itself is the top entry of the archive, as in a packaged chart. */
export async function serveArtifact(folder: string): Promise<ArtifactServer> {
  const pack = ['-czf', '-', '-C', dirname(folder), basename(folder)];
  const { stdout: archive } = await promisify(execFile)('tar', pack, { encoding: 'buffer' });
  const port = await freePort();
  const server = createServer((_, response) => response.end(archive)).listen(port, '127.0.0.1');
  await once(server, 'listening');
  const [url, now] = [`http://127.0.0.1:${port}/apps.tgz`, new Date().toISOString()];
  const digest = `sha256:${createHash('sha256').update(archive).digest('hex')}`;
  const status = {
    observedGeneration: 1,
    artifact: { url, digest, path: 'apps.tgz', revision: '1.0.0', lastUpdateTime: now },
    conditions: [
      {
        type: 'Ready',
        status: 'True',
        reason: 'Succeeded',
        message: '',
        observedGeneration: 1,
        lastTransitionTime: now,
      },
    ],
  };
  return {
    async publish(cluster, kind) {
      const origin =
        kind === 'HelmChart'
          ? { chart: 'apps', sourceRef: { kind: 'GitRepository', name: 'apps' } }
          : { url };
      const source = {
        apiVersion: 'source.toolkit.fluxcd.io/v1',
        kind,
        metadata: { namespace: FLUX_NAMESPACE, name: 'apps' },
        spec: { interval: '1h', ...origin },
      };
      await cluster.kubectl(['create', '-f', '-'], { input: JSON.stringify(source) });
      const patch = ['--subresource=status', '--type=merge', '-p', JSON.stringify({ status })];
      await cluster.kubectl(['-n', FLUX_NAMESPACE, 'patch', kind, 'apps', ...patch]);
    },
    stop: async () => void (await once(server.close(), 'close')),
  };
}
