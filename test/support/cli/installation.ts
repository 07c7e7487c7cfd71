/**
 * Four in-memory clusters for `install` and `uninstall`. Helm, the operator, the token controller and the bucket are
 * stand-ins: test/e2e/cli/install.test.ts has the real ones.
 */
import { toCrd } from '../../../hack/generate/crd.ts';
import { type Fields, fieldsAt, numberAt, parseJson, textAt } from '../../../src/api/fields.ts';
import { type KubeObject, objectKey } from '../../../src/api/object.ts';
import { SERIES_LABEL } from '../../../src/api/ownership.ts';
import { API_VERSION, GROUP } from '../../../src/api/v1alpha1/common.ts';
import { kinds } from '../../../src/api/v1alpha1/kinds.ts';
import type { CliContext } from '../../../src/cli/context.ts';
import { objectsIn } from '../../../src/cli/install/releases.ts';
import { instant, tick, toRfc3339 } from '../../../src/domain/base/time.ts';
import { leaseNameOf } from '../../../src/domain/records/scenario/shards.ts';
import { systemOutside } from '../../../src/outside/system-outside.ts';
import { systemClock } from '../../../src/system/clock.ts';
import type { Cluster } from '../../../src/system/kube/cluster.ts';
import { KubeError } from '../../../src/system/kube/errors.ts';
import { type Store, StoreError } from '../../../src/system/store/store.ts';
import { ANTIPODE_VERSION, RELEASE_SERIES } from '../../../src/system/version.ts';
import { type MemoryCluster, memoryCluster } from '../memory-cluster.ts';
import { anObject } from '../objects.ts';
import { directoryStore } from '../store/directory-store.ts';
import { run } from './program.ts';

export const OBJECTIVES = ['hub', 'other'] as const;
export const REGIONS = ['eu-west', 'eu-north'] as const;
const CONTEXTS = [...OBJECTIVES, ...REGIONS];
export const SYSTEM = 'antipode-system';
const NOW = instant(1_800_000_000_000);
const CHART = `antipode-${ANTIPODE_VERSION}`;

const KINDS = {
  '': [
    'Namespace',
    'Node',
    'Secret',
    'ConfigMap',
    'ServiceAccount',
    'Pod',
    'PodTemplate',
    'PersistentVolume',
  ],
  apps: ['Deployment'],
  'storage.k8s.io': ['StorageClass'],
  'snapshot.storage.k8s.io': ['VolumeSnapshotContent'],
  'coordination.k8s.io': ['Lease'],
  'apiextensions.k8s.io': ['CustomResourceDefinition'],
  'admissionregistration.k8s.io': ['ValidatingAdmissionPolicy', 'ValidatingAdmissionPolicyBinding'],
  'kustomize.toolkit.fluxcd.io': ['Kustomization'],
  [GROUP]: kinds.map(({ kind }) => kind),
};

const KUBECONFIG = JSON.stringify({
  'current-context': 'hub',
  contexts: CONTEXTS.map((name) => ({ name, context: { cluster: name, user: 'admin' } })),
  clusters: CONTEXTS.map((name) => ({ name, cluster: { server: `https://${name}.test` } })),
  users: [{ name: 'admin', user: { token: 'admin' } }],
});

const CRDS = kinds.flatMap((kind) => {
  const result = toCrd(kind, RELEASE_SERIES);
  const status = { conditions: [{ type: 'Established', status: 'True' }] };
  return result.kind === 'crd'
    ? anObject('CustomResourceDefinition', result.name, {
        metadata: { labels: { [SERIES_LABEL]: RELEASE_SERIES } },
        spec: fieldsAt(result.crd, 'spec'),
        status,
      })
    : [];
});

export const encoded = (text: string): string => Buffer.from(text).toString('base64');
export const decoded = (secret: unknown, key: string): string =>
  Buffer.from(textAt(secret, 'data', key) ?? '', 'base64').toString();

