/**
 * Runs the execution reconciler as a process that is killed after each new write to a cluster or the store, before it
 * receives the response. The next process starts with no state except what was written.
 */

import { arrayAt, textAt } from '../../../src/api/fields.ts';
import type { KubeObject } from '../../../src/api/object.ts';
import { drExecutionReconciler } from '../../../src/controllers/dr-execution/controller.ts';
import { type ExecutionDeps, standaloneDeps } from '../../../src/controllers/dr-execution/deps.ts';
import { createHookRuns } from '../../../src/controllers/dr-execution/running/hook-runs.ts';
import { platformReads } from '../../../src/controllers/shared-controllers.ts';
import { seconds } from '../../../src/domain/base/time.ts';
import { OPEN_TO_ALL } from '../../../src/domain/records/access/grant.ts';
import { externalDnsPublisher } from '../../../src/recovery/dns/external-dns.ts';
import { systemClock as clock } from '../../../src/system/clock.ts';
import { authority } from '../../../src/system/dns/authoritative.ts';
import { hostResolver } from '../../../src/system/dns/resolver.ts';
import type { Cluster } from '../../../src/system/kube/cluster.ts';
import { clusterUid } from '../../../src/system/kube/cluster-uid.ts';
import type { Key } from '../../../src/system/kube/controller/reconciler.ts';
import { KubeError } from '../../../src/system/kube/errors.ts';
import type { Store } from '../../../src/system/store/store.ts';
import { NO_REPLICATOR_SERVICES } from '../../support/replicators.ts';
import { nativeEngine, servicesOf } from '../../support/services.ts';
import { directoryStore } from '../../support/store/directory-store.ts';
import { quiet } from '../connect.ts';

export interface Surroundings {
  readonly objective: Cluster;
  readonly regions: readonly Cluster[];
  readonly storeDir: string;
}

type Write = <T>(what: string, write: () => Promise<T>) => Promise<T>;

const ignore = (): void => undefined;

/**
 * Point and snapshot names differ between attempts, so a write is identified by the kind of object and the state of
 * the journal. That is enough for an application with one object of each kind.
 * @param isFinished checked between passes; the run ends when it returns true
 * @param sparing the ID of a step in which no process is killed
 * @returns the writes after which a process was killed
 */
export async function driveWithKills(
  world: Surroundings,
  key: Key,
  isFinished: () => Promise<boolean>,
  sparing?: string,
): Promise<readonly string[]> {
  const deadline = AbortSignal.timeout(seconds(300));
  const objectiveUid = await clusterUid(world.objective, quiet, deadline);
  const fatal = new Set<string>();
  let journal = '';
  let cause: unknown;
  while (!deadline.aborted) {
    const life = new AbortController();
    const write: Write = async (what, carryOut) => {
      life.signal.throwIfAborted();
      const answer = await carryOut();
      life.signal.throwIfAborted();
      if (what.startsWith(JOURNAL)) journal = what;
      const id = what === journal ? what : `${what} at ${journal}`;
      if (answer === false || (sparing !== undefined && id.endsWith(`at ${JOURNAL} Running ${sparing}`)))
        return answer;
      if (!fatal.has(id)) life.abort(new Error(`killed after ${id}`));
      fatal.add(id);
      life.signal.throwIfAborted();
      return answer;
    };
    const reconcile = drExecutionReconciler(depsOf(world, write, life.signal, objectiveUid));
    try {
      while (!deadline.aborted) {
        if (await isFinished()) return [...fatal];
        const next = await reconcile(key, life.signal);
        if (next.kind !== 'done') await clock.sleep(next.delay, life.signal);
      }
    } catch (error) {
      // Retry a pass that failed on a busy API server, as the operator's loop does.
      if (error instanceof KubeError) cause = error;
      else if (error !== life.signal.reason) throw error;
    } finally {
      life.abort();
    }
  }
  throw new Error(`${key.name} is stuck after these kills:\n${[...fatal].join('\n')}`, { cause });
}

const JOURNAL = 'journal';

function journalIn(execution: KubeObject): string {
  const running = arrayAt(execution, 'status', 'steps')
    .filter((step) => textAt(step, 'phase') === 'Running')
    .map((step) => `${textAt(step, 'id')}${textAt(step, 'appliedAt') === undefined ? '' : ' (applied)'}`);
  return [JOURNAL, textAt(execution, 'status', 'phase'), ...running].join(' ');
}

function killableCluster(cluster: Cluster, write: Write): Cluster {
  const of = (verb: string, { kind }: { readonly kind: string }) => `${verb} ${kind} in ${cluster.name}`;
  return {
    ...cluster,
    apply: (object, options, signal) => {
      const send = () => cluster.apply(object, options, signal);
      if (options.dryRun === true) return send();
      return write(object.kind === 'DRExecution' ? journalIn(object) : of('apply', object), send);
    },
    create: (object, signal, options) => {
      const send = () => cluster.create(object, signal, options);
      return options?.dryRun === true ? send() : write(of('create', object), send);
    },
    replace: (object, signal) => write(of('replace', object), () => cluster.replace(object, signal)),
    mergePatch: (type, ...rest) => write(of('patch', type), () => cluster.mergePatch(type, ...rest)),
    remove: (type, key, signal, options) => {
      const send = () => cluster.remove(type, key, signal, options);
      return options?.dryRun === true ? send() : write(of('remove', type), send);
    },
  };
}

function killableStore(store: Store, write: Write): Store {
  const of = (verb: string, key: string) => `${verb} ${key.replaceAll(/-\d[\w-]*/g, '')}`;
  return {
    ...store,
    put: (key, ...rest) => write(of('put', key), () => store.put(key, ...rest)),
    create: (key, ...rest) => write(of('create', key), () => store.create(key, ...rest)),
    copy: (from, to, signal) => write(of('copy', to), () => store.copy(from, to, signal)),
    remove: (key, signal) => write(of('remove', key), () => store.remove(key, signal)),
  };
}

function depsOf(
  world: Surroundings,
  write: Write,
  lifetime: AbortSignal,
  objectiveUid: string | undefined,
): ExecutionDeps {
  const objective = killableCluster(world.objective, write);
  const regions = world.regions.map((cluster) => killableCluster(cluster, write));
  const store = killableStore(directoryStore(world.storeDir), write);
  const engine = nativeEngine({ store, clock, log: quiet, objective: objectiveUid });
  const region: ExecutionDeps['clusters']['region'] = (name) => {
    const cluster = regions.find((one) => one.name === name);
    if (cluster === undefined) throw new Error(`the lab has no region ${name}`);
    return { kind: 'available', cluster };
  };
  return {
    ...standaloneDeps(objective, clock),
    objective,
    objectiveUid,
    accessPolicy: OPEN_TO_ALL,
    clusters: { objective, region },
    ...servicesOf(() => engine),
    store: () => store,
    storePlace: () => ({ filesystem: { path: world.storeDir } }),
    replicatorServices: NO_REPLICATOR_SERVICES,
    announcer: externalDnsPublisher(objective),
    platforms: platformReads(clock),
    authority: authority({ timeout: seconds(1) }),
    resolveHost: hostResolver({ timeout: seconds(1) }),
    hooks: createHookRuns({ hooks: { add: ignore }, executions: { add: ignore }, clock }),
    clock,
    log: quiet,
    probeImage: 'antipode',
    lifetime,
  };
}
