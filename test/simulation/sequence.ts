/** A sequence is a setup and named steps. It is stored as text, with one step on each line. Pure. */
import { z } from 'zod';
import { STORAGE_TYPES } from './kubernetes/storage-system.ts';

export const APPLICATIONS = ['shop', 'login', 'blog', 'site'] as const;
/** `openshift` is a system namespace. Only stored sequences deploy an application there. */
export const ALL_APPLICATIONS = [...APPLICATIONS, 'openshift'] as const;
export type Application = (typeof ALL_APPLICATIONS)[number];

const setupSchema = z.strictObject({
  /** Decides latencies, and with them the order of concurrent work. */
  timing: z.string().default('1'),
  applications: z
    .string()
    .default('shop')
    .transform((text) => text.split(','))
    .pipe(z.array(z.enum(ALL_APPLICATIONS))),
  /** With `both`, the first application has a handwritten scenario, and a policy protects the others. */
  protection: z.enum(['scenarios', 'policy', 'both', 'none']).default('scenarios'),
  /** With `partial`, handwritten scenarios exclude CronJobs, so their fences list workloads. Only stored sequences do. */
  selection: z.enum(['whole', 'partial']).default('whole'),
  failover: z.enum(['Manual', 'Automatic', 'AutomaticWithApproval']).default('Manual'),
  maxDataLoss: z.enum(['hour', 'rpo']).default('hour'),
  cutover: z.enum(['AfterReady', 'OnRequest']).default('AfterReady'),
  copies: z.enum(['live', 'snapshots']).default('live'),
  binding: z.enum(['Immediate', 'WaitForFirstConsumer']).default('Immediate'),
  /** Cloud disks and local pools always wait for the first consumer, whatever `binding` is. */
  storage: z.enum(STORAGE_TYPES).default('instant'),
  /** How many cloud disks a node can attach, or how many volumes and snapshots fit in its local pool. */
  volumesPerNode: z.coerce.number().int().positive().default(25),
  /** With `pools`, a region has eight labelled nodes in three zones, two of which are tainted. */
  nodes: z.enum(['plain', 'pools']).default('plain'),
  /** The [shape](world/layouts.ts) of `login`. All but `single` need pools, and `operated` needs an add-on. */
  layout: z.enum(['single', 'shared', 'near', 'spread', 'operated']).default('single'),
  /** With an earlier chart or image in the regions, each task needs a Pod. */
  movers: z.enum(['waiting', 'unattached']).default('waiting'),
  /** A planned move reads `large` volumes ahead. With `many`, they also get overlays. Only stored sequences and sweeps choose them. */
  files: z.enum(['small', 'large', 'many']).default('small'),
  /** With `missing`, the regions have an earlier chart, without a fence agent. */
  agents: z.enum(['running', 'missing']).default('running'),
  operators: z.enum(['one', 'sharded']).default('one'),
  /** With `identity`, the regions trust short-lived tokens, and the operator has no kubeconfig Secrets. */
  credentials: z.enum(['stored', 'identity']).default('stored'),
  /** With `generated`, the operator creates the recovery key, and a user saves it. Only stored sequences choose it. */
  key: z.enum(['file', 'generated']).default('file'),
  replicator: z.enum(['none', 'webhook']).default('none'),
  /** Makes `login`, which must be the only application, a clustered database. */
  database: z.enum(['none', 'cluster']).default('none'),
  /** With `operator`, each restored member starts as a primary, and any may win. Only stored sequences choose it. */
  election: z.enum(['fixed', 'operator']).default('fixed'),
  /** With `admitted`, a NetworkPolicy admits all its clients, and a Deployment calls its leader. With `running`, a client elsewhere does so all the time instead. Only stored sequences choose it. */
  clients: z.enum(['held', 'admitted', 'running']).default('held'),
  /** With `online`, its profile has the script `backup` instead of `hold`. With `logged`, that keeps its log. With `local`, it makes a local copy, and `hold` is the fallback. */
  backups: z.enum(['locked', 'online', 'logged', 'local']).default('locked'),
  /** In seconds. Default: one that the storage holds easily. */
  rpo: z.enum(['easy', '60', '240', '3600']).default('easy'),
  /** An operator runs `login`. Its own scenario brings it to the recovery region, or it is prepared or missing there. */
  addOn: z.enum(['none', 'scenario', 'prepared', 'missing']).default('none'),
  /** With `strict`, the operator also controls its StatefulSet, and gives it region-specific immutable fields and a stop hook that never ends, and owns a ClusterRoleBinding. */
  habits: z.enum(['plain', 'strict']).default('plain'),
  /** With `inherited`, its Pod template gets the Queue's metadata and the Secret's resourceVersion. Only stored sequences choose it. */
  template: z.enum(['fixed', 'inherited']).default('fixed'),
  /** With `routing`, the operator checks its CRDs only at its start, and [labels the Pod](world/add-on-duties.ts) that a Service selects. It needs `habits=strict`. */
  duties: z.enum(['none', 'routing']).default('none'),
  /** With `namespace`, only a RoleBinding of `login` grants the operator its permissions. Like Strimzi, it exits without them. */
  operatorScope: z.enum(['cluster', 'namespace']).default('cluster'),
  /** With `listed`, DR tests restore the Queue. Its operator must then reach the Pod, and leaves a finalizer behind. */
  queueInTests: z.enum(['omitted', 'listed']).default('omitted'),
});
export type Setup = z.infer<typeof setupSchema>;
export const DEFAULT_SETUP: Setup = setupSchema.parse({});

export interface Sequence {
  readonly setup: Setup;
  /** The name of an action and its arguments, separated by spaces. */
  readonly steps: readonly string[];
}

export const settingsOf = (setup: Setup): string[] =>
  Object.entries(setup).map(([key, value]) => `${key}=${String(value)}`);

/** Omits the defaults of the setup. */
export function formatSequence({ setup, steps }: Sequence): string {
  const chosen = settingsOf(setup).filter((setting) => !settingsOf(DEFAULT_SETUP).includes(setting));
  return `${[['setup', ...chosen].join(' '), ...steps].join('\n')}\n`;
}

/** Lines that start with `#` are comments. @throws if the setup is invalid */
export function parseSequence(text: string): Sequence {
  const [first = '', ...steps] = text
    .split(/[\r\n]/)
    .map((line) => line.trim().replaceAll(/\s+/g, ' '))
    .filter((line) => line !== '' && !line.startsWith('#'));
  const [word, ...settings] = first.split(' ');
  if (word !== 'setup') throw new Error(`the first line is "${first}": start the sequence with "setup"`);
  const setup = setupSchema.safeParse(
    Object.fromEntries(settings.map((setting) => [...setting.split('='), ''])),
  );
  if (!setup.success) throw new Error(`the setup is invalid:\n${z.prettifyError(setup.error)}`);
  return { setup: setup.data, steps };
}
