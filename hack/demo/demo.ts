/**
 * `make demo [ENGINE=native|velero] [ON=containers|processes] [VERBOSE=1]`: protects an online shop on three real
 * Kubernetes clusters, kills its region, fails over and brings the region back. All results are read from the clusters, the authoritative DNS
 * server and the operator's metrics.
 */

import { API_VERSION } from '../../src/api/v1alpha1/common.ts';
import type { DRExecutionStatus, StepStatus } from '../../src/api/v1alpha1/dr-execution.ts';
import { askAuthority } from '../harness/dns.ts';
import { type ExecutionSight, untilExecuted } from '../harness/executions.ts';
import { runCli } from '../harness/mover.ts';
import { waitFor } from '../harness/wait.ts';
import type { Clusters } from '../lab/types.ts';
import { choose } from './choose.ts';
import { OTHER_APPLICATIONS, protectOtherApplications } from './other-applications.ts';
import type { Place } from './place.ts';
import { describeRpo, type ObservedRpo, observeRpo } from './rpo.ts';
import { createStages, StageError, type Stages } from './stages.ts';

const HOSTNAME = 'shop.dr.test';
const SCENARIO = { namespace: 'dr', scenario: 'shop' };
const APPLICATIONS = [SCENARIO.scenario, ...Object.keys(OTHER_APPLICATIONS)];

async function demo(place: Place, stages: Stages): Promise<void> {
  await protect(place, stages);
  const sample = () =>
    place.metrics().catch((error: unknown) => {
      stages.detail(`The operator's metrics could not be read: ${String(error)}`);
      return '';
    });
  const rpo = await observeRpo(sample, test(place, stages));
  const { report } = await recover(place, stages, await kill(place, stages));
  await showLoss(place, stages, report, rpo);
  await showResult(place, stages);
  nextSteps(place, stages);
}

async function protect({ clusters }: Place, { stage, say }: Stages): Promise<void> {
  await stage('Deploying two more applications, and protecting them with a DRPolicy', () =>
    protectOtherApplications(clusters),
  );
  await stage('Waiting for the first recovery points', async () => {
    const isReady = ([shop, ...others]: readonly string[]) =>
      shop === 'Protected' && others.every((phase) => ['Protected', 'AtRisk'].includes(phase));
    say(await tableWhen(clusters, 'the applications to be protected', isReady));
    const [address] = await waitFor({ what: `${HOSTNAME} to resolve`, seconds: 60 }, () =>
      askAuthority(clusters.dns.server, HOSTNAME),
    );
    say(`${HOSTNAME} resolves to ${address}, in ${clusters.source.name}.`);
  });
}

/** Runs a DR test while the shop keeps running in the source region. */
async function test({ clusters, seconds }: Place, stages: Stages): Promise<void> {
  const { objective, source, recovery } = clusters;
  const { chapter, stage, say, detail } = stages;
  chapter('Test');
  await stage(`Restoring an isolated copy of the shop in ${recovery.name}, and checking it`, async () => {
    const { namespace, scenario } = SCENARIO;
    const execution = {
      apiVersion: API_VERSION,
      kind: 'DRExecution',
      metadata: { name: 'shop-test', namespace },
      spec: { scenario, kind: 'Test', reason: 'verify recovery before an outage' },
    };
    await objective.kubectl(['apply', '-f', '-'], { input: JSON.stringify(execution) });
    const key = { ...SCENARIO, kind: 'Test' };
    showEnd(
      await untilExecuted(objective, key, seconds.failover, (step) => detail(formatStep(step))),
      stages,
    );
  });
  await stage(`Predicting what happens if ${source.name} fails`, async () => {
    const calls = '--for=jsonpath={.status.calls}';
    await objective.kubectl(['-n', 'dr', 'wait', 'drs/reviews', calls, '--timeout=120s']);
    const preview = await runCli(clusters, 'region', 'status', source.name, '-n', 'dr');
    for (const part of preview.split('\n\n')) (/^(Order\n|If )/.test(part) ? say : detail)(part);
  });
}

/** @returns a function that gives the time since the region was killed */
async function kill(place: Place, { chapter, stage, say, detail }: Stages): Promise<() => string> {
  const { source, objective } = place.clusters;
  const killedAt = performance.now();
  const sinceKilled = () => `${((performance.now() - killedAt) / 1000).toFixed(1)} s`;
  chapter('Outage');
  await stage(`KILLING ${source.name}: its Pods, its API server and its storage, all at once`, async () => {
    await place.loseSource();
    const failed = '--for=jsonpath={.status.verdict}=Failed';
    await objective.kubectl(['wait', `rh/${source.name}`, failed, `--timeout=${place.seconds.verdict}s`]);
    say(`Antipode marked ${source.name} as Failed after ${sinceKilled()}.`);
    detail(await objective.kubectl(['get', 'rh', source.name, '-o', 'jsonpath={.status.message}']));
  });
  return sinceKilled;
}

/** @returns the status of the shop's failover */
function recover(place: Place, stages: Stages, sinceKilled: () => string): Promise<DRExecutionStatus> {
  const { recovery, objective } = place.clusters;
  const { chapter, stage, say, detail } = stages;
  chapter('Recovery');
  return stage(`Failing over to ${recovery.name} automatically, in dependency order`, async () => {
    const shop = await untilExecuted(objective, SCENARIO, place.seconds.failover, (step) =>
      (isMilestone(step) ? say : detail)(formatStep(step)),
    );
    showEnd(shop, stages);
    say(`The shop was ready ${sinceKilled()} after the region was killed.`);
    for (const scenario of Object.keys(OTHER_APPLICATIONS))
      showEnd(await untilExecuted(objective, { ...SCENARIO, scenario }, place.seconds.failover), stages);
    return shop.status;
  });
}

