/** Everything in one run: three clusters, a bucket, DNS, the operators, and what users have done to them. */
import type { HttpRequest } from '../../../src/system/kube/client/connection-pool.ts';
import type { RequestHandler } from '../../../src/system/server/listen.ts';
import { Bucket } from '../data/bucket.ts';
import { moverProgram } from '../data/mover.ts';
import { ModelReplicator } from '../data/replicator.ts';
import { type Check, NON_FATAL, type Violation } from '../invariants/checks.ts';
import { WaitingMovers } from '../invariants/waiting-movers.ts';
import { type Dice, dice } from '../kernel/random.ts';
import { NotModelled, type Process, Scheduler } from '../kernel/scheduler.ts';
import { type Detail, Timeline } from '../kernel/timeline.ts';
import { ModelCluster } from '../kubernetes/cluster.ts';
import type { ApiObject } from '../kubernetes/objects.ts';
import type { Container } from '../kubernetes/program.ts';
import type { Application, Setup } from '../sequence.ts';
import { ADD_ON, ModelAddOn } from './add-on.ts';
import { runDuties } from './add-on-duties.ts';
import { APPLICATION_IMAGE, applicationNamed, CACHE_IMAGE, runningWorkloads } from './applications.ts';
import { CLIENT, installJoiningPolicy, ModelDatabase } from './database.ts';
import { Departures } from './departures.ts';
import { type Dns, modelDns } from './dns.ts';
import { Faults } from './faults.ts';
import { FenceAgent } from './fence-agent.ts';
import { installChart, kubeconfig, rpoSecondsOf, SHARD } from './installation.ts';
import { Operator } from './operator.ts';
import { PlacementChanges } from './placement.ts';
import { Strangers } from './strangers.ts';
import type { Surroundings } from './surroundings.ts';
import { Truth } from './truth.ts';

const SPARE = 'spare';

/** Ends a run after a violation. */
export class RunEnded extends Error {
  override readonly name = 'RunEnded';
}

/** Damage to an application's copies, which Antipode finds only when it reads them. */
export interface Harm {
  readonly application: Application;
  readonly to: 'packs' | 'prefill' | 'points';
  readonly at: number;
  /** The manual promises that it is found within this time. */
  readonly seconds: number;
  /** Whether a failover could still meet it. */
  readonly remains: () => boolean;
}

export class World implements Surroundings {
  readonly setup: Setup;
  readonly scheduler = new Scheduler();
  readonly dice: Dice;
  readonly timeline: Timeline;
  readonly faults: Faults;
  readonly truth: Truth;
  readonly objective: ModelCluster;
  readonly regions: readonly [west: ModelCluster, north: ModelCluster];
  readonly bucket = new Bucket(() => this.scheduler.now);
  /** The operator's default store. */
  readonly operatorVolume = new Bucket(() => this.scheduler.now);
  readonly replicator = new ModelReplicator();
  readonly database: ModelDatabase = new ModelDatabase(this);
  readonly addOn = new ModelAddOn(this);
  readonly placement = new PlacementChanges();
  readonly waitingMovers = new WaitingMovers(this);
  readonly departures = new Departures();
  readonly strangers: Strangers = new Strangers(this);
  readonly dns: Dns;
  readonly operators: readonly Operator[];
  readonly agents: readonly FenceAgent[];
  /** Indexed by port, from 1. */
  readonly listeners: ({ readonly handle: RequestHandler; readonly process: Process } | undefined)[] = [];
  /** The user's files. */
  readonly laptop = new Map<string, string>();
  keyFile = 'recovery.key';
  etcdRestoredAt = 0;
  etcdBackup: ReturnType<ModelCluster['api']['backup']> | undefined;
  /** By the cluster's UID. */
  readonly regionalBackups = new Map<string, readonly ApiObject[]>();
  /** When someone last put a file into a fence agent's folder. */
  meddledAt = 0;
  /** The last file that they put at each key. */
  readonly planted = new Map<string, Uint8Array>();
  /** Runs the task of the last prune Pod again, as if a node that was cut off had only started it now. */
  repeatPrune: (() => void) | undefined;
  /** The region of each prune so far. */
  readonly prunedIn: string[] = [];
  /** How long a request waits for a busy API server. Default: not at all. */
  queueMillis: ((cluster: ModelCluster, request: HttpRequest) => number) | undefined;
  /** Called when an operator sends a write to a cluster. */
  readonly writeListeners: ((cluster: ModelCluster, request: HttpRequest) => void)[] = [];
  /** Called when a fence agent sends a write to its cluster. */
  readonly agentListeners: World['writeListeners'] = [];
  /** Called when an operator deletes an object of a store. */
  readonly removalListeners: ((key: string) => void)[] = [];
  readonly harms: Harm[] = [];
  /** How often a change of nodes or constraints, or an impossible size, has made a pre-filled volume unusable. */
  displacedVolumes = 0;
  /** The snapshots and points that were ever damaged. */
  readonly damaged = new Set<string>();
  /** When the last move of each application succeeded. */
  readonly arrivedAt = new Map<string | undefined, number>();
  /** When a user last removed the fence of each application's source during a move. */
  readonly unfencedAt = new Map<Application, number>();
  /** All points that were ever shown as verified, and the snapshots that each had then. */
  readonly verifiedPoints = new Map<
    string,
    { readonly capturedAt: string | undefined; readonly snapshots: readonly string[] }
  >();
  /** For each scenario whose last move succeeded with all of its steps, the region to which that switched DNS. */
  readonly cutovers = new Map<string, string | undefined>();
  /** When a user last did anything. */
  lastActionAt = 0;
  /** When that action began. A command can return after its execution has started. */
  lastActionStartedAt = 0;
  /** How many writes the operator had made by then. */
  writesBeforeAction = 0;
  /** When a user last changed an application. */
  lastEditAt = 0;
  /** `recover` is running, and its preview has not been read yet. */
  isRecovering = false;
  /** When each cluster last lost power. */
  readonly lostAt = new Map<ModelCluster, number>();
  /** The periods in which nothing has power. */
  readonly shutdowns: { readonly from: number; readonly until: number }[] = [];
  readonly violations: Violation[] = [];
  /** How often each check had something to judge. */
  readonly judged: Partial<Record<Check, number>> = {};
  #spare: ModelCluster | undefined;

