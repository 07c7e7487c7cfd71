import { describe, expect, it } from 'vitest';
import { context } from '../../../test/support/graph/readiness.ts';
import { anObject } from '../../../test/support/objects.ts';
import { type KubeObject, objectKey } from '../../api/object.ts';
import { isUnattached, readinessSignalsOf } from '../graph/readiness/signals.ts';
import { readinessOf } from '../graph/readiness.ts';
import { compareOwner, ownersToCompare } from './as-it-was.ts';

const thing = (status?: object, spec: object = {}, kind = 'Thing'): KubeObject =>
  anObject(kind, 'shop/x', {
    apiVersion: 'x.example/v1',
    metadata: { generation: 2 },
    spec,
    ...(status && { status }),
  });
const key = objectKey(thing());
const conditions = (states: Record<string, boolean>) => ({
  conditions: Object.entries(states).map(([type, is]) => ({ type, status: is ? 'True' : 'False' })),
});
const list =
  (field: string, ref: string | undefined, type: string) => (entries: Record<string, boolean>) => ({
    [field]: Object.entries(entries).map(([name, is]) => ({
      ...(ref === undefined ? { name } : { [ref]: { name } }),
      ...conditions({ [type]: is }),
    })),
  });
const parents = list('parents', 'parentRef', 'Accepted');
const ancestors = list('ancestors', 'ancestorRef', 'Accepted');
const listeners = list('listeners', undefined, 'Programmed');
const members = list('members', undefined, 'Ready');

/** `waits` if the restore step does, and otherwise the worst finding of the comparison. */
function outcome(source: KubeObject, object: KubeObject): string | undefined {
  const shown = [...readinessSignalsOf(source)];
  if (readinessOf(object, { ...context, shown: () => shown }).kind !== 'ready')
    return isUnattached(object, shown) ? 'unattached' : 'waits';
  return compareOwner({ entry: { key, shown }, object, pods: [], isExcused: false }, false)[0]?.state;
}

describe('a status', () => {
  it.each<readonly [string, object, object | undefined, string]>([
    ['a rejected route', parents({ a: true }), parents({ a: false }), 'waits'],
    [
      'a route that one of two parents rejects',
      parents({ a: true, b: true }),
      parents({ a: true, b: false }),
      'waits',
    ],
    ['a route that no parent answers', parents({ a: true }), undefined, 'unattached'],
    [
      'reordered parents, one broken before',
      parents({ a: true, b: false }),
      parents({ b: false, a: true }),
      'healthy',
    ],
    [
      'only the broken parent accepts',
      parents({ a: true, b: false }),
      parents({ a: false, b: true }),
      'waits',
    ],
    ['a renamed parent that accepts', parents({ a: true }), parents({ z: true }), 'healthy'],
    ['a renamed parent that rejects', parents({ a: true }), parents({ z: false }), 'waits'],
    ['a parent that only the source has', parents({ a: true, b: true }), parents({ a: true }), 'changed'],
    ['a rejected policy', ancestors({ a: true }), ancestors({ a: false }), 'waits'],
    ['a listener that fails', listeners({ a: true, b: true }), listeners({ a: true, b: false }), 'waits'],
    ['members with new names', members({ a: true, b: true }), members({ c: true, d: true }), 'healthy'],
    ['a peer in the lost region', members({ a: true, b: true }), members({ a: false, b: true }), 'changed'],
    ['a map with new keys', { nodes: { a: { ready: true } } }, { nodes: { b: { ready: true } } }, 'healthy'],
    ['a part that is down', { db: { phase: 'Running' } }, { db: { phase: 'Failed' } }, 'changed'],
    ['nested health', { health: { status: 'Healthy' } }, { health: { status: 'Degraded' } }, 'waits'],
    ['a phase on its way', { phase: 'Running' }, { phase: 'Initialized' }, 'waits'],
    ['a negated phase', { phase: 'Ready' }, { phase: 'NotReady' }, 'waits'],
    ['a phase that has ended since', { phase: 'Running' }, { phase: 'Succeeded' }, 'healthy'],
    ['a record that is not run again', { phase: 'Completed' }, undefined, 'changed'],
    ['an unfamiliar phase', { phase: 'Steady' }, { phase: 'Steady' }, 'healthy'],
    ['an unfamiliar phase that is lost', { phase: 'Steady' }, { phase: 'Wobbly' }, 'changed'],
    ['a phase that was bad', { phase: 'Failed' }, { phase: 'Pending' }, 'healthy'],
    ['a flag', { ready: true }, { ready: false }, 'waits'],
    ['a counter without a goal', { readyNodes: 3 }, { readyNodes: 0 }, 'changed'],
    ['an unfamiliar condition', conditions({ Quorate: true }), conditions({ Quorate: false }), 'changed'],
    [
      'a failing archive',
      conditions({ ContinuousArchiving: true }),
      conditions({ ContinuousArchiving: false }),
      'remark',
    ],
    ['no backup yet', conditions({ LastBackupSucceeded: true }), {}, 'healthy'],
    [
      'a fault that is gone',
      conditions({ Degraded: true, Progressing: true }),
      conditions({ Degraded: false }),
      'healthy',
    ],
    ['a new fault', conditions({ Degraded: false }), conditions({ Degraded: true }), 'changed'],
    ['a fault that is not mentioned', conditions({ Degraded: false }), {}, 'healthy'],
  ])('%s', (_, source, here, expected) => {
    expect(outcome(thing(source), thing(here))).toBe(expected);
  });

  it.each([
    [3, 2, 'waits'],
    [2, 2, 'healthy'],
    [0, undefined, 'healthy'],
  ])('with %s replicas wanted and %s ready: %s', (replicas, readyReplicas, expected) => {
    expect(
      outcome(thing({ readyReplicas: 3 }, { replicas: 3 }), thing({ readyReplicas }, { replicas })),
    ).toBe(expected);
  });

  it('of an older generation does not count', () => {
    const stale = {
      parents: [
        {
          parentRef: { name: 'a' },
          conditions: [{ type: 'Accepted', status: 'True', observedGeneration: 1 }],
        },
      ],
    };

    expect(outcome(thing(parents({ a: true })), thing(stale))).toBe('waits');
  });

  it('with thousands of entries is recorded in a bounded size, without losing what is required', () => {
    const resources = Array.from({ length: 2000 }, (_, index) => ({ name: `r${index}`, status: 'Synced' }));

    const shown = readinessSignalsOf(thing({ resources, health: { status: 'Healthy' } }));

    expect([shown[0], shown.length]).toEqual(['status.health.status', 25]);
  });
});

