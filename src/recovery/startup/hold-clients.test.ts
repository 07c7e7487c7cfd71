import { expect, test } from 'vitest';
import { never } from '../../../test/support/hooks/region.ts';
import { manualClock } from '../../../test/support/manual-clock.ts';
import { startupRegion } from '../../../test/support/startup.ts';
import { at } from '../../api/fields.ts';
import { instant, minutes } from '../../domain/base/time.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { KubeError } from '../../system/kube/errors.ts';
import type { StartContext } from './context.ts';
import { followPrimary } from './follow-primary.ts';
import { holdClients, liftHolds } from './hold-clients.ts';

/** Holds the clients of two members, which then start. @param denied the kind that an admission policy lets nobody change */
async function held(denied?: string) {
  const region = startupRegion(2);
  const exec: Cluster['exec'] = async ({ name }, { onLine }) => {
    for (const line of [`role ${name === 'db-0' ? 'primary' : 'replica'}`, 'cluster one']) onLine?.(line);
    return { kind: 'exited', code: 0, output: '' };
  };
  const mergePatch: Cluster['mergePatch'] = (type, ...request) =>
    type.kind === denied
      ? Promise.reject(new KubeError('Forbidden', 'denied', { cluster: 'north' }))
      : region.cluster.mergePatch(type, ...request);
  const context: StartContext = {
    cluster: { ...region.cluster, exec, mergePatch },
    profiles: [{ name: 'ledger', health: 'health', follow: 'follow' }],
    copies: (['primary', 'replica'] as const).map((role, n) => ({
      claim: `PersistentVolumeClaim/shop/data-db-${n}`,
      profile: 'ledger',
      container: 'db',
      paths: [],
      cluster: 'one',
      isLive: false,
      role,
    })),
    clock: manualClock(),
    memory: new Map(),
    executionUid: 'first',
    stepTimeout: minutes(5),
    hooks: [],
    warn: (warning) => expect.fail(warning),
    onLostWrites: (warning) => expect.fail(warning),
  };
  await holdClients(region.set, context, never);
  region.createMembers();
  await region.settle(async ({ metadata }) => `10.0.0.${metadata.name.at(-1)}`);
  const specOf = (kind: string) => region.objects.get(`${kind}/shop/antipode-joining-db`)?.['spec'];
  const isAdmitted = (): boolean =>
    at(specOf('NetworkPolicy.networking.k8s.io'), 'podSelector', 'matchLabels') !== undefined ||
    at(specOf('Job.batch'), 'activeDeadlineSeconds') === 1;
  expect(isAdmitted()).toBe(false);
  return { region, context, isAdmitted };
}

test.each([undefined, 'Job', 'NetworkPolicy'])(
  'admits the clients of joined members, and lets the step continue, if changes are denied to %s',
  async (denied) => {
    const { region, context, isAdmitted } = await held(denied);

    expect(await followPrimary(region.set, context, never)).toEqual([]);

    expect(isAdmitted()).toBe(true);
  },
);

test("admits the clients at once if production's own Pods have restarted beside a restore", async () => {
  const { region, context, isAdmitted } = await held();
  const creationTimestamp = '2026-01-01T00:00:00Z';
  region.put(...region.pods().map((pod) => ({ ...pod, metadata: { ...pod.metadata, creationTimestamp } })));

  await followPrimary(region.set, { ...context, notBefore: instant(Date.parse('2026-02-01')) }, never);

  expect(isAdmitted()).toBe(true);
});

test("lifts only an execution's own holds at its end, and warns of each once", async () => {
  const { context, isAdmitted } = await held();
  expect([await liftHolds('other', context.cluster, never), isAdmitted()]).toEqual([[], false]);

  expect(await liftHolds('first', context.cluster, never)).toEqual([
    expect.stringContaining('shop/antipode-joining-db'),
  ]);

  expect([await liftHolds('first', context.cluster, never), isAdmitted()]).toEqual([[], true]);
});