function chartObjects(name: string, values: Fields): readonly KubeObject[] {
  const part = textAt(values, 'part') ?? 'operator';
  const metadata = {
    labels: { 'helm.sh/chart': CHART, 'app.kubernetes.io/component': part },
    annotations: { 'meta.helm.sh/release-name': name, 'meta.helm.sh/release-namespace': SYSTEM },
  };
  const containers = [{ image: `${textAt(values, 'image', 'repository')}:${ANTIPODE_VERSION}` }];
  const spec = { replicas: 1, template: { spec: { containers } } };
  const status = { replicas: 1, updatedReplicas: 1, availableReplicas: 1 };
  const agent = { ...metadata, labels: { ...metadata.labels, 'app.kubernetes.io/component': 'fence-agent' } };
  return part === 'operator'
    ? [
        anObject('ServiceAccount', `${SYSTEM}/${name}`, { metadata }),
        anObject('Deployment', `${SYSTEM}/${name}`, { metadata, spec, status }),
      ]
    : [
        anObject('ServiceAccount', `${SYSTEM}/${name}-region`, { metadata }),
        anObject('Namespace', 'antipode-data', { metadata }),
        anObject('Secret', 'antipode-data/antipode-fence-agent', { metadata: agent }),
        // It never becomes ready, as in a cluster without nodes.
        anObject('Deployment', `${SYSTEM}/${name}-fence-agent`, { metadata: agent }),
      ];
}

const manifestOf = (name: string, values: Fields): string =>
  chartObjects(name, values)
    .map(
      (one) =>
        `---\n# /templates/${one.kind === 'ServiceAccount' ? 'service-account' : 'other'}.yaml\n${JSON.stringify(one)}\n`,
    )
    .join('');

export interface Invocation {
  /** The number of writes after which every request fails, as if the command had been killed. */
  readonly writes?: number | undefined;
  /** Happens while the prompt waits. */
  readonly meanwhile?: (() => Promise<unknown> | undefined) | undefined;
  /** Happens before each write. */
  readonly onWrite?: () => void;
  /** The bucket's key in the user's environment. */
  readonly accessKey?: string;
}

export class Installation {
  /** The default in the chart that the CLI carries. */
  packagedImage = 'antipode';
  /** The version that Helm reports for the installed releases. */
  version = ANTIPODE_VERSION;
  readonly clusters = new Map(
    CONTEXTS.map((name) => [name as string, memoryCluster(name, KINDS, () => this.settle())]),
  );
  readonly bucket = new Map<string, Uint8Array>();
  readonly accessKeys = new Set(['first']);
  files: Record<string, string> = { '/home/me/.kube/config': KUBECONFIG };

  constructor() {
    for (const [name, { put }] of this.clusters) {
      const labels = { 'topology.kubernetes.io/region': name, 'topology.kubernetes.io/zone': `${name}-a` };
      put(anObject('Namespace', 'kube-system'), anObject('Node', 'node', { metadata: { labels } }));
      put(anObject('ServiceAccount', `${SYSTEM}/default`));
    }
  }

  in(context: string): MemoryCluster {
    const cluster = this.clusters.get(context);
    if (cluster === undefined) throw new Error(`there is no context ${context}`);
    return cluster;
  }

  all(context: string, kind: string): readonly KubeObject[] {
    return [...this.in(context).objects.values()].filter((one) => one.kind === kind);
  }

  get(context: string, kind: string, where: string): KubeObject | undefined {
    return this.in(context).objects.get(objectKey(anObject(kind, where)));
  }

  isRunning(context: string): boolean {
    return this.all(context, 'Deployment').some((one) => numberAt(one, 'spec', 'replicas') === 1);
  }

  /** Whether the region accepts the token that this objective cluster has stored. */
  reaches(objective: string, region: string, name = region): boolean {
    const token = decoded(this.get(region, 'Secret', `${SYSTEM}/antipode-region-token`), 'token');
    const kubeconfig = decoded(this.get(objective, 'Secret', `${SYSTEM}/${name}-kubeconfig`), 'kubeconfig');
    return token !== '' && kubeconfig.includes(token);
  }

