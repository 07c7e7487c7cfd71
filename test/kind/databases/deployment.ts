/** Installs and protects one application, runs its client in the objective cluster, and compares their records. */
import { deepStrictEqual } from 'node:assert';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { waitFor } from '../../../hack/harness/wait.ts';
import { addressOf, s3Endpoint } from '../../../hack/kind/clusters.ts';
import type { Cluster, Clusters } from '../../../hack/lab/types.ts';
import { type DRExecutionStatus, drExecutionStatus } from '../../../src/api/v1alpha1/dr-execution.ts';
import { type DRScenarioStatus, drScenarioStatus } from '../../../src/api/v1alpha1/dr-scenario.ts';
import { type Application, IMAGE, objectsOf } from './applications.ts';

const CLIENT = ['python3', '-c', readFileSync(join(import.meta.dirname, 'client.py'), 'utf8')];
const API = 'antipode.dev/v1alpha1';
const WAIT = { seconds: 600, every: 5000 };

const apply = (cluster: Cluster, ...items: readonly object[]) =>
  cluster.kubectl(['apply', '-f', '-'], { input: JSON.stringify({ apiVersion: 'v1', kind: 'List', items }) });

interface Acknowledged {
  readonly record: string;
  /** Unix time in milliseconds. */
  readonly at: number;
}

export class Deployment {
  readonly application: Application;
  readonly #clusters: Clusters;
  readonly #discarded = new Set<string>();

  constructor(application: Application, clusters: Clusters) {
    this.application = application;
    this.#clusters = clusters;
  }

  get members(): readonly string[] {
    return Array.from({ length: this.application.replicas ?? 1 }, (_, ordinal) => `db-${ordinal}`);
  }

