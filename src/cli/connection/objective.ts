/** Selects the kubeconfig, context, namespace and impersonated user for a cluster, following kubectl's rules. */
import { delimiter, join } from 'node:path';
import { type Fields, textAt } from '../../api/fields.ts';
import { firstFew } from '../../domain/base/first-few.ts';
import type { Instant } from '../../domain/base/time.ts';
import {
  type Connection,
  parseKubeconfig,
  parseKubeconfigYaml,
  singleContextKubeconfig,
} from '../../system/kube/client/kubeconfig.ts';
import { type Problem, problem } from '../output/outcome.ts';
import { type KubeconfigFile, mergeKubeconfigs } from './merge-kubeconfigs.ts';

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

export async function contextNames(choice: KubeconfigChoice): Promise<readonly string[]> {
  const files = await readFiles(choice);
  return typeof files === 'string' ? [] : [...mergeKubeconfigs(files).contexts.keys()];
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