  /** Runs all controllers. Like a real token, this one depends only on its ServiceAccount. */
  settle(): void {
    for (const [context, { put }] of this.clusters) {
      for (const pod of this.all(context, 'Pod')) put({ ...pod, status: { phase: 'Succeeded' } });
      const token = this.get(context, 'Secret', `${SYSTEM}/antipode-region-token`);
      const account = this.get(context, 'ServiceAccount', `${SYSTEM}/antipode-region`);
      if (token && account) put({ ...token, data: { token: encoded(`token-${account.metadata.uid}-end`) } });
    }
    for (const context of CONTEXTS.filter((one) => this.isRunning(one))) this.#operate(context);
  }

  #operate(context: string): void {
    const { put } = this.in(context);
    const spec = { holderIdentity: 'operator', leaseDurationSeconds: 15, renewTime: toRfc3339(NOW) };
    put(anObject('Lease', `${SYSTEM}/${leaseNameOf(undefined)}`, { spec }));
    for (const region of this.all(context, 'RegionHealth')) {
      const { name } = region.metadata;
      if (fieldsAt(region, 'spec', 'clusterRef') === undefined) {
        put({ ...region, status: { absent: true, clusterUid: textAt(region, 'status', 'clusterUid') } });
        continue;
      }
      // Each cluster's nodes have its context as their region.
      const where = textAt(region, 'spec', 'region') ?? '';
      const status = this.reaches(context, where, name) ? 'True' : 'False';
      const conditions = ['Reachable', 'Healthy'].map((type) => ({
        type,
        status,
        reason: 'Checked',
        message: '',
        lastTransitionTime: toRfc3339(NOW),
      }));
      const clusterUid = this.get(where, 'Namespace', 'kube-system')?.metadata.uid;
      put({
        ...region,
        metadata: { ...region.metadata, generation: 1 },
        status: { observedGeneration: 1, clusterUid, conditions },
      });
    }
  }

  /** An execution that has not ended. */
  startMove(objective: string): void {
    this.in(objective).put(anObject('DRExecution', 'dr/move', { apiVersion: API_VERSION }));
  }

  /** Runs the CLI at a terminal, and answers its prompt. @returns also its writes, as `CONTEXT VERB KIND` */
  async run(
    line: string,
    { writes: limit = Infinity, meanwhile, onWrite, accessKey = 'first' }: Invocation = {},
  ) {
    const writes: string[] = [];
    const write = (what: string) => {
      if (writes.length >= limit) throw new KubeError('Unreachable', 'interrupted', { cluster: what });
      onWrite?.();
      writes.push(what);
    };
    const args = line.split(' ');
    let elapsed = 0;
    const cli: Partial<CliContext> = {
      connect: ({ server }) => this.#client(new URL(server).hostname.replace('.test', ''), write),
      helm: async (words, _signal, values) => this.#helm(words, fieldsAt(values) ?? {}, write),
      outside: {
        ...systemOutside(systemClock, Math.random, {}),
        openStore: (_, secrets) => this.#store(secrets),
      },
      ask: async () => {
        await meanwhile?.();
        return args.find((word) => word !== 'region') ?? '';
      },
      read: async (path) => this.files[path],
      createPrivateFile: async (path, text) => {
        if (typeof text !== 'string' || path in this.files) return 'it exists';
        this.files[path] = text;
        return undefined;
      },
      clock: {
        now: () => NOW,
        tick: () => tick(elapsed),
        yield: async () => {},
        sleep: async (delay) => void (elapsed += delay),
      },
    };
    const environment = { AWS_ACCESS_KEY_ID: accessKey, AWS_SECRET_ACCESS_KEY: 'secret' };
    const { code, stdout, stderr } = await run(args, { objective: [], environment, cli });
    return { code, stdout, stderr, writes };
  }

  #client(context: string, write: (what: string) => void): Cluster {
    const { cluster } = this.in(context);
    return {
      ...cluster,
      create: async (object, signal) => {
        if (object.kind.startsWith('SelfSubject')) return { ...object, status: { allowed: true } };
        write(`${context} create ${object.kind}`);
        return cluster.create(object, signal);
      },
      mergePatch: async (type, ...rest) => {
        write(`${context} patch ${type.kind}`);
        return cluster.mergePatch(type, ...rest);
      },
      remove: async (type, { namespace, name }, ...rest) => {
        write(`${context} remove ${type.kind}`);
        return cluster.remove(type, { name, ...(namespace && { namespace }) }, ...rest);
      },
      raw: async () => '{"gitVersion": "v1.35.0"}',
      time: async () => NOW,
      close: async () => {},
    };
  }

  #helm([verb, ...words]: readonly string[], given: Fields, write: (what: string) => void): string {
    if (verb === 'version') return 'v4.2.0';
    const context = words.find((word) => word.startsWith('--kube-context='))?.split('=')[1] ?? '';
    const name = words[words.indexOf(`--namespace=${SYSTEM}`) - 1] ?? '';
    const records = this.all(context, 'Secret').filter(
      ({ metadata }) => metadata.labels?.['owner'] === 'helm',
    );
    const values = this.valuesOf(context, name);
    if (verb === 'list')
      return JSON.stringify(
        records.map(({ metadata }) => ({
          name: metadata.labels?.['name'],
          namespace: SYSTEM,
          chart: `antipode-${this.version}`,
        })),
      );
    if (verb === 'get') return words[0] === 'values' ? JSON.stringify(values) : manifestOf(name, values);
    if (verb === 'template') return manifestOf(name, { image: { repository: this.packagedImage }, ...given });
    const metadata = { labels: { owner: 'helm', name, version: '1' } };
    const record = anObject('Secret', `${SYSTEM}/helm.${name}`, {
      metadata,
      data: { values: encoded(JSON.stringify(given)) },
    });
    for (const object of [record, ...objectsIn(manifestOf(name, given)), ...(given['part'] ? [] : CRDS)]) {
      write(`${context} helm ${object.kind}`);
      this.in(context).put(object);
    }
    this.settle();
    return '';
  }

  /** Turns the installation into one of 0.5.0, whose chart had no store. */
  downgrade(): void {
    const { store: _, ...values } = this.valuesOf('hub');
    const record = this.get('hub', 'Secret', `${SYSTEM}/helm.antipode`);
    if (record) this.in('hub').put({ ...record, data: { values: encoded(JSON.stringify(values)) } });
    this.version = '0.5.0';
  }

  valuesOf(context: string, release = 'antipode'): Fields {
    return (
      fieldsAt(parseJson(decoded(this.get(context, 'Secret', `${SYSTEM}/helm.${release}`), 'values'))) ?? {}
    );
  }

  #store(secrets: Parameters<CliContext['outside']['openStore']>[1]): Store {
    const { bucket, accessKeys } = this;
    const unexpected = () => Promise.reject(new Error('unexpected call to the store'));
    return {
      ...directoryStore('/nonexistent'),
      list: async (prefix, signal) => {
        if (!accessKeys.has(decoded({ data: await secrets('bucket', signal) }, 'accessKeyId')))
          throw new StoreError('StoreUnauthorized', 'the access key is unknown');
        return [...bucket.keys()].filter((key) => key.startsWith(prefix));
      },
      get: async (key) => bucket.get(key),
      put: async (key, body) => void (body instanceof Uint8Array && bucket.set(key, body)),
      remove: async (key) => void bucket.delete(key),
      create: unexpected,
    };
  }
}

export const BOTH = '--source eu-west --recovery eu-north';
export const install = (flags = '') =>
  `install ${BOTH} --store s3://points --image antipode --no-policy --no-volume-check ${flags}`.trim();
export const uninstall = (flags = '') => `uninstall ${BOTH} ${flags}`.trim();
