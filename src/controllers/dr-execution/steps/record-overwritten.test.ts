import { expect, test } from 'vitest';
import {
  depsOf,
  engineOf,
  openPoint,
  untouchable,
  worldOf,
} from '../../../../test/support/dr-execution/world.ts';
import { never } from '../../../../test/support/hooks/region.ts';
import { servicesOf } from '../../../../test/support/services.ts';
import { seconds } from '../../../domain/base/time.ts';
import { pendingStep } from '../../../domain/records/journal/step-kinds.ts';
import { KubeError } from '../../../system/kube/errors.ts';
import { emptyCache } from '../cache.ts';
import { createPassReader } from '../running/pass-reader.ts';
import { inRegion } from './in-region.ts';
import { recordOverwritten } from './record-overwritten.ts';
import type { StepContext } from './step.ts';

const side = (region: string) => ({ region, namespaces: ['shop'] });

test.for([
  ['a planned move retries', true, 60, { code: 'Unreachable' }],
  ['a failover retries at first', false, 1, { code: 'Unreachable' }],
  ['a failover then continues with a note', false, 60, { notes: [expect.stringContaining('no answer')] }],
] as const)('if the objects cannot be read, %s', async ([, planned, age, expected]) => {
  const error = new KubeError('Unreachable', 'no answer', { cluster: 'eu-north' });
  const fail = () => Promise.reject(error);
  const step = pendingStep('Prepare');
  const world = worldOf([step]);
  const move = {
    from: side('eu-west'),
    to: side('eu-north'),
    epoch: 2,
    fenced: true,
    ...(planned && { planned }),
  } as const;
  const context: StepContext = {
    step,
    world: { ...world, plan: { ...world.plan, move } },
    cache: emptyCache(),
    deps: depsOf({
      ...servicesOf(() => ({ ...engineOf({ point: openPoint([]) }), preview: fail })),
      clusters: { objective: untouchable, region: () => ({ kind: 'available', cluster: untouchable }) },
    }),
    age: seconds(age),
    record: () => undefined,
    readerFor: (target) => createPassReader(target, []),
  };

  const result = await inRegion(context, never, async (restoring) => ({
    kind: 'done',
    message: '',
    notes: await recordOverwritten(restoring, undefined, never),
  })).catch((thrown: unknown) => thrown);

  expect(result).toMatchObject(expected);
});
