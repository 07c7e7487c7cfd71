/** Connects to a cluster. Selects the kubeconfig, context, namespace and impersonated user by kubectl's rules. */
import { delimiter, dirname, join, resolve } from 'node:path';
import { arrayAt, type Fields, fieldsAt, textAt } from '../../api/fields.ts';
import { firstFew } from '../../domain/base/first-few.ts';
import { proxyFromEnvironment } from '../../domain/base/proxy.ts';
import type { Instant } from '../../domain/base/time.ts';
import { createCluster } from '../../system/kube/client/cluster-client.ts';
import {
  type Connection,
  parseKubeconfig,
  parseKubeconfigYaml,
  singleContextKubeconfig,
} from '../../system/kube/client/kubeconfig.ts';
import { createTransport } from '../../system/kube/client/transport.ts';
import { unobservedClient } from '../../system/kube/observers.ts';
import type { Log } from '../../system/runtime/log.ts';
import type { CliContext, ConsoleEnvironment } from '../context.ts';
import { type Problem, problem } from '../output/outcome.ts';

interface KubeconfigFile {
  readonly path: string;
  readonly document: Fields;
}

/** The entries by name. Their file paths are absolute. */

const PATH_FIELDS = ['certificate-authority', 'client-certificate', 'client-key', 'tokenFile', 'token-file'];

/**
 * Merges kubeconfig files as kubectl does: the first file that sets the current context, or defines a name, wins.
 */
function mergeKubeconfigs(files: readonly KubeconfigFile[]) {
  const entriesOf = (kind: 'context' | 'cluster' | 'user') => {
    const entries = new Map<string, Fields>();
    for (const { path, document } of files)
      for (const entry of arrayAt(document, `${kind}s`)) {
        const name = textAt(entry, 'name');
        if (name !== undefined && !entries.has(name))
          entries.set(name, withAbsolutePaths(fieldsAt(entry, kind) ?? {}, dirname(path)));
      }
    return entries;
  };
  return {
    current: files.map(({ document }) => textAt(document, 'current-context')).find(Boolean),
    contexts: entriesOf('context'),
    clusters: entriesOf('cluster'),
    users: entriesOf('user'),
  };
}

/** A path is relative to the file that contains it. A command without a directory is searched for in PATH. */
function withAbsolutePaths(entry: Fields, directory: string): Fields {
  const paths = PATH_FIELDS.flatMap((field) => {
    const path = textAt(entry, field) ?? '';
    return path === '' ? [] : [[field, resolve(directory, path)] as const];
  });
  const command = textAt(entry, 'exec', 'command') ?? '';
  return {
    ...entry,
    ...Object.fromEntries(paths),
    ...(/[/\\]/.test(command) && {
      exec: { ...fieldsAt(entry, 'exec'), command: resolve(directory, command) },
    }),
  };
}

/** The values of --kubeconfig, --context, --as and --as-group. */
export interface ClusterOptions {
  readonly kubeconfig?: string | undefined;
  readonly context?: string | undefined;
  readonly as?: string | undefined;
  readonly asGroup?: readonly string[] | undefined;
}

export interface KubeconfigChoice extends ClusterOptions {
  readonly environment: Readonly<Partial<Record<'KUBECONFIG' | 'HOME' | 'USERPROFILE', string | undefined>>>;
  /** Reads a file. Returns undefined if it does not exist. */
  readonly read: (path: string) => Promise<string | undefined>;
}

export interface ChosenConnection {
  readonly kind: 'connection';
  readonly connection: Connection;
  /** Its name in the kubeconfig. */
  readonly context: string;
  /** The context's namespace, or `default`. */
  readonly namespace: string;
  /** The context's entry in `clusters`. */
  readonly cluster: Fields;
}

export type Chosen = ChosenConnection | Problem;

