/** Runs the CLI as a user at a terminal would, against in-memory clusters with the scenario dr/shop. */

import { randomBytes } from 'node:crypto';
import { text as readText } from 'node:stream/consumers';
import { dump } from 'js-yaml';
import type { KubeObject } from '../../../src/api/object.ts';
import { graphConfigMapName } from '../../../src/api/v1alpha1/graph-config-map.ts';
import type { CliContext } from '../../../src/cli/context.ts';
import { runProgram } from '../../../src/cli/program.ts';
import { serveConsole } from '../../../src/console-server/serve.ts';
import { instant } from '../../../src/domain/base/time.ts';
import { pack } from '../../../src/domain/graph/render/record-codec.ts';
import { systemOutside } from '../../../src/outside/system-outside.ts';
import { systemClock } from '../../../src/system/clock.ts';
import { shopRecord } from '../graph/render/shop.ts';
import { manualClock } from '../manual-clock.ts';
import { anObject, aWorkload } from '../objects.ts';
import { type FakeClusterOptions, fakeCluster, kubeconfigText } from './clusters.ts';

/** The time on the user's clock: two minutes after `point`. */
const NOW = instant(Date.parse('2026-03-01T12:02:00Z'));

/** The spec of the scenario. */
export const spec = {
  source: { region: 'eu-west' },
  recovery: { region: 'eu-north' },
  objectives: { rpo: '5m', rto: '10m' },
  resources: { namespaces: ['shop'] },
};

/** The recovery point whose graph is published. */
export const point = {
  name: shopRecord.point,
  capturedAt: shopRecord.capturedAt,
  objects: 9,
  bytes: 100,
  digest: 'sha256:x',
};

/** The status of the scenario, with a point before and one after `point`. */
export const status = {
  acceptedGeneration: 1,
  recoveryPoint: point,
  recoveryPoints: [
    { ...point, name: 'later', capturedAt: '2026-03-01T12:01:00.000Z' },
    point,
    { ...point, name: 'earlier', capturedAt: '2026-03-01T11:59:00.000Z' },
  ],
  replication: { lastDurationMillis: 18, lastCaptureMillis: 2000 },
  graph: { objects: 9, units: 6, edges: 8, leftOut: 3, longestPath: [] },
};

/** The scenario dr/shop with these overrides. */
export const scenario = (changes: object = {}): KubeObject =>
  anObject('DRScenario', 'dr/shop', { metadata: { generation: 1, uid: 'u' }, spec, status, ...changes });

/** The RegionHealth of a region. */
export const region = (name: string): KubeObject =>
  anObject('RegionHealth', name, {
    apiVersion: 'antipode.dev/v1alpha1',
    spec: { clusterRef: { secretName: `${name}-kubeconfig` } },
  });

/** The kubeconfig Secret that the RegionHealth of the source region refers to. */
export const secret = anObject('Secret', 'antipode-system/eu-west-kubeconfig', {
  data: { kubeconfig: Buffer.from(kubeconfigText).toString('base64') },
});

/** The ConfigMap with the graph of `point`, with these overrides. */
export const published = async (changes: Partial<typeof shopRecord> = {}): Promise<KubeObject> => {
  const packed = await pack({ ...shopRecord, ...changes });
  if (packed.kind !== 'packed') throw new Error('it does not fit');
  return anObject('ConfigMap', `dr/${graphConfigMapName('shop')}`, { data: { graph: packed.text } });
};

const objectiveObjects = async () => [
  scenario(),
  region('eu-west'),
  region('eu-north'),
  secret,
  await published(),
];

const sourceObjects = [
  anObject('Namespace', 'shop'),
  anObject('Namespace', 'shop-data'),
  anObject('Secret', 'shop/token'),
  aWorkload('Deployment', 'shop/web', {
    containers: [{ name: 'main', image: 'web', envFrom: [{ secretRef: { name: 'token' } }] }],
  }),
  anObject('ConfigMap', 'shop-data/settings'),
  aWorkload('Deployment', 'shop-data/worker', {
    volumes: [{ name: 'settings', configMap: { name: 'settings' } }],
  }),
  aWorkload('Deployment', 'shop-data/second', {
    volumes: [{ name: 'settings', configMap: { name: 'settings' } }],
  }),
];

/** File contents by path. */
export type Files = Readonly<Record<string, string>>;

/** Overrides for the default environment of the CLI. */
export interface World {
  readonly objective?: readonly KubeObject[];
  readonly source?: readonly KubeObject[];
  readonly options?: FakeClusterOptions;
  readonly files?: Files;
  readonly isTerminal?: boolean;
  readonly environment?: Readonly<Record<string, string>>;
  /** The user's answer to a prompt. Default: prompting is not possible. */
  readonly answer?: string;
  /** The number of sleeps after which the user interrupts the program. Default: never. */
  readonly pauses?: number;
  /** Replaces parts of the CLI's context, such as its clusters. */
  readonly cli?: Partial<CliContext>;
}

/** Runs the CLI and returns its exit code, its output, and the resulting clusters and files. */
export async function run(args: readonly string[], world: World = {}) {
  const objective = fakeCluster('objective', world.objective ?? (await objectiveObjects()), world.options);
  const source = fakeCluster('eu-west', world.source ?? sourceObjects);
  const files: Record<string, string> = { '/home/me/.kube/config': kubeconfigText, ...world.files };
  let stdout = '';
  let stderr = '';
  const stop = new AbortController();
  let pauses = 0;
  const { answer } = world;
  const code = await runProgram(args, {
    name: 'antipode',
    stdout: (text) => void (stdout += text),
    stderr: (text) => void (stderr += text),
    isTerminal: world.isTerminal ?? false,
    environment: { HOME: '/home/me', ...world.environment },
    outside: systemOutside(systemClock, Math.random, {}),
    console: {
      serve: serveConsole,
      openTransport: () => {
        throw new Error('the console has tests of its own');
      },
      readPage: async () => undefined,
      randomBytes,
      openBrowser: () => undefined,
    },
    read: async (path) => files[path],
    helm: () => Promise.reject(new Error('Helm needs a real API server')),
    createPrivateFile: async (path, text) => {
      if (path in files) return 'EEXIST: file already exists';
      files[path] = typeof text === 'string' ? text : await readText(text);
      return undefined;
    },
    connect: (_, name) => (name === 'objective' ? objective.cluster : source.cluster),
    columns: () => undefined,
    rows: () => (world.isTerminal === true ? 24 : undefined),
    ask:
      answer === undefined
        ? undefined
        : async (question) => {
            stderr += question;
            return answer;
          },
    clock: {
      ...manualClock(NOW),
      // Time does not advance, and every sleep returns immediately.
      sleep: async () => {
        pauses += 1;
        if (pauses === world.pauses) stop.abort();
        stop.signal.throwIfAborted();
      },
    },
    random: () => 0.5,
    signal: stop.signal,
    ...world.cli,
  });
  return { code, stdout, stderr, objective, source, files };
}

/** The file `new.yaml`: the scenario with `changes` applied to its spec and `more` to its top-level fields. */
export const fileOf = (changes: object, more: object = {}): Files => ({
  'new.yaml': dump({
    apiVersion: 'antipode.dev/v1alpha1',
    kind: 'DRScenario',
    metadata: { name: 'shop', namespace: 'dr' },
    spec: { ...spec, ...changes },
    ...more,
  }),
});
