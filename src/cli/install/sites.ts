/** Connects to the clusters of an installation, and checks that they are distinct and that the user administers them. */
import { type Command, Option } from 'commander';
import { firstFew } from '../../domain/base/first-few.ts';
import { type Millis } from '../../domain/base/time.ts';
import { isAllowed } from '../../recovery/fencing/rbac.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { readClusterUid } from '../../system/kube/cluster-uid.ts';
import { ADMISSION_POLICIES, CRDS, NAMESPACES, PODS, SECRETS } from '../../system/kube/resource-types.ts';
import { closing } from '../../system/runtime/disposal.ts';
import type { YesOption } from '../commands/confirm.ts';
import { type ClusterOptions, chooseConnection } from '../connection/objective.ts';
import { restrictedClient } from '../connection/restricted-client.ts';
import { operatorNamespaceOption, repeated, withImpersonationOptions } from '../connection/with-objective.ts';
import type { CliContext } from '../context.ts';
import { timeoutOption } from '../input/parse-time.ts';
import { type Outcome, problem } from '../output/outcome.ts';
import { InstallError } from './error.ts';
import type { Run } from './wait.ts';

export interface SiteOptions extends ClusterOptions, YesOption {
  readonly objective?: string;
  readonly source?: string;
  readonly recovery?: string;
  readonly also?: readonly string[];
  readonly operatorNamespace: string;
  readonly takeOver?: boolean;
  readonly dryRun?: boolean;
  readonly print?: string | true;
  readonly timeout: Millis;
}

/** A cluster in one of its roles. With fewer than three clusters, `objective` is also a region. */
export interface Site {
  readonly role: 'objective' | 'source' | 'recovery' | 'also';
  readonly context: string;
  /** The NAME of `NAME=CONTEXT`. */
  readonly givenName: string | undefined;
  readonly uid: string | undefined;
  readonly cluster: Cluster;
  /** Select the same cluster and user in Helm. */
  readonly helmFlags: readonly string[];
}

export const withSiteOptions = (command: Command, needsSource: boolean): Command =>
  withObjectiveOptions(
    command
      .addOption(
        new Option('--source <[name=]context>', 'context of the source region').makeOptionMandatory(
          needsSource,
        ),
      )
      .option('--recovery <[name=]context>', 'context of the recovery region, if it has a cluster')
      .option('--also <context>', 'another installed region or observer; can be repeated', repeated),
  );

export const withObjectiveOptions = (command: Command): Command =>
  withImpersonationOptions(
    command
      .option(
        '--objective <context>',
        "context of the operator's cluster (default: the current context; for install without --recovery, the source)",
      )
      .option('--kubeconfig <file>', 'kubeconfig with these contexts (default: KUBECONFIG, ~/.kube/config)'),
  )
    .addOption(operatorNamespaceOption())
    .option(
      '--take-over',
      'continue although a region serves another operator, which is lost or stopped for good',
    )
    .option('--dry-run', 'show the plan, and change nothing')
    .option('--yes', 'skip the confirmation prompts; required without a terminal')
    .addOption(timeoutOption('each step', 10));

/** The objective cluster comes first, and the source last. An InstallError becomes the outcome. */
export async function withSites(
  options: SiteOptions,
  cli: CliContext,
  use: (objective: Site, others: readonly Site[], run: Run) => Promise<Outcome>,
): Promise<Outcome> {
  await using clients = new AsyncDisposableStack();
  const open = async (role: Site['role'], text: string | undefined): Promise<Site> => {
    if (text === '') throw new InstallError(`--${role} is empty: pass a context of your kubeconfig`);
    const [, givenName, wanted = text] = /^([^=]+)=(.+)$/.exec(text ?? '') ?? [];
    const chosen = await chooseConnection({ ...options, ...cli, context: wanted }, cli.clock.now());
    if (chosen.kind === 'problem') throw new InstallError(`--${role}: ${chosen.message}`);
    const { context } = chosen;
    const client = clients.use(closing(cli.connect(chosen.connection, context)));
    if (options.print === undefined) await checkPermissions(client, role, cli.signal);
    const cluster = options.dryRun || options.print !== undefined ? restrictedClient(client) : client;
    const uid = await readClusterUid(cluster, cli.signal);
    return { role, context, givenName, uid, cluster, helmFlags: helmFlags(context, options) };
  };
  try {
    const objective = await open('objective', options.objective);
    const others: Site[] = [];
    for (const role of ['recovery', 'also', 'source'] as const)
      for (const text of [options[role] ?? []].flat()) others.push(await open(role, text));
    checkDistinct([objective, ...others], options);
    return await use(objective, others, { ...cli, timeout: options.timeout });
  } catch (error) {
    if (error instanceof InstallError) return problem(error.message);
    throw error;
  }
}

const helmFlags = (context: string, { kubeconfig, as, asGroup = [] }: ClusterOptions): readonly string[] => [
  `--kube-context=${context}`,
  ...(kubeconfig ? [`--kubeconfig=${kubeconfig}`] : []),
  ...(as ? [`--kube-as-user=${as}`] : []),
  ...asGroup.map((group) => `--kube-as-group=${group}`),
];

function checkDistinct(sites: readonly Site[], { objective, recovery }: SiteOptions): void {
  for (const [index, site] of sites.entries()) {
    const first = sites.slice(0, index).findLast(({ uid }) => uid === site.uid) ?? site;
    // The current context is too easily the wrong one to choose between two clusters.
    const isChosen = objective !== undefined || recovery === undefined;
    if (first === site || (first.role === 'objective' && site.role !== 'also' && isChosen)) continue;
    const fix =
      first.role === 'objective'
        ? 'The operator should survive the loss of a region: pass --objective with a third cluster or, if you have only two, with the one that runs it'
        : 'Pass the context of another cluster; kubectl config get-contexts lists them';
    throw new InstallError(
      `--${first.role} ${first.context} and --${site.role} ${site.context} are the same cluster. ${fix}`,
    );
  }
}

const rbac = (resource: string) => ({ group: 'rbac.authorization.k8s.io', resource });
const WRITTEN = [
  NAMESPACES,
  SECRETS,
  PODS,
  CRDS,
  ADMISSION_POLICIES,
  rbac('clusterroles'),
  rbac('clusterrolebindings'),
];
const NEEDED = [
  ...['create', 'list', 'patch', 'delete'].flatMap((verb) => WRITTEN.map((type) => ({ verb, type }))),
  ...['escalate', 'bind'].map((verb) => ({ verb, type: rbac('clusterroles') })),
];

async function checkPermissions(cluster: Cluster, role: Site['role'], signal: AbortSignal): Promise<void> {
  if (await isAllowed(cluster, '*', { group: '*', resource: '*' }, signal)) return;
  const missing: string[] = [];
  for (const { verb, type } of NEEDED)
    if (!(await isAllowed(cluster, verb, type, signal))) missing.push(`${verb} ${type.resource}`);
  if (missing.length > 0)
    throw new InstallError(
      `in ${cluster.name}, you lack the RBAC permissions to ${firstFew(missing, 4)}. Pass --${role} with a context that has the role cluster-admin`,
    );
}
