/**
 * Sets up the demo on the lab's processes: three real control planes, simulated nodes and Pods, and the lab's
 * database, which writes its rows to real volumes.
 */
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { dump } from 'js-yaml';
import { bundle } from '../bundle.ts';
import { addOnPrograms } from '../harness/add-on.ts';
import type { LabCsi } from '../harness/csi.ts';
import { installAntipode, OPERATOR_NAMESPACE } from '../harness/install.ts';
import { connectBucket, ensureBucket } from '../harness/mover.ts';
import { pathWithRestic } from '../harness/mover-process.ts';
import { operatorCommand } from '../harness/operator.ts';
import { freePort } from '../harness/ports.ts';
import { startS3Server } from '../harness/s3-servers.ts';
import { deployShop, loadShop } from '../harness/shop.ts';
import { waitFor } from '../harness/wait.ts';
import { fetchPrebuilt } from '../lab/build/prebuilt.ts';
import { downLab, upLab } from '../lab/detached.ts';
import { attachLab, DEFAULT_LAB } from '../lab/lab.ts';
import type { Lab } from '../lab/types.ts';
import { countRows, startDatabase, startStorage } from './database.ts';
import { answerOrders } from './orders.ts';
import { demoLabEnvironment } from './ownership.ts';
import type { Place } from './place.ts';
import { loadProtection, PROTECTION_FILE } from './protection.ts';
import type { Stages } from './stages.ts';
import { startVelero, type VeleroPlan } from './velero.ts';

const BUCKET = 'recovery-points';
/** protection.yaml sets the regions' `failure.for` to 10 s. */
const VERDICT_SECONDS = 30;
/** The RTO: 2m in protection.yaml, and 5m with Velero (velero.ts). */
const FAILOVER_SECONDS = { native: 120, velero: 300 } as const;
export type EngineName = keyof typeof FAILOVER_SECONDS;

/** Resolves when the shop is deployed and its scenario is created. */
export async function onProcesses(engine: EngineName, stages: Stages): Promise<Place> {
  const { lab, csi } = await prepare(engine, stages);
  const plan = engine === 'velero' ? await prepareVelero(lab, stages) : {};
  const store = engine === 'velero' ? undefined : await prepareBucket(lab, stages);
  stages.chapter('Protection');
  const metricsUrl = await install(lab, store, stages);
  const database = await startDatabase(csi);
  await protect(lab, plan, stages);
  const { source, recovery } = lab;
  const labCommand = `ANTIPODE_LAB_DIR=${demoLabEnvironment(process.env).ANTIPODE_LAB_DIR} npm run lab --`;
  return {
    clusters: lab,
    seconds: { verdict: VERDICT_SECONDS, failover: FAILOVER_SECONDS[engine] },
    loseSource: async () => {
      await Promise.all([database.stop(), source.kill()]);
    },
    // The lab's Velero servers replicate in one direction only.
    restartSource: engine === 'native' ? () => source.start() : undefined,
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
      engine === 'native'
        ? `node dist/cli/main.js region failback ${source.name} -n dr`
        : `${labCommand} start ${source.name}    # restart the killed region; Antipode then fences it`,
    ],
  };
}

async function prepare(
  engine: EngineName,
  { stage, detail, progress }: Stages,
): Promise<{ lab: Lab; csi: LabCsi }> {
  const [lab] = await stage(
    'Building Antipode, and starting DNS and three real Kubernetes control planes with simulated nodes',
    async () => {
      const environment = demoLabEnvironment(process.env);
      await downLab({ environment });
      // The downloads overlap with the lab's compilations.
      const downloads = engine === 'velero' ? [] : [hasMinio(), addOnPrograms(['restic'], progress)];
      return Promise.all([upLab({ environment, progress }), bundle(), ...downloads]);
    },
  );
  // Velero's data mover needs real Pods, so with Velero both regions share their snapshots.
  const backend = engine === 'velero' ? 'shared' : 'separate';
  const csi = await stage(`Setting up ${backend} CSI storage with snapshots for the two regions`, () =>
    startStorage(lab, { backend, progress }),
  );
  const shop = await loadShop();
  await stage(
    `Deploying an online shop (${shop.objects.length} objects, two namespaces) in ${lab.source.name}`,
    async () => {
      await deployShop(lab.source, shop);
      await answerOrders(lab, csi);
      detail(await lab.source.kubectl(['get', 'deployments,statefulsets,jobs', '-A']));
    },
  );
  return { lab, csi };
}

