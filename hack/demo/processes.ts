/**
 * The demo on the lab's processes: three real control planes, nodes that pretend to run Pods, and a
 * database of the lab's own, whose rows are written to real volumes.
 */
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { dump } from 'js-yaml';
import { bundle } from '../bundle.ts';
import type { LabCsi } from '../harness/csi.ts';
import { installAntipode, OPERATOR_NAMESPACE } from '../harness/install.ts';
import { ensureBucket } from '../harness/mover.ts';
import { operatorCommand } from '../harness/operator.ts';
import { freePort } from '../harness/ports.ts';
import { deployShop, loadShop } from '../harness/shop.ts';
import { waitFor } from '../harness/wait.ts';
import { downLab, upLab } from '../lab/detached.ts';
import { attachLab } from '../lab/lab.ts';
import type { Lab } from '../lab/types.ts';
import { countRows, startDatabase, startStorage } from './database.ts';
import { answerOrders } from './orders.ts';
import type { Place } from './place.ts';
import { loadProtection, PROTECTION_FILE } from './protection.ts';
import type { Stages } from './stages.ts';
import { startVelero, type VeleroPlan } from './velero.ts';

/** failure.for of the demo's regions is 10 s. */
const VERDICT_SECONDS = 30;
/** What is said instead of it, with Velero, is 5 m (velero.ts); in protection.yaml objectives.rto is 2 m. */
const FAILOVER_SECONDS = { native: 120, velero: 300 } as const;
export type EngineName = keyof typeof FAILOVER_SECONDS;

/** Up to a shop that is protected. */
export async function onProcesses(engine: EngineName, stages: Stages): Promise<Place> {
  const { lab, csi } = await prepare(engine, stages);
  const plan = engine === 'velero' ? await prepareVelero(lab, stages) : await prepareBucket(lab, stages);
  const metricsUrl = await install(lab, engine, stages);
  const database = await startDatabase(csi);
  await protect(lab, plan, stages);
  const { source, recovery } = lab;
  return {
    clusters: lab,
    seconds: { verdict: VERDICT_SECONDS, failover: FAILOVER_SECONDS[engine] },
    loseSource: async () => {
      await Promise.all([database.stop(), source.kill()]);
    },
    count: () => countRows(csi, database),
    recoveryAddress: () =>
      recovery.kubectl([
        '-n',
        'shop',
        'get',
        'service',
        'web',
        '-o',
        'jsonpath={.status.loadBalancer.ingress[0].ip}',
      ]),
    metrics: async () => (await fetch(metricsUrl)).text(),
    afterwards: [
      `curl -s ${metricsUrl} | grep antipode_`,
      'npm run lab -- status',
      `npm run lab -- start ${source.name}    # brings the lost region back, which is then closed`,
      // The lab's Veleros work in one direction only.
      ...(engine === 'native'
        ? ['node dist/cli/main.js failback shop -n dr    # once it is Protected again']
        : []),
    ],
  };
}

async function prepare(engine: EngineName, { stage, say, show }: Stages): Promise<{ lab: Lab; csi: LabCsi }> {
  await stage('Building the operator', bundle);
  const lab = await stage(
    'Starting three real Kubernetes control planes, nodes in three zones each, and DNS',
    async () => {
      await downLab({ environment: process.env });
      return upLab({ environment: process.env, progress: say });
    },
  );
  // Velero's data mover needs real Pods, so its regions read the same snapshots here.
  const backend = engine === 'velero' ? 'shared' : 'separate';
  const csi = await stage(`Giving the regions ${backend} storage that takes snapshots`, () =>
    startStorage(lab, { backend, progress: say }),
  );
  const shop = await loadShop();
  await stage(
    `Deploying an online shop (${shop.objects.length} objects, two namespaces) in ${lab.source.name}`,
    async () => {
      await deployShop(lab.source, shop);
      await answerOrders(lab, csi);
      show(await lab.source.kubectl(['get', 'deployments,statefulsets,jobs', '-A']));
    },
  );
  return { lab, csi };
}

const prepareBucket = (lab: Lab, { stage }: Stages): Promise<object> =>
  stage('Starting an S3 server, and creating the recovery key', async () => ({
    replication: { store: (await ensureBucket(lab, 'recovery-points')).store },
  }));

/** Before Antipode, whose chart gives it rights in Velero's namespace, and after the shop (velero.ts). */
const prepareVelero = (lab: Lab, { stage, say }: Stages): Promise<VeleroPlan> =>
  stage('Starting an S3 server, and Velero in both regions', () => startVelero(lab, say));

/** @returns where the operator's metrics are */
async function install(lab: Lab, engine: EngineName, { stage, say }: Stages): Promise<string> {
  const port = await freePort();
  await stage(
    'Installing Antipode with its Helm chart: either region may be closed and restored into',
    async () => {
      const regionValues = [
        'bothWays=true',
        'recovery.tests=true',
        engine === 'velero' ? 'velero.enabled=true' : 'mover.enabled=true',
      ];
      const { kubeconfig } = await installAntipode(lab, lab.objective.directory, { regionValues });
      const operator = {
        kubeconfig,
        port,
        namespace: OPERATOR_NAMESPACE,
        identity: 'demo',
        storeDir: join(lab.objective.directory, 'points'),
      };
      const { logFile } = await lab.run('operator', operatorCommand(operator));
      say(`operator log: ${logFile}`);
      await waitFor({ what: 'the operator to be ready', seconds: 30 }, async () =>
        (await fetch(`http://127.0.0.1:${port}/readyz`)).ok ? true : undefined,
      );
    },
  );
  return `http://127.0.0.1:${port}/metrics`;
}

async function protect(lab: Lab, plan: object, { stage, show }: Stages): Promise<void> {
  await stage('Declaring two regions and one scenario', async () => {
    show(readFileSync(PROTECTION_FILE, 'utf8'));
    if (Object.keys(plan).length > 0) show(`In the scenario's spec, otherwise than above:\n${dump(plan)}`);
    await lab.objective.kubectl(['create', 'namespace', 'dr']);
    const list = { apiVersion: 'v1', kind: 'List', items: await loadProtection(lab, plan) };
    await lab.objective.kubectl(['apply', '--server-side', '-f', '-'], { input: JSON.stringify(list) });
  });
}

/** The end of the operator's log, when it got so far as to be started. */
export async function operatorLog(): Promise<string> {
  const { objective } = await attachLab();
  const path = join(dirname(objective.directory), 'operator.log');
  return `--- ${path}\n${readFileSync(path, 'utf8').split('\n').slice(-15).join('\n')}`;
}
