/**
 * `make demo [ENGINE=native|velero] [ON=containers|processes]`: protects an online shop on three real Kubernetes
 * clusters, kills its region and fails over. All results are read from the clusters, the authoritative DNS server and
 * the operator's metrics.
 */

import { API_VERSION } from '../../src/api/v1alpha1/common.ts';
import type { StepStatus } from '../../src/api/v1alpha1/dr-execution.ts';
import { askAuthority } from '../harness/dns.ts';
import { untilExecuted } from '../harness/executions.ts';
import { runCli } from '../harness/mover.ts';
import { waitFor } from '../harness/wait.ts';
import type { Clusters } from '../lab/types.ts';
import { choose } from './choose.ts';
import { OTHER_APPLICATIONS, protectOtherApplications } from './other-applications.ts';
import type { Place } from './place.ts';
import { createStages, StageError, type Stages } from './stages.ts';

const HOSTNAME = 'shop.dr.test';
const SCENARIO = { namespace: 'dr', scenario: 'shop' };

async function demo(place: Place, stages: Stages): Promise<void> {
  const { clusters, seconds } = place;
  const { stage, say, show } = stages;
  await stage('Deploying two more applications, and protecting them with a DRPolicy', () =>
    protectOtherApplications(clusters),
  );
  await showProtection(place, stages);
  await runDrTest(place, stages);
  await stage(`Predicting what happens if ${clusters.source.name} fails`, async () => {
    await clusters.objective.kubectl([
      '-n',
      'dr',
      'wait',
      'drs/reviews',
      '--for=jsonpath={.status.calls}',
      '--timeout=120s',
    ]);
    show(await runCli(clusters, 'region', 'status', clusters.source.name, '-n', 'dr'));
  });
  await loseRegion(place, stages);
  await stage('Waiting for the other applications, each after its dependencies', async () => {
    for (const scenario of Object.keys(OTHER_APPLICATIONS)) {
      const { name, status } = await untilExecuted(
        clusters.objective,
        { ...SCENARIO, scenario },
        seconds.failover,
        () => undefined,
      );
      say(`${name}, started at ${status.startedAt}: ${status.message}`);
      if (status.phase !== 'Succeeded') throw new Error(`${name} ended in phase ${status.phase}`);
    }
  });
  await showNumbers(place, stages);
  nextSteps(place, stages);
}

async function showProtection({ clusters }: Place, { stage, say, show }: Stages): Promise<void> {
  await stage(
    `Waiting until the shop is protected and ${HOSTNAME} resolves to the source region`,
    async () => {
      const phase = '--for=jsonpath={.status.phase}=Protected';
      await clusters.objective.kubectl(['-n', 'dr', 'wait', 'drs/shop', phase, '--timeout=120s']);
      const [address] = await waitFor({ what: `${HOSTNAME} to resolve`, seconds: 60 }, () =>
        askAuthority(clusters.dns.server, HOSTNAME),
      );
      say(`${HOSTNAME} -> ${address} (from the authoritative DNS server ${clusters.dns.server})`);
      show(await tables(clusters));
    },
  );
}

/** Runs a DR test while the shop keeps running in the source region. */
async function runDrTest(
  { clusters: { objective, recovery }, seconds }: Place,
  { stage, say, show }: Stages,
) {
  await stage(
    `Running a DR test: restoring the shop into isolated namespaces in ${recovery.name}, checking it, and cleaning up`,
    async () => {
      const { namespace, scenario } = SCENARIO;
      const execution = {
        apiVersion: API_VERSION,
        kind: 'DRExecution',
        metadata: { name: 'can-we-come-back', namespace },
        spec: { scenario, kind: 'Test', reason: 'verify recovery before an outage' },
      };
      await objective.kubectl(['apply', '-f', '-'], { input: JSON.stringify(execution) });
      const { name, status } = await untilExecuted(
        objective,
        { ...SCENARIO, kind: 'Test' },
        seconds.failover,
        (step) => (step.kind === 'Restore' ? undefined : say(formatStep(step))),
      );
      say(`${name}: ${status.message ?? ''}`);
      for (const warning of status.report?.warnings ?? []) say(`warning: ${warning}`);
      if (status.phase !== 'Succeeded')
        throw new Error(`${name} ended in phase ${status.phase}: ${status.message}`);
      show(await objective.kubectl(['-n', namespace, 'get', 'drs']));
    },
  );
}