export async function chooseConnection(choice: KubeconfigChoice, now: Instant): Promise<Chosen> {
  if (choice.asGroup !== undefined && !choice.as) return problem('--as-group needs --as: pass the user too');
  const files = await readFiles(choice);
  if (typeof files === 'string') return problem(files);
  const source = `kubeconfig ${files.map(({ path }) => path).join(delimiter)}`;
  const { current, contexts, clusters, users } = mergeKubeconfigs(files);
  const name = choice.context || current;
  if (name === undefined) return problem(`${source}: no current-context is set`);
  const context = contexts.get(name);
  if (context === undefined) {
    const known = contexts.size === 0 ? 'it has none' : `choose one of ${firstFew([...contexts.keys()], 10)}`;
    return problem(`${source} has no context "${name}": ${known}`);
  }
  const cluster = clusters.get(textAt(context, 'cluster') ?? '');
  const user = users.get(textAt(context, 'user') ?? '');
  if (cluster === undefined || user === undefined)
    return problem(`${source}: the ${cluster ? 'user' : 'cluster'} of context "${name}" is not defined`);
  const text = JSON.stringify(singleContextKubeconfig(name, cluster, impersonating(user, choice)));
  const parsed = parseKubeconfig(text, { kind: 'file', directory: '.' }, now);
  if (parsed.kind === 'invalid') return problem(`${source}: ${parsed.message}`);
  const namespace = textAt(context, 'namespace') || 'default';
  return { kind: 'connection', connection: parsed.connection, context: name, namespace, cluster };
}

/**
 * Finds the user's own context for a region: one with that server, or else the one with the region's name. The
 * context is used whole, so its credentials go only to its own server.
 */
export async function chooseRegionConnection(
  choice: KubeconfigChoice,
  region: { readonly name: string; readonly server: string },
  now: Instant,
): Promise<Chosen> {
  const files = await readFiles(choice);
  if (typeof files === 'string') return problem(files);
  const { contexts, clusters } = mergeKubeconfigs(files);
  const matching = [...contexts.keys()].filter((name) => {
    const server = textAt(clusters.get(textAt(contexts.get(name), 'cluster') ?? ''), 'server');
    return server?.replace(/\/+$/, '') === region.server;
  });
  const context = matching.includes(region.name) ? region.name : (matching[0] ?? region.name);
  return contexts.has(context)
    ? chooseConnection({ ...choice, context }, now)
    : problem(`add a context for ${region.server}, or one named ${region.name}, to your kubeconfig`);
}

const impersonating = (user: Fields, { as, asGroup }: ClusterOptions): Fields => ({
  ...user,
  ...(as && { as }),
  ...(asGroup && { 'as-groups': asGroup }),
});

function candidates({ kubeconfig, environment: { KUBECONFIG = '', HOME, USERPROFILE } }: KubeconfigChoice) {
  if (kubeconfig !== undefined) return [kubeconfig];
  const listed = KUBECONFIG.split(delimiter).filter((path) => path !== '');
  if (listed.length > 0) return listed;
  // Windows has no HOME.
  const home = HOME || USERPROFILE;
  return home ? [join(home, '.kube', 'config')] : [];
}

/** Missing and empty files are skipped. @returns the files, or the problem and its fix */
async function readFiles(choice: KubeconfigChoice): Promise<readonly KubeconfigFile[] | string> {
  const paths = candidates(choice);
  const files: KubeconfigFile[] = [];
  for (const path of paths) {
    const text = (await choice.read(path)) ?? '';
    if (text.trim() === '') continue;
    const document = parseKubeconfigYaml(text);
    if (typeof document === 'string') return `kubeconfig ${path}: ${document}`;
    files.push({ path, document });
  }
  const tried = paths.length === 0 ? '' : ` at ${paths.join(', ')}`;
  return files.length > 0 ? files : `no kubeconfig${tried}: pass --kubeconfig FILE, or set KUBECONFIG`;
}

const ignore = (): void => undefined;
/** Errors reach the user through the outcome, so the Kubernetes client's log is discarded. */
const silent: Log = { debug: ignore, info: ignore, warn: ignore, error: ignore };

/** Creates the CLI's Kubernetes clients. */
export function cliClients(
  cli: Pick<CliContext, 'outside' | 'clock' | 'random' | 'environment'>,
): Pick<CliContext & ConsoleEnvironment, 'connect' | 'openTransport'> {
  const { outside, clock, random, environment } = cli;
  const proxyFor = proxyFromEnvironment(environment);
  const client = { clock, random, proxyFor, openPool: outside.openPool, observer: unobservedClient };
  return {
    connect: (connection, name) => createCluster(connection, { ...client, name, log: silent }),
    openTransport: (connection) => createTransport(connection, { ...client, cluster: 'objective' }),
  };
}
