/** In-memory clusters for CLI tests. They record every write. */
import { groupOf, type KubeObject, objectKey, refKey } from '../../../src/api/object.ts';
import { SELF_REVIEW } from '../../../src/cli/commands/start-execution.ts';
import { fromRfc3339 } from '../../../src/domain/base/time.ts';
import type { ApplyOptions, Cluster, ResourceType } from '../../../src/system/kube/cluster.ts';
import { KubeError } from '../../../src/system/kube/errors.ts';
import { anObject } from '../objects.ts';
import { partialCluster } from '../region.ts';

export interface FakeCluster {
  readonly cluster: Cluster;
  /** The verb of each apply, create and remove. Dry runs and patches are recorded separately. */
  readonly writes: string[];
  readonly dryRuns: KubeObject[];
  readonly created: KubeObject[];
  readonly patches: object[];
  closed: boolean;
}

export interface FakeClusterOptions {
  /** Kinds that may not be read (`Secret`) or created (`create DRExecution`). */
  readonly forbidden?: readonly string[];
  /** Thrown by every apply. */
  readonly onApply?: KubeError;
  /** The statuses that successive reads of a created object return. `silent` simulates an unreachable API server. */
  readonly course?: readonly (object | 'silent')[];
  /** The API server's time, in RFC 3339 format. */
  readonly time?: string;
}

export function fakeCluster(
  name: string,
  objects: readonly KubeObject[],
  { forbidden = [], onApply, course = [], time }: FakeClusterOptions = {},
): FakeCluster {
  const byKey = new Map(objects.map((object) => [objectKey(object), object]));
  const remaining = [...course];
  const withNextStatus = (object: KubeObject | undefined): KubeObject | undefined => {
    if (object === undefined || !state.created.includes(object)) return object;
    const status = remaining.shift() ?? course.at(-1);
    if (status === 'silent') throw new KubeError('Unreachable', `${name}: no answer`, { cluster: name });
    return { ...object, status };
  };
  const assertReadable = ({ kind, resource }: ResourceType): void => {
    if (forbidden.includes(kind))
      throw new KubeError('Forbidden', `${name}: you may not read ${resource}`, {
        cluster: name,
        denial: 'rbac',
      });
  };
  const state: FakeCluster = {
    writes: [],
    dryRuns: [],
    created: [],
    patches: [],
    closed: false,
    cluster: partialCluster(name, {
      discover: async () => typesOf(objects),
      get: async (type, { namespace, name: object }) => {
        assertReadable(type);
        const ref = { group: type.group, kind: type.kind, name: object };
        return withNextStatus(byKey.get(refKey(namespace === undefined ? ref : { ...ref, namespace })));
      },
      list: async (type, { namespace, keep = () => true }) => {
        assertReadable(type);
        const items = objects.filter(
          ({ apiVersion, kind, metadata }) =>
            groupOf(apiVersion) === type.group &&
            kind === type.kind &&
            (namespace === undefined || metadata.namespace === namespace),
        );
        return { items: items.filter(keep), resourceVersion: '1' };
      },
      apply: async (object, options) => {
        recordApply(state, object, options);
        if (onApply !== undefined) throw onApply;
        return object;
      },
      mergePatch: async (_type, key, patch) => {
        state.patches.push(patch);
        return anObject('DRExecution', `${key.namespace}/${key.name}`);
      },
      create: async (object) => {
        if (object.kind === SELF_REVIEW.kind) return { ...object, status: { userInfo: { username: 'ada' } } };
        if (forbidden.includes(`create ${object.kind}`))
          throw new KubeError('Forbidden', `${name}: you may not create ${object.kind}`, {
            cluster: name,
            denial: 'rbac',
          });
        state.writes.push('create');
        state.created.push(object);
        byKey.set(objectKey(object), object);
        return object;
      },
      remove: async () => {
        state.writes.push('remove');
        return true;
      },
      time: async () => fromRfc3339(time ?? ''),
      raw: async () => '{"gitVersion": "v1.35.0"}',
      close: async () => {
        state.closed = true;
      },
    }),
  };
  return state;
}

function recordApply({ writes, dryRuns }: FakeCluster, object: KubeObject, { dryRun }: ApplyOptions): void {
  if (dryRun === true) dryRuns.push(object);
  else writes.push('apply');
}

/** The resource types of the objects, as API discovery would return them. */
function typesOf(objects: readonly KubeObject[]): readonly ResourceType[] {
  const types = objects.map(({ apiVersion, kind, metadata }): ResourceType => {
    const group = groupOf(apiVersion);
    return {
      group,
      version: apiVersion.slice(group === '' ? 0 : group.length + 1),
      resource: `${kind.toLowerCase()}s`,
      kind,
      namespaced: metadata.namespace !== undefined,
      verbs: ['get', 'list', 'create'],
    };
  });
  return [...new Map(types.map((type) => [`${type.kind}.${type.group}`, type])).values()];
}

/** A kubeconfig whose current context `main` has the namespace `dr`. */
export const kubeconfigText = JSON.stringify({
  apiVersion: 'v1',
  kind: 'Config',
  'current-context': 'main',
  contexts: [
    { name: 'main', context: { cluster: 'c', user: 'u', namespace: 'dr' } },
    { name: 'elsewhere', context: { cluster: 'c', user: 'u', namespace: 'other' } },
  ],
  clusters: [{ name: 'c', cluster: { server: 'https://objective.example:6443' } }],
  users: [{ name: 'u', user: { token: 'hunter2-token' } }],
});
