/** Installs Antipode in the lab and registers its regions. Most failover tests start from here. */

import { existsSync } from 'node:fs';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { probesOf } from '../../../hack/demo/protection.ts';
import { type InstallOptions, installAntipode, OPERATOR_NAMESPACE } from '../../../hack/harness/install.ts';
import { type Operator, type OperatorOptions, startOperator } from '../../../hack/harness/operator.ts';
import { freePort } from '../../../hack/harness/ports.ts';
import { readOwn } from '../../../hack/harness/read.ts';
import { TEST_KEY } from '../../../hack/harness/test-key.ts';
import { waitFor } from '../../../hack/harness/wait.ts';
import type { Lab, LabCluster } from '../../../hack/lab/types.ts';
import type { Fields } from '../../../src/api/fields.ts';
import { KEY_SECRET } from '../../../src/domain/objects/point-format/recovery-key.ts';
import { LEASE_NAME } from '../../../src/domain/records/scenario/shards.ts';
import { isPointUsable } from '../../../src/domain/records/scenario/summary-conditions.ts';
import { decrypt } from '../../../src/system/store/age.ts';

export interface Antipode {
  /** Returns the running operator process. */
  operator(): Operator;
  /** Kills the operator with SIGKILL and starts a new one. */
  killAndRestart(): Promise<void>;
  /**
   * Suspends the operator and gives its lease to a new one.
   * @returns a function that resumes the old operator, which acts as the leader until it notices the loss and exits
   */
  depose(): Promise<() => Promise<void>>;
  /** Starts another operator as one of those in `--shards`. It is stopped with the main one. */
  startShard(name: string): Promise<Operator>;
  readonly storeDir: string;
  log(): Promise<string>;
  /** Stops the operator and deletes Antipode's custom resources and fences. The clusters keep running. */
  remove(): Promise<void>;
}

/** The `failure.for` of the regions: the seconds until an unreachable region is marked Failed. */
export const FAILED_FOR = 5;

/** @param flags additional command-line flags for the operator */
export async function installOn(
  lab: Lab,
  options: InstallOptions & Pick<OperatorOptions, 'memoryMiB'> = {},
  flags: readonly string[] = [],
): Promise<Antipode> {
  const directory = await mkdtemp(join(tmpdir(), 'antipode-e2e-'));
  const { kubeconfig } = await installAntipode(lab, directory, options);
  const storeDir = join(directory, 'points');
  const logFile = join(directory, 'operator.log');
  let [port, identity] = [await freePort(), 'e2e'];
  const deposed: Operator[] = [];
  const removeLease = () => lab.objective.kubectl(['-n', OPERATOR_NAMESPACE, 'delete', 'lease', LEASE_NAME]);
  const shards: Operator[] = [];
  const start = (more: Partial<OperatorOptions> = {}) =>
    startOperator({
      kubeconfig,
      namespace: OPERATOR_NAMESPACE,
      storeDir,
      logFile,
      identity,
      port,
      flags,
      memoryMiB: options.memoryMiB,
      ...more,
    });
  let operator = await start();
  await apply(lab.objective, [aRegionHealth(lab.source), aRegionHealth(lab.recovery)]);
  return {
    operator: () => operator,
    async killAndRestart() {
      await operator.kill();
      operator = await start();
    },
    async depose() {
      const { pid } = operator;
      deposed.push(operator);
      process.kill(pid, 'SIGSTOP');
      await removeLease();
      [port, identity] = [await freePort(), `e2e-${deposed.length}`];
      operator = await start();
      return async () => {
        process.kill(pid, 'SIGCONT');
        await waitFor({ what: 'the deposed operator to exit', seconds: 120 }, async () =>
          existsSync(`/proc/${pid}`) ? undefined : true,
        );
      };
    },
    async startShard(name) {
      const shard = await start({
        identity: name,
        port: await freePort(),
        flags: [...flags, `--shard=${name}`],
      });
      shards.push(shard);
      return shard;
    },
    storeDir,
    log: () => readFile(logFile, 'utf8'),
    async remove() {
      await Promise.all([
        ...[operator, ...shards].map((one) => one.stop()),
        ...deposed.map((one) => one.kill()),
      ]);
      if (deposed.length > 0) await removeLease();
      await removeFinalizers(lab.objective, 'drx,drs');
      await lab.objective.kubectl(['delete', 'drp,drx,drs', '-A', '--all', '--wait=false']);
      await lab.objective.kubectl(['delete', 'rh', '--all', '--wait=false']);
      await deleteRecoveryPoints(lab.objective);
      await Promise.all([lab.source, lab.recovery].map(removeFences));
      // Later tests may install Antipode in another way, and expect no key.
      await lab.objective.kubectl([
        '-n',
        OPERATOR_NAMESPACE,
        'delete',
        'secret',
        KEY_SECRET.name,
        '--ignore-not-found',
      ]);
      await rm(directory, { recursive: true, force: true });
    },
  };
}

