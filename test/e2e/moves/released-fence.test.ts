/** Fencing policies written by a released version are still recognised, enforced and replaced. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { fenceRegion, readFence, unfenceRegion } from '../../../src/recovery/fencing/fence.ts';
import { fenceName } from '../../../src/recovery/fencing/policy.ts';
import { releasedObjects } from '../../support/released.ts';
import { connect } from '../engine/support.ts';
import { getLab } from '../lab.ts';
import { aNamespace, apply } from '../support/antipode.ts';

const scenario = { namespace: 'dr', name: 'shop' };
const { signal } = new AbortController();
const TIMEOUT = { timeout: 60_000 };

test('a region fenced by d3d676b stays fenced until a later epoch opens it', async () => {
  // The policy names the namespace `shop`, which other tests use in the regions.
  const { objective: region } = await getLab();
  const name = fenceName(scenario);
  const cluster = await connect(region);
  onTestFinished(async () => {
    await region.kubectl(['delete', 'validatingadmissionpolicy,validatingadmissionpolicybinding', name]);
    await region.kubectl(['delete', 'namespace', 'shop']);
    await cluster.close();
  });
  const released = await releasedObjects('d3d676b', 'gates-eu-west.yaml', 'admissionregistration.k8s.io');
  await apply(region, [
    aNamespace('shop'),
    ...released
      .filter(({ metadata }) => metadata.name === name)
      .map(({ apiVersion, kind, spec, metadata: { labels, annotations } }) => ({
        apiVersion,
        kind,
        spec,
        metadata: { name, labels, annotations },
      })),
  ]);
  const place = { cluster, scenario };
  const createJob = () => region.kubectl(['-n', 'shop', 'create', 'job', 'writer', '--image=writer']);

  const placement = await readFence(place, signal);
  if (placement?.left === undefined) throw new Error('the released policy was not recognised');
  const { active, left, epoch } = placement;
  expect([active.region, left.region, epoch]).toEqual(['eu-north', 'eu-west', 3]);
  await expect
    .poll(() => fenceRegion(place, placement, left, signal), TIMEOUT)
    .toMatchObject({ kind: 'done' });
  await expect(createJob()).rejects.toThrow(name);

  // The API server's defaults are no change, but an administrator's exemptions are.
  const fenced = () => fenceRegion(place, placement, left, signal);
  const replace = vi.fn<typeof cluster.replace>();
  await fenceRegion({ ...place, cluster: { ...cluster, replace } }, placement, left, signal);
  expect(replace).not.toHaveBeenCalled();
  for (const [kind, spec] of [
    ['validatingadmissionpolicybinding', { validationActions: ['Audit'] }],
    ['validatingadmissionpolicy', { matchConditions: [{ name: 'never', expression: 'false' }] }],
  ] as const) {
    await region.kubectl(['patch', kind, name, '--type=merge', '-p', JSON.stringify({ spec })]);
    await expect.poll(() => createJob().catch(String), TIMEOUT).toContain('created');
    await region.kubectl(['-n', 'shop', 'delete', 'job', 'writer']);
    await expect.poll(fenced, TIMEOUT).toMatchObject({ kind: 'done' });
    await expect(createJob()).rejects.toThrow(name);
  }

  const back = { ...placement, active: left, left: active };
  expect(await unfenceRegion(place, { ...back, epoch: epoch - 1 }, signal)).toMatchObject({ kind: 'failed' });
  await expect
    .poll(() => unfenceRegion(place, { ...back, epoch: epoch + 1 }, signal), TIMEOUT)
    .toMatchObject({ kind: 'done' });
  expect(await createJob()).toContain('created');
});