async function loseRegion(place: Place, { stage, say }: Stages): Promise<void> {
  const { source, recovery, objective, dns } = place.clusters;
  const killedAt = performance.now();
  const sinceKilled = () => `${((performance.now() - killedAt) / 1000).toFixed(1)} s`;
  await stage(
    `KILLING ${source.name}: its Pods, its API server and its storage, all at once`,
    place.loseSource,
  );
  await stage(`Waiting for Antipode to mark ${source.name} as Failed`, async () => {
    const failed = '--for=jsonpath={.status.verdict}=Failed';
    await objective.kubectl(['wait', `rh/${source.name}`, failed, `--timeout=${place.seconds.verdict}s`]);
    say(`${source.name} was marked Failed ${sinceKilled()} after it was killed:`);
    say(await objective.kubectl(['get', 'rh', source.name, '-o', 'jsonpath={.status.message}']));
  });
  const reportedMillis = await stage(`Failing over to ${recovery.name}, in dependency order`, async () => {
    const { name, status } = await untilExecuted(objective, SCENARIO, place.seconds.failover, (step) =>
      say(formatStep(step)),
    );
    say(`${name}: ${status.message ?? ''}`);
    for (const warning of status.report?.warnings ?? []) say(`warning: ${warning}`);
    if (status.phase !== 'Succeeded')
      throw new Error(`${name} ended in phase ${status.phase}: ${status.message}`);
    say(
      `Reported data loss: ${status.report?.lost}. Recovery time: ${status.report?.took}. The shop was ready ${sinceKilled()} after the region was killed.`,
    );
    return status.report?.achievedRpoMillis;
  });
  await stage('Comparing the recovered database with the original', async () => {
    const { message, missingMillis } = await place.count();
    say(message);
    if (reportedMillis === undefined || reportedMillis < missingMillis)
      throw new Error(
        `the report understates the data loss: reported ${reportedMillis} ms, actual ${missingMillis} ms`,
      );
  });
  await stage('Querying the authoritative DNS server', async () => {
    const [address] = (await askAuthority(dns.server, HOSTNAME)) ?? [];
    const expected = await place.recoveryAddress();
    say(`${HOSTNAME} -> ${address} (the shop's address in ${recovery.name} is ${expected})`);
    if (address !== expected) throw new Error(`${HOSTNAME} does not resolve to the recovery region`);
  });
}

/** Formats a step as `12:04:31.402    0.8 s  Succeeded  restore/Deployment.apps/shop/web  MESSAGE`. */
function formatStep({ id, phase, startedAt = '', finishedAt = '', message = '' }: StepStatus): string {
  const took = (Date.parse(finishedAt) - Date.parse(startedAt)) / 1000;
  return `${finishedAt.slice(11, 23)}  ${took.toFixed(1).padStart(5)} s  ${phase.padEnd(9)}  ${id}  ${message}`;
}

async function showNumbers({ clusters, metrics }: Place, { stage, show }: Stages): Promise<void> {
  await stage('Showing the state after the failover', async () => {
    show(await tables(clusters));
    show(await clusters.recovery.kubectl(['get', 'deployments,statefulsets,persistentvolumeclaims', '-A']));
    const lines = (await metrics()).split('\n');
    show(lines.filter((line) => /^antipode_r[pt]o_seconds\{/.test(line)).join('\n'));
  });
}

const tables = ({ objective }: Clusters): Promise<string> => objective.kubectl(['get', 'drs,rh,drx', '-A']);

function nextSteps({ clusters, afterwards }: Place, { total }: Stages): void {
  const { source, recovery, objective } = clusters;
  console.log(`
The demo took ${total().toFixed(0)} s. The objective and recovery clusters are still running:

  objective  export KUBECONFIG=${objective.kubeconfig}
  source     ${source.kubeconfig} (killed)
  recovery   ${recovery.kubeconfig}

Open the web console:

  node dist/cli/main.js console --kubeconfig ${objective.kubeconfig}

With KUBECONFIG exported as above, try:
  node dist/cli/main.js status shop -n dr
  node dist/cli/main.js doctor
  kubectl -n dr describe drx
  kubectl -n dr describe drs shop
  kubectl describe rh ${source.name}
  kubectl --kubeconfig ${recovery.kubeconfig} get all -n shop
${afterwards.map((line) => `  ${line}\n`).join('')}
To stop and remove the clusters:
  make demo-down`);
}

async function main(environment: NodeJS.ProcessEnv): Promise<number> {
  const choice = await choose(environment, console.log);
  if (typeof choice === 'string') {
    console.error(choice);
    return 2;
  }
  const stages = createStages((line) => console.log(line));
  try {
    await demo(await choice.begin(stages), stages);
    return 0;
  } catch (error) {
    if (!(error instanceof StageError)) throw error;
    console.error(`\nFailed at: ${error.stage}\n${error.message}\n`);
    console.error(await choice.operatorLog().catch((reason) => `(no operator log: ${reason})`));
    console.error(
      '\nNothing was cleaned up, so that you can investigate. Run `make demo` to start again, or `make demo-down` to remove the clusters.',
    );
    return 1;
  }
}

process.exitCode = await main(process.env);
