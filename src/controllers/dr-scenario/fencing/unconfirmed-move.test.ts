/** Release 0.5.0 failed this scenario over without the permission to fence. Both regions now grant it. */
import { expect, test } from 'vitest';
import { viewAfterFencing } from '../../../../test/support/dr-scenario/fenced-regions.ts';
import { shopSpec } from '../../../../test/support/dr-scenario/inputs.ts';
import { releasedObjects } from '../../../../test/support/released.ts';
import { type DRScenarioStatus, drScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import { instant } from '../../../domain/base/time.ts';
import { mayClear } from '../../../domain/executions/fencing/decisions.ts';
import { requestedPlacement } from '../../../domain/executions/fencing/placement.ts';
import { fencedCondition } from '../../../domain/executions/fencing/state.ts';
import { withUnconfirmedMove } from '../../../domain/executions/fencing/unconfirmed-move.ts';
import { failoverFacts } from '../failover/automatic.ts';

const running = { hasPods: true };

async function released(file = 'returned.yaml'): Promise<DRScenarioStatus> {
  const [scenario] = await releasedObjects('b1b6eeb1', `defaults/${file}`);
  return drScenarioStatus.parse(scenario?.['status']);
}

const reconciled = (status: DRScenarioStatus) =>
  viewAfterFencing(withUnconfirmedMove(status), { west: running, north: running });

test.for(['failed-over.yaml', 'returned.yaml'])(
  '%s is neither fenced nor reversed, and asks',
  async (file) => {
    const before = await released(file);

    const first = await reconciled(before);
    const { inputs, fence } = await reconciled(first.inputs.parsed.status);

    const { placement, gates, recoveryPoints } = inputs.parsed.status;
    expect(fence).toMatchObject({ kind: 'Undecided', message: expect.stringContaining('kubectl dr open') });
    expect(placement).toEqual({ ...before.placement, unconfirmed: true });
    expect(gates?.map(({ closable, state }) => [closable, state])).toEqual([
      [true, undefined],
      [true, undefined],
    ]);
    expect(recoveryPoints).toEqual(before.recoveryPoints);
    expect(inputs.doubt).toBeDefined();
    expect(mayClear(gates, placement, 'eu-west')).toBe(false);
  },
);

test.for([
  ['eu-north', 'eu-west'],
  ['eu-west', 'eu-north'],
])('the suggested annotation with %s fences %s', async ([chosen, other]) => {
  const { inputs, fence } = await reconciled(await released());
  const { status } = inputs.parsed;
  const request = /runs-in=(\S+)/.exec(fence?.message ?? '')?.[1]?.replace('REGION', `${chosen}`);
  const placement =
    status.acceptedSpec && requestedPlacement(request, [status.placement], status.acceptedSpec);

  const after = await reconciled({ ...status, placement });

  expect(after.inputs.parsed.status.placement).toMatchObject({
    active: { region: chosen },
    left: { region: other },
  });
  expect(after.fence?.kind).toBe('InProgress');
  expect(after.inputs.doubt).toBeUndefined();
});

test('a failover after the upgrade is not asked about, although its source has not been checked since', async () => {
  const { placement, ...before } = await released();

  const status = withUnconfirmedMove({ ...withUnconfirmedMove(before), placement });

  expect(status.placement).toEqual(placement);
});

test('a scenario whose regions were swapped by hand keeps its automatic failover', async () => {
  const { acceptedSpec = shopSpec, ...before } = await released();
  const swapped = {
    ...acceptedSpec,
    source: acceptedSpec.recovery,
    recovery: acceptedSpec.source,
    failover: { ...acceptedSpec.failover, mode: 'Automatic' as const },
  };

  const { inputs, fence } = await reconciled({ ...before, acceptedSpec: swapped });

  const conditions = fence && [{ ...fencedCondition(fence), lastTransitionTime: '' }];
  const parsed = { ...inputs.parsed, status: { ...inputs.parsed.status, conditions } };
  expect(fence?.kind).toBe('Undecided');
  expect(failoverFacts({ ...inputs, parsed }, swapped, 'eu-north', instant(0)).undecided).toBeUndefined();
});

test('retiring the region that it has left answers the question', async () => {
  const { acceptedSpec = shopSpec, ...before } = withUnconfirmedMove(await released());
  const elsewhere = {
    ...acceptedSpec,
    source: acceptedSpec.recovery,
    recovery: { region: 'eu-south' },
    failover: { ...acceptedSpec.failover, retiredRegions: ['eu-west'] },
  };

  const { inputs, fence } = await reconciled({ ...before, acceptedSpec: elsewhere });

  expect(fence?.kind).not.toBe('Undecided');
  expect(inputs.parsed.status.placement).not.toHaveProperty('unconfirmed');
});