describe('an owner of a database and a proxy', () => {
  const spec = (name: string, tag = 1) => ({ containers: [{ name: 'main', image: `${name}:${tag}` }] });
  const group = (name: string, ready: number, tag = 1) => ({
    namespace: 'shop',
    labels: {},
    spec: spec(name, tag),
    count: ready,
    ready,
    replicas: 3,
  });
  const pod = (name: string, isReady: boolean) =>
    anObject('Pod', `shop/${name}`, {
      spec: spec(`mirror.example/${name}`, 2),
      status: conditions({ Ready: isReady }),
    });
  const [db, stuck, proxy] = [pod('db', true), pod('db', false), pod('proxy', true)];

  it.each<readonly [string, number, readonly KubeObject[], string]>([
    ['has all of them', 3, [db, db, db, proxy], 'healthy'],
    ['has more proxies in place of a database that is not ready', 3, [db, db, stuck, proxy, proxy], 'broken'],
    ['has more proxies in place of a missing database', 3, [db, db, proxy, proxy], 'changed'],
    ['has lost two replicas', 1, [db, proxy], 'healthy'],
    ['has lost two replicas, and only its proxy is ready', 1, [stuck, proxy], 'broken'],
    ['has lost two replicas, and only its database is ready', 1, [db, pod('proxy', false)], 'broken'],
  ])('%s', (_, replicas, pods, state) => {
    const entry = { key, pods: [group('db', 2), group('db', 1, 2), group('proxy', 1)] };
    const object = thing(undefined, { replicas });
    expect(compareOwner({ entry, object, pods, isExcused: false }, false)).toMatchObject([{ state }]);
  });
});

describe('an owner of three ready Pods', () => {
  const entry = { key, pods: [{ namespace: 'shop', labels: {}, spec: {}, count: 4, ready: 3, replicas: 4 }] };
  const pod = (isReady: boolean, kind = 'Thing', phase = 'Running') =>
    anObject('Pod', 'shop/p', {
      metadata: { ownerReferences: [{ apiVersion: 'v1', kind, name: 'x', uid: '1', controller: true }] },
      status: { phase, ...conditions({ Ready: isReady }) },
    });
  const [up, down] = [pod(true), pod(false)];

  it.each<readonly [string, KubeObject, readonly KubeObject[], string]>([
    ['has them again, and the one that was broken', thing(), [up, up, up, down], 'healthy'],
    ['has one that is not ready', thing(), [up, up, down], 'broken'],
    ['has only the Pod of a Job yet', thing(), [pod(true, 'Job')], 'broken'],
    ['has only a finished Pod', thing(), [pod(false, 'Job', 'Succeeded')], 'degraded'],
    ['has no operator', thing(), [], 'degraded'],
    ['starts Pods on demand', thing({ runners: 0 }), [], 'changed'],
    ['has been scaled down elsewhere', thing(), [up], 'changed'],
    ['has an override', thing(undefined, { instances: 1 }), [up], 'healthy'],
    ['is scaled to zero', thing(undefined, { replicas: 0 }), [], 'healthy'],
    ['has fewer nodes for its DaemonSet', thing(), [pod(true, 'DaemonSet')], 'healthy'],
  ])('%s', (_, object, pods, state) => {
    expect(compareOwner({ entry, object, pods, isExcused: false }, false)).toMatchObject([{ state }]);
  });

  it('does not fail a DR test in which its operator does not run', () => {
    expect(compareOwner({ entry, object: thing(), pods: [], isExcused: false }, true)).toMatchObject([
      { state: 'changed' },
    ]);
  });

  it('is compared only if it is a custom resource, and the point has the record', () => {
    const stored = { apiVersion: '', digest: '', resourceVersion: '', bytes: 0 };
    const count = (object: KubeObject, known: Pick<typeof entry, 'key'>) =>
      ownersToCompare({ manifest: { objects: [{ ...stored, ...known }] }, object: () => object }).length;

    expect([
      count(thing(), entry),
      count(thing(), { key }),
      count(anObject('Deployment', 'shop/x'), entry),
    ]).toEqual([1, 0, 0]);
  });
});
