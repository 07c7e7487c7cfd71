/**
 * If a rollout is unfinished when a region is lost, the restore starts the Pod template that was running.
 * Copying the objects unchanged would start a template that never became ready, or no Pods at all.
 */

import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { Lab, LabCluster } from '../../../hack/lab/types.ts';
import type { Fields } from '../../../src/api/fields.ts';
import { withRunningTemplates } from '../../../src/replication/points/point-to-restore.ts';
import type { Cluster } from '../../../src/system/kube/cluster.ts';
import { nativeEngine } from '../../support/services.ts';
import { directoryStore } from '../../support/store/directory-store.ts';
import { apply, clock, connect, restoreAll, silent, specFor } from '../engine/support.ts';
import { getLab } from '../lab.ts';
import { NEVER_STARTS } from '../moves/support.ts';

const NAMESPACE = 'as-it-was';
const signal = new AbortController().signal;

let lab: Lab;
let source: Cluster;
let target: Cluster;
let directory: string;

const workload = (kind: string, name: string, version: number, pod: Fields = {}, more: Fields = {}) => ({
  apiVersion: 'apps/v1',
  kind,
  metadata: { name, namespace: NAMESPACE },
  spec: {
    replicas: 3,
    selector: { matchLabels: { app: name } },
    template: {
      metadata: { labels: { app: name } },
      spec: { containers: [{ name: 'app', image: `${name}:${version}` }], ...pod },
    },
    ...more,
  },
});
const partition = { serviceName: 'db', updateStrategy: { rollingUpdate: { partition: 2 } } };

beforeAll(async () => {
  lab = await getLab();
  [source, target] = await Promise.all([connect(lab.source), connect(lab.recovery)]);
  directory = await mkdtemp(join(tmpdir(), 'antipode-e2e-'));
  await lab.source.kubectl(['create', 'namespace', NAMESPACE]);
});

afterAll(async () => {
  for (const cluster of [lab.source, lab.recovery])
    await cluster.kubectl(['delete', 'namespace', NAMESPACE, '--ignore-not-found', '--wait=false']);
  await Promise.all([source.close(), target.close()]);
  await rm(directory, { recursive: true, force: true });
});

const waitFor = (cluster: LabCluster, field: string, count: number, ...workloads: readonly string[]) =>
  cluster.kubectl([
    '-n',
    NAMESPACE,
    'wait',
    `--for=jsonpath={.status.${field}}=${count}`,
    '--timeout=120s',
    ...workloads,
  ]);
const allRun = (cluster: LabCluster) =>
  waitFor(cluster, 'availableReplicas', 3, 'deployment/web', 'deployment/held', 'statefulset/db');

it('restores the running template of a broken rollout, a paused rollout and a canary', async () => {
  await apply(
    lab.source,
    workload('Deployment', 'web', 1),
    workload('Deployment', 'held', 1),
    workload('StatefulSet', 'db', 1, {}, partition),
  );
  await allRun(lab.source);
  await apply(
    lab.source,
    workload('Deployment', 'web', 2, NEVER_STARTS),
    workload('Deployment', 'held', 2, {}, { paused: true }),
    workload('StatefulSet', 'db', 2, {}, partition),
  );
  await waitFor(lab.source, 'updatedReplicas', 1, 'statefulset/db');
  await allRun(lab.source);
  const engine = nativeEngine({ store: directoryStore(directory), clock, log: silent });
  const scenario = { namespace: 'dr', name: 'as-it-was', uid: 'uid-1' };
  const regions = { source, recovery: undefined, isSourceHealthy: true };

  const captured = await engine.capture(scenario, specFor([NAMESPACE]), regions, signal);
  if (captured.kind !== 'captured') throw new Error(JSON.stringify(captured));
  const point = withRunningTemplates(await engine.open(captured.point.manifest.name, signal));
  await restoreAll(engine, point, scenario, target, signal);

  await allRun(lab.recovery);
  const image = 'jsonpath={.items[*].spec.containers[*].image}';
  const images = await lab.recovery.kubectl(['-n', NAMESPACE, 'get', 'pods', '-o', image]);
  expect([...new Set(images.split(' '))].toSorted()).toEqual(['db:1', 'held:1', 'web:1']);
});
