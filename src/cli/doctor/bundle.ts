/** `doctor --bundle`: saves resources, Events and logs for a bug report. Whatever cannot be read is listed in the file. */
import { arrayAt, type Fields, fieldsAt, numberAt, parseJson, pick, textAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { API_VERSION } from '../../api/v1alpha1/common.ts';
import { counted } from '../../domain/base/first-few.ts';
import { toRfc3339 } from '../../domain/base/time.ts';
import { operatorNamespaceOf } from '../../domain/executions/liveness/liveness.ts';
import { CHECK_NAMESPACE, isFenceAgent, MOVER_NAMESPACE } from '../../domain/objects/own-names.ts';
import type { Connection } from '../../system/kube/client/kubeconfig.ts';
import { objectPath, query, withoutManagedFields } from '../../system/kube/client/wire.ts';
import type { Cluster, ListOptions, ResourceType } from '../../system/kube/cluster.ts';
import { KubeError } from '../../system/kube/errors.ts';
import {
  EVENTS,
  EXECUTIONS,
  LEASES,
  PODS,
  POLICIES,
  REGIONS,
  SCENARIOS,
} from '../../system/kube/resource-types.ts';
import { orError } from '../../system/runtime/deadline.ts';
import { closing } from '../../system/runtime/disposal.ts';
import { inParallel } from '../../system/runtime/parallel.ts';
import { ANTIPODE_VERSION } from '../../system/version.ts';
import { connectionOf } from '../commands/source-graph.ts';
import { restrictedClient } from '../connection/restricted-client.ts';
import type { CommonOptions } from '../connection/with-objective.ts';
import type { CliContext } from '../context.ts';
import { done, type Outcome, problem } from '../output/outcome.ts';
import { json } from '../output/table.ts';
import type { Finding } from './finding.ts';
import { logEntries, redactBundle } from './redact.ts';

/** The newest objects of each list are kept. */
const LIMITS: Readonly<Record<string, number>> = { DRExecution: 200, Event: 2000, Pod: 30 };
const LOG_LINES = 2000;

export interface BundleOptions extends CommonOptions {
  readonly operatorNamespace: string;
  readonly bundle?: string | true;
}

interface Reader {
  readonly cluster: Cluster;
  readonly signal: AbortSignal;
  readonly omitted: { readonly what: string; readonly why: string }[];
}

/** @param namespace read instead of all namespaces where those are forbidden */
export async function saveBundle(
  objective: Cluster,
  findings: readonly Finding[],
  namespace: string,
  options: BundleOptions,
  cli: CliContext,
): Promise<Outcome> {
  const createdAt = toRfc3339(cli.clock.now());
  const reader: Reader = { cluster: objective, signal: cli.signal, omitted: [] };
  const contents = await ifReachable(reader, () => readObjective(reader, namespace, options, cli));
  const { omitted } = reader;
  const bundle = redactBundle({ createdAt, cli: ANTIPODE_VERSION, findings, omitted, ...contents });
  const stamp = createdAt.slice(0, 19).replaceAll(/\D/g, '');
  const path = typeof options.bundle === 'string' ? options.bundle : `antipode-bundle-${stamp}.json`;
  const failure = await cli.createPrivateFile(path, json(bundle));
  if (failure !== undefined)
    return problem(`cannot write ${path}: ${failure}. Pass another file to --bundle`);
  const gaps =
    omitted.length === 0 ? '' : `, without ${counted(omitted.length, 'part')} (see "omitted" in it)`;
  const note = `saved ${path}${gaps}. It names your hosts, users and objects, so read it before you share it`;
  return done('', [note]);
}

async function readObjective(
  reader: Reader,
  namespace: string,
  options: BundleOptions,
  cli: CliContext,
): Promise<Fields> {
  const visible = async (type: ResourceType, selection: ListOptions = {}): ReturnType<typeof list> =>
    (options.namespace === undefined ? await list(reader, type, selection) : undefined) ??
    list(reader, type, { ...selection, namespace });
  const regionHealths = (await list(reader, REGIONS, {})) ?? [];
  const operatorNamespace = operatorNamespaceOf(regionHealths, options.operatorNamespace);
  const [policies, scenarios, executions, events, leases, operator, regions] = await Promise.all([
    visible(POLICIES),
    visible(SCENARIOS),
    visible(EXECUTIONS),
    visible(EVENTS, { fieldSelector: `involvedObject.apiVersion=${API_VERSION}` }),
    list(reader, LEASES, { namespace: operatorNamespace }),
    readNamespace(reader, operatorNamespace, isFromChart),
    inParallel(regionHealths, 8, async ({ metadata: { name } }) => ({
      name,
      ...(await readRegion(reader, name, { ...options, operatorNamespace }, cli)),
    })),
  ]);
  return { regionHealths, policies, scenarios, executions, events, leases, operator, regions };
}

/** The operator may share its namespace with other programs. */
const isFromChart = ({ metadata: { labels = {} } }: KubeObject): boolean =>
  ['helm.sh/chart', 'app.kubernetes.io/name'].some((label) => labels[label]?.startsWith('antipode'));

async function readRegion(
  reader: Reader,
  name: string,
  options: BundleOptions,
  cli: CliContext,
): Promise<Fields | undefined> {
  const connect = (connection: Connection): Cluster => restrictedClient(cli.connect(connection, name));
  const own = { ...options, environment: cli.environment, read: cli.read };
  const deps = { ...options, objective: reader.cluster, clock: cli.clock, connect, own };
  const access = await attempt(reader, name, connectionOf(name, deps, cli.signal));
  if (access?.kind === 'unavailable') reader.omitted.push({ what: name, why: access.message });
  if (access === undefined || access.kind === 'unavailable') return undefined;
  await using cluster = closing(connect(access.connection));
  const region = { ...reader, cluster };
  return await ifReachable(region, async () => ({
    ...(await readNamespace(region, MOVER_NAMESPACE, () => true)),
    fenceAgent: await readNamespace(region, CHECK_NAMESPACE, isFenceAgent),
  }));
}

/** A lost cluster costs one timeout instead of one for each request. */
async function ifReachable(reader: Reader, read: () => Promise<Fields>): Promise<Fields | undefined> {
  const { cluster, signal } = reader;
  const version = await attempt(reader, cluster.name, cluster.raw('/version', signal));
  return version === undefined
    ? undefined
    : { kubernetes: textAt(parseJson(version), 'gitVersion'), ...(await read()) };
}

async function readNamespace(
  reader: Reader,
  namespace: string,
  keep: (pod: KubeObject) => boolean,
): Promise<Fields> {
  const pods = (await list(reader, PODS, { namespace, keep })) ?? [];
  return {
    events: await list(reader, EVENTS, { namespace }),
    pods: await inParallel(pods, 8, async (pod) => ({
      ...pick(pod, ['metadata', 'status']),
      spec: pick(fieldsAt(pod, 'spec'), ['nodeName', 'containers']),
      logs: await readLogs(reader, pod),
    })),
  };
}

/** The log from before a restart has the cause of a crash. */
function readLogs(reader: Reader, pod: KubeObject): Promise<readonly Fields[]> {
  const { cluster, signal } = reader;
  const runs = arrayAt(pod, 'status', 'containerStatuses').flatMap((status) =>
    ((numberAt(status, 'restartCount') ?? 0) > 0 ? [true, false] : [false]).map((previous) => ({
      container: textAt(status, 'name'),
      previous,
    })),
  );
  return inParallel(runs, 2, async (run) => {
    const path = `${objectPath(PODS, pod.metadata)}/log${query({ ...run, tailLines: LOG_LINES })}`;
    const what = `log of ${pod.metadata.name} in ${cluster.name}`;
    const log = await attempt(reader, what, cluster.raw(path, signal));
    return { ...run, lines: log === undefined ? undefined : logEntries(log) };
  });
}

async function list(
  reader: Reader,
  type: ResourceType,
  selection: ListOptions,
): Promise<readonly KubeObject[] | undefined> {
  const { cluster, signal, omitted } = reader;
  const what = `${type.resource} in ${[cluster.name, selection.namespace ?? []].flat().join('/')}`;
  const listing = cluster.list(type, { ...selection, transform: withoutManagedFields }, signal);
  const found = await attempt(reader, what, listing);
  if (found === undefined) return undefined;
  const limit = LIMITS[type.kind] ?? Infinity;
  if (found.items.length > limit)
    omitted.push({ what, why: `only the newest ${limit} of ${found.items.length} are saved` });
  return found.items.toSorted((a, b) => timeOf(a).localeCompare(timeOf(b))).slice(-limit);
}

const timeOf = (object: KubeObject): string =>
  textAt(object, 'series', 'lastObservedTime') ??
  textAt(object, 'lastTimestamp') ??
  textAt(object, 'metadata', 'creationTimestamp') ??
  '';

async function attempt<Value>({ omitted }: Reader, what: string, read: Promise<Value>) {
  const result = await orError(read, KubeError);
  return result instanceof KubeError ? void omitted.push({ what, why: result.message }) : result;
}
