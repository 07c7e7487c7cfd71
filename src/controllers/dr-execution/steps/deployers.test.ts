import { expect, test } from 'vitest';
import {
  depsOf,
  engineOf,
  openPoint,
  untouchable,
  worldOf,
} from '../../../../test/support/dr-execution/world.ts';
import { never } from '../../../../test/support/hooks/region.ts';
import { memoryCluster } from '../../../../test/support/memory-cluster.ts';
import { servicesOf } from '../../../../test/support/services.ts';
import { objectKey } from '../../../api/object.ts';
import { millis } from '../../../domain/base/time.ts';
import { pendingStep } from '../../../domain/records/journal/step-kinds.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { KubeError, type KubeErrorCode } from '../../../system/kube/errors.ts';
import { emptyCache } from '../cache.ts';
import { createPassReader } from '../running/pass-reader.ts';
import { suspend } from './deployers.ts';
import type { StepContext } from './step.ts';

const FLUX = 'kustomize.toolkit.fluxcd.io';
const web = {
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: {
    namespace: 'shop',
    name: 'web',
    labels: { [`${FLUX}/name`]: 'shop', [`${FLUX}/namespace`]: 'flux' },
  },
  spec: { template: { spec: { containers: [] } } },
};

/** Runs the `suspend` step of a failover whose target answers one kind of request with an error. */
function suspendWith(request: keyof Cluster, code: KubeErrorCode, status: number, attempts: number) {
  const region = memoryCluster('eu-north', { apps: ['Deployment'], [FLUX]: ['Kustomization'] });
  region.put({
    apiVersion: `${FLUX}/v1`,
    kind: 'Kustomization',
    metadata: { namespace: 'flux', name: 'shop' },
    status: { inventory: { entries: [{ id: 'shop_web_apps_Deployment' }] } },
  });
  const error = new KubeError(code, 'the webhook fails', { cluster: 'eu-north', status });
  const cluster: Cluster = { ...region.cluster, [request]: () => Promise.reject(error) };
  const empty = openPoint();
  const objects = [
    { key: objectKey(web), apiVersion: web.apiVersion, digest: '', resourceVersion: '1', bytes: 1 },
  ];
  const point = { ...empty, manifest: { ...empty.manifest, objects }, object: () => web };
  const step = { ...pendingStep('Suspend'), attempts };
  const { plan, acceptedSpec, ...world } = worldOf([step]);
  const sideOf = (name: string) => ({ region: name, namespaces: ['shop'] });
  const context: StepContext = {
    step,
    world: {
      ...world,
      plan: { ...plan, move: { epoch: 1, from: sideOf('eu-west'), to: sideOf('eu-north') } },
      acceptedSpec: { ...acceptedSpec, gitOps: { suspend: true } },
    },
    cache: emptyCache(),
    deps: depsOf({
      ...servicesOf(() => engineOf({ point })),
      clusters: { objective: untouchable, region: () => ({ kind: 'available', cluster }) },
    }),
    age: millis(0),
    record: () => undefined,
    readerFor: (target) => createPassReader(target, []),
  };
  return suspend.act(context, never);
}

test.each([
  ['list', 'Unavailable', 503],
  ['mergePatch', 'Unavailable', 500],
  ['mergePatch', 'Invalid', 422],
] as const)(
  'a failover retries a %s of its deployers that ends as %s, and then goes without',
  async (request, code, status) => {
    await expect(suspendWith(request, code, status, 0)).rejects.toThrow('the webhook fails');
    expect(await suspendWith(request, code, status, 2)).toMatchObject({
      kind: 'done',
      notes: [expect.stringMatching(/not suspended.*the webhook fails/)],
    });
  },
);