/** Downloads MinIO if possible. The lab's usual S3 server must be compiled, which takes a minute. */
const hasMinio = async (): Promise<boolean> =>
  process.env['ANTIPODE_LAB_PREBUILT'] === '1' &&
  typeof (await fetchPrebuilt({ executable: 'minio', names: [] }, process.env)) !== 'string';

const prepareBucket = (lab: Lab, { stage, progress }: Stages): Promise<object> =>
  stage('Starting an S3 server and creating the recovery key', async () => {
    if (await hasMinio())
      return (await connectBucket(lab, await startS3Server(lab, 'MinIO', BUCKET), BUCKET)).store;
    await addOnPrograms(['versitygw'], progress);
    return (await ensureBucket(lab, BUCKET)).store;
  });

/** Must run after the shop is deployed (velero.ts), and before the chart grants permissions in Velero's namespace. */
const prepareVelero = (lab: Lab, { stage, progress }: Stages): Promise<VeleroPlan> =>
  stage('Starting an S3 server, and Velero in both regions', () => startVelero(lab, progress));

/**
 * @param store the installation's bucket. With Velero, the scenario names its own.
 * @returns the URL of the operator's metrics
 */
async function install(lab: Lab, store: object | undefined, { stage, detail }: Stages): Promise<string> {
  const port = await freePort();
  await stage('Installing Antipode from its Helm chart', async () => {
    const regionValues = store === undefined ? ['velero.enabled=true'] : [];
    const { kubeconfig } = await installAntipode(lab, lab.objective.directory, { regionValues });
    const operator = {
      kubeconfig,
      port,
      namespace: OPERATOR_NAMESPACE,
      identity: 'demo',
      storeDir: join(lab.objective.directory, 'points'),
      flags: ['--administrators=dr', ...(store === undefined ? [] : [`--store=${JSON.stringify(store)}`])],
    };
    const environment = store === undefined ? {} : { PATH: await pathWithRestic() };
    const { logFile } = await lab.run('operator', operatorCommand(operator), environment);
    detail(`operator log: ${logFile}`);
    // The lab's Pods run no programs, so the fence agents are processes too.
    for (const { name, kubeconfig: own } of [lab.source, lab.recovery])
      await lab.run(
        `agent-${name}`,
        operatorCommand({ ...operator, flags: ['--fence-agent', `--kubeconfig=${own}`] }),
      );
    await waitFor({ what: 'the operator to be ready', seconds: 30 }, async () =>
      (await fetch(`http://127.0.0.1:${port}/readyz`)).ok ? true : undefined,
    );
  });
  return `http://127.0.0.1:${port}/metrics`;
}

async function protect(lab: Lab, plan: object, { stage, detail }: Stages): Promise<void> {
  await stage(
    'Creating two RegionHealth objects and a DRScenario, from hack/demo/protection.yaml',
    async () => {
      detail(readFileSync(PROTECTION_FILE, 'utf8'));
      if (Object.keys(plan).length > 0)
        detail(`The demo also sets these fields in the scenario's spec:\n${dump(plan)}`);
      const list = { apiVersion: 'v1', kind: 'List', items: await loadProtection(lab, plan) };
      await lab.objective.kubectl(['apply', '--server-side', '-f', '-'], { input: JSON.stringify(list) });
    },
  );
}

/** Returns the last lines of the operator's log. Fails if the operator has not been started. */
export async function operatorLog(): Promise<string> {
  const { objective } = await attachLab(join(demoLabEnvironment(process.env).ANTIPODE_LAB_DIR, DEFAULT_LAB));
  const path = join(dirname(objective.directory), 'operator.log');
  return `--- ${path}\n${readFileSync(path, 'utf8').split('\n').slice(-15).join('\n')}`;
}
