import { describe, expect, it } from 'vitest';
import { done, hooks, never, pod, region } from '../../../test/support/hooks/region.ts';
import { aLauncherOf, anInstanceOf, aVm } from '../../../test/support/kubevirt.ts';
import { manualClock } from '../../../test/support/manual-clock.ts';
import { silent } from '../../../test/support/silent-log.ts';
import type { KubeObject } from '../../api/object.ts';
import type { HookSpec } from '../../api/v1alpha1/dr-scenario-volumes.ts';
import { tick } from '../../domain/base/time.ts';
import type { Cluster, ExecResult } from '../../system/kube/cluster.ts';
import { KubeError, type KubeErrorCode } from '../../system/kube/errors.ts';
import { withCaptureHooks } from './hook-order.ts';
import { runHooks } from './run-hooks.ts';

async function outcomesOf(list: readonly HookSpec[], source: ReturnType<typeof region>) {
  return runHooks('BeforeCapture', list, source.cluster, never);
}

describe('running hooks', () => {
  it('runs the command in the first container of every running Pod with the labels', async () => {
    const source = region([
      pod('db-0'),
      pod('db-1'),
      pod('db-2', 'Pending'),
      pod('db-3', 'Running', { deletionTimestamp: 'now' }),
    ]);
    const list = hooks({ podSelector: { app: 'db', tier: 'x' }, command: ['fsfreeze', '-f', '/data'] });
    expect(await outcomesOf(list, source)).toEqual([
      { kind: 'succeeded', message: 'hook h0: done in 2 Pods' },
    ]);
    expect(source.ran.toSorted()).toEqual(['db-0/db: fsfreeze -f /data', 'db-1/db: fsfreeze -f /data']);
    expect(source.selectors).toEqual([['pods', 'shop', 'app=db,tier=x']]);
  });

  it('uses the default container of kubectl if the hook names none', async () => {
    const annotated = (name: string, container: string) =>
      pod(name, 'Running', { annotations: { 'kubectl.kubernetes.io/default-container': container } });
    const source = region([annotated('db-0', 'sidecar'), annotated('db-1', 'gone')]);
    await outcomesOf(hooks({ command: ['sync'] }), source);
    expect(source.ran.toSorted()).toEqual(['db-0/sidecar: sync', 'db-1/db: sync']);
  });

  it('runs only the hooks of the requested phase', async () => {
    const source = region([pod('db-0')]);
    await outcomesOf(hooks({ when: 'AfterCapture' }, { when: 'AfterRestore' }), source);
    expect(source.ran).toEqual([]);
  });

  it.each<[string, readonly KubeObject[], Partial<HookSpec>, string]>([
    [
      'no Pod has the labels',
      [],
      {},
      'hook h0: no Pod in namespace shop of eu-west has the labels app=db: correct its podSelector or namespace, or remove the hook',
    ],
    [
      'no Pod is running',
      [pod('db-0', 'Pending'), pod('db-1', 'Running', { deletionTimestamp: 'now' })],
      {},
      'hook h0: none of the 2 Pods with the labels app=db in namespace shop of eu-west is running (db-0 is Pending, db-1 is Terminating)',
    ],
    [
      'no Pod has the container',
      [pod('db-0')],
      { container: 'postgres' },
      'hook h0: no Pod with the labels app=db in namespace shop of eu-west has a container postgres: set container to one of db, sidecar',
    ],
  ])('reports that %s', async (_, pods, change, message) => {
    expect(await outcomesOf(hooks(change), region(pods))).toEqual([{ kind: 'failed', message, again: true }]);
  });

  it.each<[ExecResult, string]>([
    [
      { kind: 'exited', code: 3, output: 'disk full' },
      'ended with exit code 3 in Pod db-0, container db: disk full',
    ],
    [
      { kind: 'not-started', message: 'no such file', output: '' },
      'could not be started in Pod db-0, container db: no such file',
    ],
    [
      { kind: 'timed-out', output: 'waiting' },
      'did not end within 5s in Pod db-0, container db, and may still be running there: waiting',
    ],
  ])('reports how a command failed: %o', async (result, message) => {
    const source = region([pod('db-0')], async () => result);
    expect(await outcomesOf(hooks({ timeout: '5s' }), source)).toEqual([
      { kind: 'failed', message: `hook h0: ${message}`, again: false },
    ]);
  });

  it('gives the fix for a missing exec permission, and reports other exec errors', async () => {
    const denied = new KubeError('Forbidden', 'eu-west: cannot exec Pod shop/db-0: denied', {
      cluster: 'eu-west',
      denial: 'rbac',
    });
    const [first] = await outcomesOf(
      hooks({}),
      region([pod('db-0')], () => Promise.reject(denied)),
    );
    expect(first?.message).toBe(
      "hook h0: exec is not allowed: eu-west: cannot exec Pod shop/db-0: denied. Set hooks.enabled=true in the chart's release in eu-west, or allow get and create of pods/exec there",
    );
    const dead = new KubeError('Unavailable', 'error dialing backend', { cluster: 'eu-west' });
    const [second] = await outcomesOf(
      hooks({}),
      region([pod('db-0')], () => Promise.reject(dead)),
    );
    expect(second).toEqual({
      kind: 'failed',
      message: 'hook h0: exec is not possible: error dialing backend',
      again: true,
    });
  });

  it('stops at a hook that failed, unless that may continue', async () => {
    const source = region([pod('db-0')], async (_, { command }) =>
      command[0] === 'bad' ? { kind: 'exited', code: 1, output: '' } : done,
    );
    const list = hooks(
      { command: ['bad'], onFailure: 'Continue' },
      { command: ['bad'] },
      { command: ['good'] },
    );
    expect((await outcomesOf(list, source)).map(({ kind }) => kind)).toEqual(['warning', 'failed']);
    expect(source.ran).toEqual(['db-0/db: bad', 'db-0/db: bad']);
  });

  it('names the first Pods in which it failed and counts the rest', async () => {
    const pods = ['a', 'b', 'c', 'd', 'e'].map((name) => pod(name));
    const source = region(pods, async (name) => ({ kind: 'exited', code: name === 'a' ? 0 : 1, output: '' }));
    const [outcome] = await outcomesOf(hooks({}), source);
    expect(outcome?.message).toMatch(/^hook h0: .* in Pod b, .* in Pod c, .* in Pod d, .*; and 1 more$/);
  });

  it('is retryable if a Pod disappeared after it was listed', async () => {
    const gone = new KubeError('NotFound', 'pods "db-0" not found', { cluster: 'eu-west' });
    const source = region([pod('db-0')], () => Promise.reject(gone));
    expect(await outcomesOf(hooks({}), source)).toMatchObject([{ kind: 'failed', again: true }]);
  });
});