/** Deletes all RecoveryPoints without the operator, by removing their finalizers. The stored data is not touched. */
export async function deleteRecoveryPoints(objective: LabCluster): Promise<void> {
  await removeFinalizers(objective, 'recoverypoints');
  await objective.kubectl(['delete', 'recoverypoints', '-A', '--all']);
}

/** A fence would stop the application of a later test, and tell its scenario of a move. A region that is down keeps them. */
export async function removeFences(cluster: LabCluster): Promise<void> {
  const answers = await cluster.kubectl(['get', '--raw=/readyz', '--request-timeout=5s']).then(
    () => true,
    () => false,
  );
  const types = 'validatingadmissionpolicybindings,validatingadmissionpolicies';
  if (answers) await cluster.kubectl(['delete', types, '-l', 'antipode.dev/gate']);
}

export async function removeFinalizers(objective: LabCluster, kinds: string): Promise<void> {
  const { items }: { items: { metadata: Fields }[] } = JSON.parse(
    await objective.kubectl(['get', kinds, '-A', '-o', 'json']),
  );
  const held = items.filter(({ metadata }) => metadata['finalizers'] !== undefined);
  if (held.length === 0) return;
  const released = held.map((item) => ({ ...item, metadata: { ...item.metadata, finalizers: [] } }));
  await objective.kubectl(['replace', '-f', '-'], {
    input: JSON.stringify({ apiVersion: 'v1', kind: 'List', items: released }),
  });
}

export function aRegionHealth(cluster: LabCluster): Fields {
  return {
    apiVersion: 'antipode.dev/v1alpha1',
    kind: 'RegionHealth',
    metadata: { name: cluster.name },
    spec: {
      region: cluster.region,
      clusterRef: { secretName: `${cluster.name}-kubeconfig` },
      probes: probesOf(cluster),
      interval: '1s',
      probeTimeout: '1s',
      failure: { zones: 2, for: `${FAILED_FOR}s`, recoverAfter: '10s' },
    },
  };
}

export interface ScenarioOptions {
  readonly namespace: string;
  readonly name: string;
  readonly namespaces: readonly string[];
  /** Overrides fields of the default spec, which has an RPO of 20 s. */
  readonly spec?: Fields;
}

export function aScenario(lab: Lab, { namespace, name, namespaces, spec = {} }: ScenarioOptions): Fields {
  return {
    apiVersion: 'antipode.dev/v1alpha1',
    kind: 'DRScenario',
    metadata: { name, namespace },
    spec: {
      source: { region: lab.source.name },
      recovery: { region: lab.recovery.name },
      objectives: { rpo: '20s', rto: '2m' },
      resources: { namespaces },
      ...spec,
    },
  };
}

export const aNamespace = (name: string): Fields => ({
  apiVersion: 'v1',
  kind: 'Namespace',
  metadata: { name },
});

/** Applies the objects as one list. Retries on failure, because one of their kinds may not be served yet. */
export function apply(cluster: LabCluster, items: readonly unknown[]): Promise<string> {
  const input = JSON.stringify({ apiVersion: 'v1', kind: 'List', items });
  const args = ['apply', '--server-side', '--force-conflicts', '-f', '-'];
  return waitFor({ what: `objects to be applied to ${cluster.name}`, seconds: 60 }, () =>
    cluster.kubectl(args, { input }),
  );
}

/** Waits until `accept` returns true for a scenario's status. On timeout, prints the scenario and the operator's log. */
export async function untilScenario(
  lab: Lab,
  antipode: Pick<Antipode, 'log'>,
  key: { readonly namespace: string; readonly name: string },
  what: string,
  accept: (status: Fields) => boolean,
  seconds = 120,
): Promise<Fields> {
  let last = '';
  try {
    return await waitFor({ what: `scenario ${key.name}: ${what}`, seconds }, async () => {
      last = await readOwn(lab.objective, 'drscenarios', key.namespace, key.name);
      const { status }: { status?: Fields } = JSON.parse(last);
      return status !== undefined && accept(status) ? status : undefined;
    });
  } catch (error) {
    console.log(last, (await antipode.log()).split('\n').slice(-40).join('\n'));
    throw error;
  }
}

/** Whether a recovery point meets the RPO. The phase is stricter: it also needs the shop's volume data replicated. */
export const isProtected = (status: Fields): boolean => isPointUsable(conditionIn(status, 'Protected'));

export interface SeenCondition {
  readonly type: string;
  readonly status: string;
  readonly reason: string;
  readonly message: string;
}

export function conditionIn(status: Fields, type: string): SeenCondition | undefined {
  const conditions = (status['conditions'] ?? []) as readonly SeenCondition[];
  return conditions.find((condition) => condition.type === type);
}

/** Reads an encrypted file of the operator's own store. */
export const decryptedFile = async ({ storeDir }: Antipode, key: string): Promise<string> =>
  Buffer.from(await decrypt(await readFile(join(storeDir, key)), [TEST_KEY])).toString();
