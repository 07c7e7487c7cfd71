/**
 * `make bench NAME=slow-step`: measures how much one stalled write delays the rest of a failover. An admission webhook that
 * never responds holds the shop's custom resource, on which no Deployment depends. Exits with 1 above the limit.
 */
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { bundle } from '../../hack/bundle.ts';
import { deployShop, loadShop, type Shop } from '../../hack/harness/shop.ts';
import { startLab } from '../../hack/lab/lab.ts';
import type { Lab } from '../../hack/lab/types.ts';
import { arrayAt, type Fields, textAt } from '../../src/api/fields.ts';
import { drExecutionKind } from '../../src/api/v1alpha1/dr-execution.ts';
import { apply, installOn } from '../e2e/support/antipode.ts';
import { type Figure, print, withinLimits } from './figures.ts';
import { median } from './replication-report.ts';
import { nameOf, protect, secondsAt, startFailover, untilAll } from './shop-scenarios.ts';

const ROUNDS = 5;

const stallingWebhook = (port: number): Fields => ({
  apiVersion: 'admissionregistration.k8s.io/v1',
  kind: 'ValidatingWebhookConfiguration',
  metadata: { name: 'stall' },
  webhooks: [
    {
      name: 'stall.bench.test',
      clientConfig: { url: `https://127.0.0.1:${port}` },
      rules: [{ apiGroups: ['*'], apiVersions: ['*'], operations: ['CREATE'], resources: ['promotions'] }],
      matchConditions: [
        { name: 'stalled', expression: "!request.dryRun && request.namespace.startsWith('stalled')" },
      ],
      timeoutSeconds: 30,
      sideEffects: 'None',
      admissionReviewVersions: ['v1'],
    },
  ],
});

const stepsOf = (status: unknown, kind: string) =>
  arrayAt(status, 'steps').filter((step) => textAt(step, 'id')?.startsWith(`restore/${kind}.`));
const hasSucceeded = (step: unknown): boolean => textAt(step, 'phase') === 'Succeeded';

/** @returns the seconds from the start of the shop's failover until its last Deployment is ready */
async function untilServing(lab: Lab, shop: Shop): Promise<number> {
  await deployShop(lab.source, shop);
  await protect(lab, [shop], { mode: 'Manual' });
  await startFailover(lab, shop);
  const [execution] = await untilAll(lab, drExecutionKind, [shop], 'serving', (status) => {
    const deployments = stepsOf(status, 'Deployment');
    return deployments.length > 0 && deployments.every(hasSucceeded);
  });
  const status = execution?.['status'];
  const isHeld = stepsOf(status, 'Promotion').some((step) => textAt(step, 'phase') === 'Running');
  if (nameOf(shop).startsWith('stalled') && !isHeld)
    throw new Error(`no step of ${nameOf(shop)} was stalled`);
  const ends = stepsOf(status, 'Deployment').map((step) => secondsAt(textAt(step, 'finishedAt')));
  return Math.max(...ends) - secondsAt(textAt(status, 'startedAt'));
}

async function measure(lab: Lab, port: number): Promise<readonly Figure[]> {
  const antipode = await installOn(lab);
  try {
    await apply(lab.recovery, [stallingWebhook(port)]);
    await untilServing(lab, await loadShop('warm-up'));
    const [plain, stalled]: [number[], number[]] = [[], []];
    for (let round = 0; round < ROUNDS; round += 1) {
      plain.push(await untilServing(lab, await loadShop(`plain-${round}`)));
      stalled.push(await untilServing(lab, await loadShop(`stalled-${round}`)));
    }
    return [
      { what: 'until the Deployments are ready', value: 1000 * median(plain), unit: 'ms' },
      { what: '  beside a stalled write', value: 1000 * median(stalled), unit: 'ms' },
      { what: '  delay', value: 1000 * (median(stalled) - median(plain)), unit: 'ms', limit: 500 },
    ];
  } finally {
    await antipode.remove();
  }
}

await bundle();
// The API server resets each connection when it gives up.
const silent = createServer((socket) => socket.unref().on('error', () => socket.destroy())).unref();
await once(silent.listen(0, '127.0.0.1'), 'listening');
const lab = await startLab({ progress: (line) => console.log(line) });
try {
  const figures = await measure(lab, (silent.address() as AddressInfo).port);
  print(figures);
  if (!withinLimits(figures)) process.exitCode = 1;
} finally {
  await lab.stop();
}