/** These steps show the order: the data, the services that need it, and then DNS. */
const isMilestone = ({ kind, id }: StepStatus): boolean =>
  kind === 'DNS' || /^restore\/(StatefulSet\.apps\/.*|Deployment\.apps\/shop\/(orders|web))$/.test(id);

/** @throws Error unless the execution has succeeded */
function showEnd({ name, status }: ExecutionSight, { say, detail }: Stages): void {
  for (const warning of status.report?.warnings ?? []) detail(`warning: ${warning}`);
  if (status.phase !== 'Succeeded')
    throw new Error(`${name} ended in phase ${status.phase}: ${status.message}`);
  say(`${name}: ${status.message}`);
}

async function showLoss(
  place: Place,
  { chapter, stage, say }: Stages,
  report: DRExecutionStatus['report'],
  rpo: ObservedRpo | undefined,
): Promise<void> {
  chapter('Data loss');
  await stage('Comparing the recovered database with the original', async () => {
    const { message, missingMillis } = await place.count();
    const reportedMillis = report?.achievedRpoMillis;
    say(message);
    if (reportedMillis === undefined || reportedMillis < missingMillis)
      throw new Error(
        `the report understates the data loss: reported ${reportedMillis} ms, actual ${missingMillis} ms`,
      );
    say(`Antipode reported a loss of at most ${report?.lost}.`);
    say(describeRpo(rpo, reportedMillis / 1000));
  });
}

async function showResult(place: Place, { chapter, stage, say, detail }: Stages): Promise<void> {
  const { clusters, restartSource } = place;
  const { source, recovery, objective, dns } = clusters;
  chapter('Result');
  await stage('Querying the authoritative DNS server', async () => {
    const [address] = (await askAuthority(dns.server, HOSTNAME)) ?? [];
    const expected = await place.recoveryAddress();
    if (address !== expected)
      throw new Error(`${HOSTNAME} resolves to ${address}, but the recovered shop is at ${expected}`);
    say(`${HOSTNAME} resolves to ${address}, in ${recovery.name}.`);
  });
  await stage(
    restartSource === undefined
      ? 'Listing the applications'
      : `Starting ${source.name} again. Antipode stops the applications there, and replicates them to it`,
    async () => {
      await restartSource?.();
      const isSettled = (phases: readonly string[]) =>
        phases.every((phase) =>
          restartSource === undefined ? phase !== 'FailingOver' : phase === 'Protected',
        );
      say(await tableWhen(clusters, 'the applications to be protected again', isSettled));
      detail(await objective.kubectl(['get', 'rh,drx', '-A']));
      detail(await recovery.kubectl(['get', 'deployments,statefulsets,persistentvolumeclaims', '-A']));
      const metrics = (await place.metrics()).split('\n');
      detail(metrics.filter((line) => /^antipode_r[pt]o_seconds\{/.test(line)).join('\n'));
    },
  );
}

/** Formats a step as `12:04:31.402    0.8 s  Succeeded  restore/Deployment.apps/shop/web  MESSAGE`. */
function formatStep({ id, phase, startedAt = '', finishedAt = '', message = '' }: StepStatus): string {
  const took = (Date.parse(finishedAt) - Date.parse(startedAt)) / 1000;
  return `${finishedAt.slice(11, 23)}  ${took.toFixed(1).padStart(5)} s  ${phase.padEnd(9)}  ${id}  ${message}`;
}

/** Waits until the phases, in the order of `APPLICATIONS`, are as wanted. @returns the table that shows them */
const tableWhen = ({ objective }: Clusters, what: string, is: (phases: readonly string[]) => boolean) =>
  waitFor({ what, seconds: 300, every: 500 }, async () => {
    const table = await objective.kubectl(['-n', 'dr', 'get', 'drs', ...APPLICATIONS]);
    const [, ...rows] = table.trimEnd().split('\n');
    // The phase is the only capitalised word in a row.
    if (is(rows.map((row) => / ([A-Z]\w+)/.exec(row)?.[1] ?? ''))) return table;
    // A timeout includes the last error.
    throw new Error(`\n${table}`);
  });

function nextSteps({ clusters, afterwards }: Place, { total }: Stages): void {
  const { recovery, objective } = clusters;
  console.log(`
The demo took ${total()}. VERBOSE=1 shows every step. The clusters are still running, so you can try:
  export KUBECONFIG=${objective.kubeconfig}
  node dist/cli/main.js status shop -n dr
  node dist/cli/main.js console
  kubectl --kubeconfig ${recovery.kubeconfig} get all -n shop
${afterwards.map((line) => `  ${line}\n`).join('')}  make demo-down    # removes the clusters`);
}

async function main(environment: NodeJS.ProcessEnv): Promise<number> {
  const choice = await choose(environment);
  if (typeof choice === 'string') {
    console.error(choice);
    return 2;
  }
  const stages = createStages((line) => console.log(line), environment['VERBOSE'] === '1');
  stages.chapter('Setup');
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

// After a failure, the database's writer would keep the process alive.
process.exit(await main(process.env));