const launcher = aLauncherOf(anInstanceOf(aVm('shop/db')), { status: { phase: 'Running' } });
const freeze = hooks({ command: undefined, freezeGuest: { unfreezeTimeout: '1m' } });
const [FREEZE, UNFREEZE] = ['freeze db {"unfreezeTimeout":"60s"}', 'unfreeze db {}'];

interface Case {
  readonly pods?: readonly KubeObject[];
  /** The error of each subresource. */
  readonly errors?: Readonly<Record<string, KubeErrorCode>>;
  readonly copyMillis?: number;
  readonly copy?: (stop: AbortController) => void;
}

async function capture({ pods = [launcher], errors = {}, copyMillis = 0, copy }: Case = {}) {
  const calls: string[] = [];
  const cluster: Cluster = {
    ...region(pods).cluster,
    putSubresource: async (_type, { name }, { subresource, body }) => {
      calls.push(`${subresource} ${name} ${JSON.stringify(body)}`);
      const code = errors[subresource];
      if (code !== undefined) throw new KubeError(code, 'refused', { cluster: 'eu-west' });
    },
  };
  const clock = { ...manualClock(), tick: () => tick(calls.includes('copy') ? copyMillis : 0) };
  const stop = new AbortController();
  const signal = AbortSignal.any([never, stop.signal]);
  const result = await withCaptureHooks(freeze, cluster, { clock, log: silent }, signal, async () => {
    calls.push('copy');
    copy?.(stop);
  }).catch(() => ({ kind: 'thrown' }));
  return { calls, result };
}

it('freezes the guest around the copy', async () => {
  expect(await capture()).toMatchObject({
    calls: [FREEZE, 'copy', UNFREEZE],
    result: { kind: 'done', warnings: [] },
  });
});

it('unfreezes after a failed freeze, which may have taken effect', async () => {
  expect(await capture({ errors: { freeze: 'Unreachable' } })).toMatchObject({
    calls: [FREEZE, UNFREEZE],
    result: { kind: 'failed' },
  });
});

it('unfreezes when the operator stops during the copy', async () => {
  const copy = (stop: AbortController) => {
    stop.abort();
    stop.signal.throwIfAborted();
  };

  expect(await capture({ copy })).toEqual({ calls: [FREEZE, 'copy', UNFREEZE], result: { kind: 'thrown' } });
});

it('fails if the copy outlasts unfreezeTimeout', async () => {
  expect(await capture({ copyMillis: 60_000 })).toMatchObject({
    calls: [FREEZE, 'copy', UNFREEZE],
    result: { kind: 'failed', messages: [expect.stringContaining('unfreezeTimeout')] },
  });
});

it.each([
  ['Conflict', 'done'],
  ['NotFound', 'done'],
  ['Forbidden', 'failed'],
] as const)('an unfreeze that ends with %s leaves the capture %s', async (unfreeze, kind) => {
  expect((await capture({ errors: { unfreeze } })).result.kind).toBe(kind);
});

it('only warns if no guest is running', async () => {
  expect(await capture({ pods: [] })).toMatchObject({
    calls: ['copy'],
    result: { kind: 'done', warnings: [expect.stringContaining('app=db')] },
  });
});

it('fails if the selector matches a Pod that is not a launcher, because its PVCs would count as frozen', async () => {
  expect(await capture({ pods: [pod('web-0')] })).toMatchObject({
    calls: [],
    result: { kind: 'failed', messages: [expect.stringContaining('web-0')] },
  });
});
