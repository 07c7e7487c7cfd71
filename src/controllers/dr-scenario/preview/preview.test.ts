import { expect, it } from 'vitest';
import { aRegion, aScenarioInputs } from '../../../../test/support/dr-scenario/inputs.ts';
import { manifestOf } from '../../../../test/support/execution/manifest.ts';
import { manualClock } from '../../../../test/support/manual-clock.ts';
import { anObject } from '../../../../test/support/objects.ts';
import { partialCluster } from '../../../../test/support/region.ts';
import { partialEngine } from '../../../../test/support/services.ts';
import { directoryStore } from '../../../../test/support/store/directory-store.ts';

import { minutes } from '../../../domain/base/time.ts';
import { NO_PAST_CAPTURES } from '../../../domain/executions/protection/past-captures.ts';
import type { CapturePreview } from '../../../replication/engine.ts';
import { done } from '../../../system/kube/controller/reconciler.ts';
import { KubeError } from '../../../system/kube/errors.ts';
import { decide } from '../decide.ts';
import { createPreviews, previewRequestOf } from './preview.ts';

const key = { namespace: 'dr', name: 'shop' };
const { signal } = new AbortController();

/** A suspended scenario whose previews return the result of `survey`. */
function suspended(resources: object, survey: () => Promise<CapturePreview>) {
  const clock = manualClock();
  const access = [
    { scenariosIn: ['dr'], namespaces: ['shop*', 'kube-*'], into: ['*'], hooks: false, patches: false },
  ];
  const inputs = aScenarioInputs({
    spec: { suspend: true, resources },
    regions: new Map([
      ['eu-west', aRegion('eu-west-1', { access })],
      ['eu-north', aRegion('eu-north-1')],
    ]),
  });
  const names = ['shop-data', 'shop', 'payroll', 'kube-system'];
  const source = partialCluster('eu-west', {
    list: async () => ({ items: names.map((name) => anObject('Namespace', name)), resourceVersion: '1' }),
  });
  let asked = 0;
  const previews = createPreviews({
    clock,
    store: () => directoryStore('/unused'),
    clusters: { region: () => ({ kind: 'available', cluster: source }) },
    points: () =>
      partialEngine({
        preview: () => {
          asked += 1;
          return survey();
        },
      }),
    queue: { add: () => undefined },
    callers: { add: () => undefined },
  });
  const request = () =>
    previewRequestOf(inputs, decide(inputs, NO_PAST_CAPTURES, { tick: clock.tick(), instant: clock.now() }));
  return {
    clock,
    asked: () => asked,
    look: async () => {
      previews.start(key, request());
      expect(await previews.reconcile(key, signal)).toEqual(done);
      return previews.start(key, request());
    },
  };
}

const seen = async (): Promise<CapturePreview> => ({
  kind: 'seen',
  draft: manifestOf({ units: ['Secret/shop/a'] }),
});

it('a suspended scenario gets a preview, which is refreshed after a minute', async () => {
  const { look, clock, asked } = suspended({ namespaces: ['shop'] }, seen);

  expect(await look()).toMatchObject({ kind: 'seen', record: { units: [{ id: 'Secret/shop/a' }] } });
  await look();
  expect(asked()).toBe(1);
  await clock.advance(minutes(1));
  await look();
  expect(asked()).toBe(2);
});

it('a scenario without namespaces gets the list of those that it may protect', async () => {
  const { look } = suspended({ namespaces: [] }, seen);

  expect(await look()).toMatchObject({
    kind: 'seen',
    record: { objects: [{ key: 'Namespace/shop' }, { key: 'Namespace/shop-data' }] },
  });
});

it.each([
  [
    'the source cannot be reached',
    () => Promise.reject(new KubeError('Unreachable', 'no route to eu-west', { cluster: 'eu-west' })),
    { reason: 'SourceUnavailable', message: 'no route to eu-west' },
  ],
  [
    'nothing is selected',
    async (): Promise<CapturePreview> => ({ kind: 'nothing-selected', missingNamespaces: ['shop'] }),
    { reason: 'NothingSelected' },
  ],
])('the preview fails when %s', async (_, survey, failure) => {
  expect(await suspended({ namespaces: ['shop'] }, survey).look()).toMatchObject({
    kind: 'failed',
    ...failure,
  });
});