  async install(rpo = '1h'): Promise<void> {
    const { source, recovery, objective } = this.#clusters;
    const { name, engine, nodePort, image = IMAGE, initialise = 'true' } = this.application;
    await apply(source, ...objectsOf(this.application));
    await source.kubectl(['-n', name, 'rollout', 'status', 'statefulset', '--timeout=10m']);
    await waitFor({ what: `${name} to be initialised`, ...WAIT }, () => this.inServer(initialise));
    const command = [
      ...CLIENT,
      'write',
      engine,
      `${nodePort}`,
      await addressOf(source.name),
      await addressOf(recovery.name),
    ];
    const metadata = { name, namespace: 'dr' };
    const client = {
      terminationGracePeriodSeconds: 1,
      containers: [{ name: 'client', image, command }],
    };
    await apply(objective, { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'dr' } });
    await waitFor({ what: 'the client to be admitted', ...WAIT }, () =>
      apply(objective, { apiVersion: 'v1', kind: 'Pod', metadata, spec: client }),
    );
    await this.untilWritten(20);
    const s3 = {
      bucket: 'points',
      region: 'eu-central-1',
      endpoint: await s3Endpoint(),
      forcePathStyle: true,
      credentialsSecret: 'bucket',
    };
    const spec = {
      source: { region: source.name },
      recovery: { region: recovery.name },
      objectives: { rpo, rto: '10m' },
      failover: { stepTimeout: '10m' },
      resources: { namespaces: [name] },
      replication: {
        store: { s3 },
        ...(engine === 'mysql' && { volumes: { mover: { allowLiveCopy: [`${name}/data-web-0`] } } }),
      },
    };
    await apply(objective, { apiVersion: API, kind: 'DRScenario', metadata, spec });
  }

  async remove(): Promise<void> {
    const { source, recovery } = this.#clusters;
    const { name } = this.application;
    // The client must end before its servers' addresses are given up.
    await this.#inDr('delete', `pod/${name}`, '--ignore-not-found');
    await this.#inDr('delete', `drs/${name}`, '--ignore-not-found', '--wait=false');
    for (const region of [recovery, source])
      await region.kubectl(['delete', 'namespace', name, '--ignore-not-found', '--wait=false']);
  }

  inServer(script: string, region: Cluster = this.#clusters.source): Promise<string> {
    return region.kubectl([
      '-n',
      this.application.name,
      'exec',
      'db-0',
      '-c',
      'server',
      '--',
      'sh',
      '-ec',
      script,
    ]);
  }

  async patch(spec: object): Promise<void> {
    const scenario = `drs/${this.application.name}`;
    const generation = await this.#inDr(
      'patch',
      scenario,
      '--type=merge',
      '-p',
      JSON.stringify({ spec }),
      '-o',
      'jsonpath={.metadata.generation}',
    );
    await this.until(
      'the change to be accepted',
      ({ acceptedGeneration }) => acceptedGeneration === Number(generation),
    );
  }

  until(what: string, accept: (status: DRScenarioStatus) => boolean): Promise<DRScenarioStatus> {
    return waitFor({ what, ...WAIT }, async () => {
      const status = drScenarioStatus.parse(await this.#status(`drs/${this.application.name}`));
      if (accept(status)) return status;
      throw new Error(JSON.stringify([status.conditions, status.volumes]));
    });
  }

  /** Waits until a copy of the running application has been restored in that region. */
  untilProtectedIn({ name }: Cluster): Promise<DRScenarioStatus> {
    return this.until(
      `protection in ${name}`,
      ({ phase, volumes = [] }) =>
        phase === 'Protected' &&
        volumes.every(({ restored, consistency }) => restored?.region === name && consistency !== 'Stopped'),
    );
  }

  async execute(kind: string): Promise<DRExecutionStatus> {
    const scenario = this.application.name;
    const name = `${scenario}-${kind.toLowerCase()}-${Date.now()}`;
    await apply(this.#clusters.objective, {
      apiVersion: API,
      kind: 'DRExecution',
      metadata: { name, namespace: 'dr' },
      spec: { scenario, kind },
    });
    return this.untilFinished(name);
  }

  async untilFinished(name: string): Promise<DRExecutionStatus> {
    await this.#inDr('wait', '--for=jsonpath={.status.finishedAt}', '--timeout=20m', `drx/${name}`);
    return drExecutionStatus.parse(await this.#status(`drx/${name}`));
  }

  /** Waits for that many further writes. @returns all acknowledged writes */
  untilWritten(count: number): Promise<readonly Acknowledged[]> {
    const since = Date.now();
    return waitFor({ what: `${count} writes`, ...WAIT }, async () => {
      const log = await this.#inDr('logs', this.application.name);
      const all = [...log.matchAll(/^(\d+) (\d+)$/gm)].map(([, record = '', at]) => ({
        record,
        at: Number(at),
      }));
      if (all.filter(({ at }) => at > since).length < count) throw new Error(log.slice(-500));
      return all;
    });
  }

  /** Lists the client's errors, and each Pod in the source region with its restarts. */
  async disruptions(): Promise<readonly string[]> {
    const { name } = this.application;
    const format = 'jsonpath={.items[*].metadata.uid} {.items[*].status.containerStatuses[*].restartCount}';
    const pods = await this.#clusters.source.kubectl([
      '-n',
      name,
      'get',
      'pods',
      '-l',
      'app=db',
      '-o',
      format,
    ]);
    return [pods, ...((await this.#inDr('logs', name)).match(/^error .*/gm) ?? [])];
  }

  /** Later comparisons do not expect these writes, which a restore has removed on purpose. */
  discard(writes: readonly Acknowledged[]): void {
    for (const { record } of writes) this.#discarded.add(record);
  }

  /**
   * Waits until the application accepts writes again, and returns the acknowledged writes that it lacks.
   * @throws if a compared member does not receive the new writes, or has other records than the rest
   */
  async missingIn(region: Cluster): Promise<readonly Acknowledged[]> {
    const written = await this.untilWritten(10);
    const latest = written.at(-1)?.record ?? '';
    // A replica that answers may not have caught up yet.
    const members = await waitFor({ what: `record ${latest} in every member`, ...WAIT }, async () => {
      const all = (await this.#read(region)).map((output) => output.trim().split(' '));
      return all.every((records) => records.includes(latest)) ? all : undefined;
    });
    // The client keeps writing while the members are read.
    const [first, ...others] = members.map((records) =>
      records.filter((one) => Number(one) <= Number(latest)).toSorted(),
    );
    for (const records of others) deepStrictEqual(records, first);
    const stored = new Set(first);
    return written.filter(({ record }) => !stored.has(record) && !this.#discarded.has(record));
  }

  async #read(region: Cluster): Promise<readonly string[]> {
    const { name, engine, port, nodePort, isCompared } = this.application;
    const read = ['--', ...CLIENT, 'read', engine];
    if (!isCompared)
      return [await this.#inDr('exec', name, ...read, `${nodePort}`, await addressOf(region.name))];
    return Promise.all(
      this.members.map((pod) =>
        region.kubectl(['-n', name, 'exec', pod, '-c', 'server', ...read, `${port}`, '127.0.0.1']),
      ),
    );
  }

  #inDr(...args: string[]): Promise<string> {
    return this.#clusters.objective.kubectl(['-n', 'dr', ...args]);
  }

  async #status(object: string): Promise<unknown> {
    return JSON.parse(await this.#inDr('get', object, '-o', 'jsonpath={.status}'));
  }
}