  constructor(setup: Setup, detail: Detail) {
    this.setup = setup;
    this.truth = new Truth(this.scheduler, setup);
    this.dice = dice(setup.timing);
    this.timeline = new Timeline(this.scheduler, detail);
    this.faults = new Faults(this.scheduler, this.timeline);
    this.objective = this.#createCluster('objective', '192.0.2.3');
    this.regions = [this.#createCluster('west', '192.0.2.1'), this.#createCluster('north', '192.0.2.2')];
    this.dns = modelDns(this.scheduler, this.objective);
    this.agents = setup.agents === 'running' ? this.regions.map((one) => new FenceAgent(this, one)) : [];
    const shards = `--shards=${SHARD}`;
    this.operators =
      setup.operators === 'one'
        ? [new Operator(this, 'operator', [])]
        : [
            new Operator(this, 'operator', [shards]),
            new Operator(this, 'shard', [shards, `--shard=${SHARD}`]),
          ];
  }

  get now(): number {
    return this.scheduler.now;
  }

  get rpoSeconds(): number {
    return rpoSecondsOf(this.setup);
  }

  /** A cluster for rehearsals. It exists from its first use, and what runs there is not the application. */
  get spare(): ModelCluster {
    if (this.#spare !== undefined) return this.#spare;
    this.#spare = this.#createCluster(SPARE, '192.0.2.4');
    installChart(this.#spare.api, this.setup);
    this.laptop.set(SPARE, kubeconfig(SPARE));
    return this.#spare;
  }

  cluster(name: string | undefined): ModelCluster {
    if (name === SPARE) return this.spare;
    return (
      [this.objective, ...this.regions].find((one) => one.name === name) ??
      this.notModelled(`the host ${name}`)
    );
  }

  otherRegion(region: ModelCluster): ModelCluster {
    return this.regions[region === this.regions[0] ? 1 : 0];
  }

  runningIn(application: Application): ModelCluster[] {
    return this.regions.filter((region) => runningWorkloads(region, application).length > 0);
  }

  /** The only region in which it runs, if there is one. */
  homeOf(application: Application): ModelCluster | undefined {
    const running = this.runningIn(application);
    return running.length === 1 ? running[0] : undefined;
  }

  /** Those that were deployed and are not retired. */
  applications(): Application[] {
    return [...this.truth.deployedAt.keys()].filter((application) => !this.truth.retired.has(application));
  }

  /** The remaining damage that no check was due to find yet. Checks pause during faults, so that time does not count. */
  recentHarms(application: Application): Harm[] {
    const quiet = this.faults.quietSeconds();
    return this.harms.filter(
      (harm) =>
        harm.application === application &&
        Math.min(quiet, (this.now - harm.at) / 1000) < harm.seconds &&
        harm.remains(),
    );
  }

  wait(seconds: number): Promise<void> {
    return this.scheduler.pause(seconds * 1000);
  }

  /** @returns whether the condition held in time */
  async until(seconds: number, condition: () => boolean, interval = 1): Promise<boolean> {
    for (let left = seconds; left > 0 && !condition(); left -= interval) await this.wait(interval);
    return condition();
  }

  /** Records that a check was made, and its violation if there is a problem. */
  judge(check: Check, problem: string | false | undefined): void {
    this.judged[check] = (this.judged[check] ?? 0) + 1;
    if (problem) this.violate(check, problem);
  }

  /** The run ends from an event of its own, because the product would catch an error that is thrown here. */
  violate(check: Check, message: string): void {
    if (this.violations.some((earlier) => earlier.check === check || !NON_FATAL.has(earlier.check))) return;
    this.violations.push({ check, message });
    this.timeline.note('steps', `VIOLATION ${check}: ${message}`);
    if (!NON_FATAL.has(check))
      this.scheduler.after(0, () => {
        throw new RunEnded(message);
      });
  }

  notModelled(what: string): never {
    this.violate('not-modelled', what);
    throw new NotModelled(what);
  }

  #createCluster(name: string, address: string): ModelCluster {
    const { scheduler, bucket, setup, timeline, truth } = this;
    const note = (text: string): void => timeline.note('status', `${name}: ${text}`);
    const mover = moverProgram({
      bucket,
      scheduler,
      dice: this.dice.fork(`mover ${name}`),
      note,
      onCopy: (...copy) => this.database.noteCopy(...copy),
      onCredentials: (task, accessKeyId, scope) => {
        if (task === 'Forget') this.prunedIn.push(name);
        const mayDeleteData = scope?.remove?.some((start) => !/\/(locks|index|snapshots)\/$/.test(start));
        const isTooWide =
          scope === undefined ? accessKeyId !== undefined : mayDeleteData === true && task !== 'Forget';
        this.judge('region-may-delete', isTooWide && `a ${task} task in ${name} has ${accessKeyId}`);
      },
      onWaiting: (...report) => this.waitingMovers.note(name, ...report),
    });
    const program = (container: Container): void => {
      if ([...container.files.values()].some((task) => task.includes('"Forget"')))
        this.repeatPrune = () =>
          mover({
            ...container,
            after: (delay, run) => void scheduler.after(delay, run),
            exit: () => undefined,
          });
      // No image has the command of a scheduling probe.
      if (container.command[0] === '/antipode-probe') return container.exit(128);
      if (container.image === 'mover') return mover(container);
      if (name === SPARE) return;
      if (container.image === ADD_ON) runDuties(this, cluster, container);
      if (container.image === ADD_ON) return this.addOn.run(cluster, container);
      if (container.image === CACHE_IMAGE)
        return void truth.onlyCopies.add(
          cluster.api.get('Pod', container.namespace, container.podName)?.metadata.uid ?? '',
        );
      if (container.image === CLIENT) return this.database.noteClients(cluster, true);
      if (container.image !== APPLICATION_IMAGE) throw new NotModelled(`the image ${container.image}`);
      timeline.note('steps', `${name}: Pod ${container.namespace}/${container.podName} starts`);
      (setup.database === 'cluster' ? this.database : truth).run(cluster, container);
    };
    const cluster = new ModelCluster({
      name,
      address,
      scheduler,
      program,
      dice: this.dice.fork(name),
      hasAntipodeCrds: name === 'objective',
      hasSnapshots: setup.copies === 'snapshots',
      bindingMode: setup.storage === 'instant' ? setup.binding : 'WaitForFirstConsumer',
      hasPools: setup.nodes === 'pools',
      storageType: setup.storage,
      volumesPerNode: setup.volumesPerNode,
    });
    if (setup.database === 'cluster' && setup.election === 'operator') installJoiningPolicy(cluster);
    cluster.api.onChange(({ object }) => {
      const application = applicationNamed(object.metadata.namespace);
      if (application !== undefined) truth.observe(cluster, application);
    });
    return cluster;
  }
}
