/** `antipode scan`: assesses a cluster on which nothing is installed, with read access only. */

import { Option } from 'commander';
import { load } from 'js-yaml';
import { arrayAt, at, fieldsAt, textsAt } from '../../api/fields.ts';
import { controllerOf, type KubeObject } from '../../api/object.ts';
import { API_VERSION } from '../../api/v1alpha1/common.ts';
import { drScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import { counted, firstFew } from '../../domain/base/first-few.ts';
import { formatBytes } from '../../domain/base/progress.ts';
import { type MonthlyCost, monthlyCost } from '../../domain/executions/feasibility/monthly-cost.ts';
import { MAX_SCANNED_LENGTH } from '../../domain/graph/infer/host-names.ts';
import { isClusterLevel } from '../../domain/graph/selection/cluster-components.ts';
import { isFinished } from '../../domain/graph/selection/omitted-objects.ts';
import { hasTerminated } from '../../domain/objects/status.ts';
import { type UnheldObjects, unheldObjects } from '../../domain/views/policy/object-coverage.ts';
import { type Scan, type ScannedApplication, scanCluster } from '../../domain/views/policy/scan.ts';
import { isExcludedFromVelero } from '../../domain/views/policy/velero/hooks.ts';
import { type VeleroMigration, veleroMigration } from '../../domain/views/policy/velero/migration.ts';
import { briefMetadata, listInventory } from '../../replication/source/inventory.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { unlessForbidden } from '../../system/kube/requests.ts';
import { inParallel } from '../../system/runtime/parallel.ts';
import type { Read } from '../connection/read-overview.ts';
import {
  type AddCommand,
  type CommonOptions,
  withImpersonationOptions,
  withUncheckedObjective,
} from '../connection/with-objective.ts';
import type { CliContext } from '../context.ts';
import { costText } from '../output/cost-text.ts';
import { done, yamlOf } from '../output/outcome.ts';
import { json, line, section } from '../output/table.ts';

/** Prints the DRPolicy that `scan` and `install` suggest. It follows the cluster's Velero settings, if there are any. */
export function suggestedPolicy(found: Scanned): string {
  const [starting, { velero }] = [startingPolicy(found), found];
  if (velero === undefined) return starting;
  const { include, tiers, retention, exclude, claims, allowLiveCopy, hooks, differences } = velero;
  const policy = fieldsAt(load(starting));
  const volumes = { claims, mover: { allowLiveCopy } };
  const objects = textsAt(policy, 'spec', 'objects', 'include');
  const ignore = [...new Set([...textsAt(policy, 'spec', 'namespaces', 'ignore'), ...velero.ignore])];
  const spec = {
    ...fieldsAt(policy, 'spec'),
    namespaces: { include, ...fieldsAt(policy, 'spec', 'namespaces'), ignore },
    objects: {
      include: objects.filter((key) => !exclude.includes(key)),
      ignore: objects.filter((key) => exclude.includes(key)),
    },
    tiers: tiers ?? at(policy, 'spec', 'tiers'),
    template: { resources: { exclude }, replication: { retention, volumes, hooks } },
  };
  return `${starting.split('\n')[0]}
# Translated from Velero's settings${differences.length === 0 ? '.' : ', with these differences:'}
${differences.map((text) => `# - ${line(text)}\n`).join('')}${yamlOf({ ...policy, spec })}`;
}

/** `monthly` has the estimate for each application. */
type Scanned = Scan & {
  readonly objects: UnheldObjects;
  readonly monthly: Record<string, MonthlyCost>;
  readonly velero?: VeleroMigration | undefined;
};

/** The standard tier of the suggested policy. */
const SUGGESTED = {
  source: { region: 'source' },
  recovery: { region: 'recovery' },
  objectives: { rpo: '1h', rto: '4h' },
  replication: { store: { s3: { bucket: 'bucket', region: 'region' } }, volumes: { strategy: 'Mover' } },
};

function costOf({ name, namespaces, pvcs }: ScannedApplication): [string, MonthlyCost] {
  const spec = drScenarioSpec.parse({ ...SUGGESTED, resources: { namespaces } });
  const sizes = new Map(pvcs.map((pvc) => [`PersistentVolumeClaim/${pvc.name}`, pvc.bytes]));
  return [name, monthlyCost(spec, [...sizes.keys()], {}, sizes)];
}

/** Objects of these kinds are read in full, even if they have an owner. */
const KINDS: Readonly<Record<string, readonly string[]>> = {
  '': [
    'Namespace',
    'Node',
    'Pod',
    'PersistentVolumeClaim',
    'Service',
    'ServiceAccount',
    'ConfigMap',
    'Secret',
  ],
  apps: ['Deployment', 'StatefulSet', 'DaemonSet'],
  batch: ['CronJob'],
  'argoproj.io': ['Rollout'],
  'networking.k8s.io': ['Ingress'],
  'storage.k8s.io': ['StorageClass'],
  'snapshot.storage.k8s.io': ['VolumeSnapshotClass'],
  'velero.io': ['Schedule'],
};

export const addScanCommand: AddCommand = (program, cli, ended) => {
  withImpersonationOptions(program.command('scan'))
    .description(
      "List a cluster's applications, their data and dependencies, and what could not be protected; needs no installation",
    )
    .option('--kubeconfig <file>', 'kubeconfig of the cluster to scan (default: KUBECONFIG, ~/.kube/config)')
    .option('--context <name>', 'its context (default: the current context)')
    .addOption(
      new Option('-o, --output <format>', 'output format; policy prints a DRPolicy to start from')
        .choices(['text', 'json', 'policy'])
        .default('text'),
    )
    .action(async (options: CommonOptions & { readonly output: keyof typeof FORMATS }) => {
      const connect: CliContext['connect'] = (to) => cli.connect(to, options.context ?? 'the cluster');
      const use = async (cluster: Cluster) => {
        const scanned = await scan(cluster, cli.signal);
        return done(FORMATS[options.output](scanned), scanned.notes);
      };
      ended(await withUncheckedObjective(options, { ...cli, connect }, use));
    });
};

const FORMATS: Readonly<Record<'text' | 'json' | 'policy', (scanned: Read<Scanned>) => string>> = {
  text: ({ value }) => `${scanText(value).trimEnd()} For a DRPolicy to start from, add -o policy.\n`,
  json: ({ value, notes }) => json({ ...value, notes }),
  policy: ({ value }) => suggestedPolicy(value),
};

/** @throws KubeError, also if the namespaces cannot be listed */
export async function scan(cluster: Cluster, signal: AbortSignal): Promise<Read<Scanned>> {
  const { value: all, notes } = await readObjects(cluster, signal);
  const value = all.filter(isInformative);
  const found = scanCluster(value);
  const applications = new Set(found.applications.flatMap(({ namespaces }) => namespaces));
  for (const name of found.undecided) applications.delete(name);
  const objects = unheldObjects(value, applications, [...found.addOns, ...found.undecided]);
  const monthly = Object.fromEntries(found.applications.map(costOf));
  return { value: { ...found, objects, monthly, velero: veleroMigration(all, found) }, notes };
}

async function readObjects(cluster: Cluster, signal: AbortSignal): Promise<Read<readonly KubeObject[]>> {
  const all = await cluster.discover(signal);
  const types = all.filter(({ group, kind }) => KINDS[group]?.includes(kind));
  const notes: string[] = [];
  const lists = await inParallel(types, 3, async (type) => {
    // Helm's release records are large, and name no host in plain text.
    const selector = type.kind === 'Secret' ? { fieldSelector: 'type!=helm.sh/release.v1' } : {};
    const list = cluster.list(type, { ...selector, transform: trimmed }, signal);
    const found = await (type.kind === 'Namespace' ? list : unlessForbidden(list, undefined));
    if (found === undefined)
      notes.push(`you may not list ${type.resource}, so the result lacks what they would show`);
    return found?.items ?? [];
  });
  const keep = (object: KubeObject): boolean =>
    isClusterLevel(object) ||
    ((object.metadata.ownerReferences === undefined || isExcludedFromVelero(object)) && !isFinished(object));
  const others = all.filter((type) => !types.includes(type));
  const scope = { namespaces: [], isConfined: false, keep };
  const { objects, unread } = await listInventory(cluster, others, scope, signal);
  if (unread.size > 0)
    notes.push(
      `the result lacks these kinds, which could not be listed: ${firstFew([...unread.keys()].toSorted(), 10)}`,
    );
  return { value: [...lists.flat(), ...objects], notes: notes.toSorted() };
}

/** Only bare Pods and those of operators are not described by a workload. */
const isInformative = (object: KubeObject): boolean =>
  object.kind !== 'Pod' ||
  !(hasTerminated(object) || /^(apps|batch)\//.test(controllerOf(object)?.apiVersion ?? ''));

/** Longer values are data, not settings. */
function trimmed({ binaryData: _binary, ...object }: KubeObject): KubeObject {
  if (!isInformative(object)) return podOutline(object);
  const data = Object.entries(fieldsAt(object, 'data') ?? {}).filter(
    ([, value]) => String(value).length <= MAX_SCANNED_LENGTH,
  );
  return { ...object, metadata: briefMetadata(object), data: Object.fromEntries(data) };
}

/** What Velero's annotations refer to. A cluster can have tens of thousands of Pods. */
const podOutline = (pod: KubeObject): KubeObject => ({
  ...pod,
  metadata: briefMetadata(pod),
  spec: {
    containers: arrayAt(pod, 'spec', 'containers').map((one) => ({ name: at(one, 'name') })),
    volumes: arrayAt(pod, 'spec', 'volumes').filter((one) => at(one, 'projected') === undefined),
  },
  status: { phase: at(pod, 'status', 'phase') },
});

export function scanText({ applications, addOnReasons, objects, monthly, velero }: Scanned): string {
  const rows = applications.map(({ name, workloads, pvcs, databases, calls }) => [
    name,
    String(workloads),
    pvcs.length === 0
      ? '-'
      : `${pvcs.length} (${formatBytes(pvcs.reduce((sum, { bytes }) => sum + bytes, 0))})`,
    [...new Set(databases.map(({ engine }) => engine))].join(', ') || '-',
    calls.map(({ namespace }) => namespace).join(', '),
  ]);
  const each = (title: string, of: (application: ScannedApplication) => readonly string[]) =>
    section(
      title,
      applications.flatMap((one) => of(one).map((text) => [one.name, text])),
    );
  return [
    section('Applications', [['NAME', 'WORKLOADS', 'PVCS', 'DATABASES', 'CALLS'], ...rows]),
    each('Dependencies between namespaces', ({ calls }) =>
      calls.map(({ namespace, evidence }) => `${namespace} (${evidence})`),
    ),
    each('Dependencies on this region or on outside hosts', ({ regionDependencies }) => regionDependencies),
    each('Data that would not be protected', ({ gaps }) => gaps),
    section(
      "Cluster-scoped and system objects that need the policy's objects.include, unless the recovery cluster has them",
      objects.keys.map((key) => [key]),
    ),
    section(
      'Not replicated, as presumed cluster components (move applications out of the system namespace)',
      Object.entries(objects.presumedComponents),
    ),
    each('Writes that each capture would pause', ({ pauses }) => pauses),
    each('Manual steps after each restore', ({ manualSteps }) => manualSteps),
    section('Add-ons to install in the recovery region yourself', Object.entries(addOnReasons)),
    velero ? '\nscan -o policy translates the Schedules, exclusion labels and hooks of Velero.\n' : '',
    section('Velero settings without an exact equivalent', velero?.differences.map((text) => [text]) ?? []),
    costText(Object.values(monthly), ` at rpo: ${SUGGESTED.objectives.rpo}, with full PVCs`),
    `\n${counted(applications.length, 'application')}, ${applications.filter(({ gaps }) => gaps.length > 0).length} with data that would not be protected.\n`,
  ]
    .join('')
    .trimStart();
}

const objectsBlock = ({ include }: UnheldObjects): string =>
  include.length === 0
    ? ''
    : `  objects:
    # No application holds these. Move those that suit only this cluster to a list named ignore.
    include:
${include.map((pattern) => `      - ${json(pattern).trim()}\n`).join('')}`;

/** Unlike `ignore`, a selector leaves a namespace among the gaps. */
const selectorBlock = (undecided: readonly string[]): string =>
  undecided.length === 0
    ? ''
    : `    # These have such an add-on, but also data or other workloads. They are unprotected until you ignore them or write a scenario.
    selector:
      matchExpressions:
        - { key: kubernetes.io/metadata.name, operator: NotIn, values: ${JSON.stringify(undecided)} }
`;

export const startingPolicy = ({
  addOns,
  undecided,
  objects,
}: Scanned): string => `# Replace the values in capital letters. The regions are the names that you give to kubectl dr region add.
apiVersion: ${API_VERSION}
kind: DRPolicy
metadata: { name: cluster, namespace: dr }
spec:
  source: { region: SOURCE }
  recovery: { region: RECOVERY }
  namespaces:
    # Each region needs its own of these. Other add-ons are recovered only if the recovery cluster lacks them.
    ignore: ${JSON.stringify(addOns)}
${selectorBlock(undecided)}${objectsBlock(objects)}  tiers:
    - { name: critical, matchLabels: { tier: critical }, objectives: { rpo: 15m, rto: 15m }, priority: 100 }
    - { name: standard, objectives: { rpo: ${SUGGESTED.objectives.rpo}, rto: 4h } }
  # Without snapshots, this copies the files of running applications, other than the databases that scan lists.
  # template: { replication: { volumes: { mover: { allowLiveCopy: ["*/*"] } } } }
`;
