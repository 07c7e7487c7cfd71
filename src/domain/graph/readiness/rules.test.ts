import { expect, it } from 'vitest';
import { aDataVolume, aVm } from '../../../../test/support/kubevirt.ts';
import type { KubeObject } from '../../../api/object.ts';
import { readinessOf } from '../readiness.ts';

const stateOf = (object: KubeObject, shown: readonly string[] = []) =>
  readinessOf(object, {
    bindingMode: () => undefined,
    hasReadyEndpoint: () => undefined,
    shown: () => shown,
    rules: [],
  }).kind;
const stopped = { printableStatus: 'Stopped', conditions: [{ type: 'Ready', status: 'False' }] };

it.each([
  [{ runStrategy: 'Always' }, {}, 'progressing'],
  [{ running: true }, stopped, 'progressing'],
  [{ runStrategy: 'Always' }, { conditions: [{ type: 'Ready', status: 'True' }] }, 'ready'],
  [{ runStrategy: 'RerunOnFailure' }, stopped, 'progressing'],
  [{ runStrategy: 'Halted' }, stopped, 'ready'],
  [{ running: false }, {}, 'ready'],
  [{ runStrategy: 'Manual' }, stopped, 'ready'],
  [{ runStrategy: 'Manual' }, { ...stopped, stateChangeRequests: [{ action: 'Start' }] }, 'progressing'],
  [{ runStrategy: 'Manual' }, { created: true, printableStatus: 'Starting' }, 'progressing'],
])('a VM with %j and the status %j is %s', (spec, status, expected) => {
  expect(stateOf(aVm('shop/db', { spec, status }))).toBe(expected);
});

it('waits for a manual VM that was Ready in the source', () => {
  expect(stateOf(aVm('shop/db', { spec: { runStrategy: 'Manual' } }), ['Ready'])).toBe('progressing');
});

it.each([
  ['Pending', 'ready'],
  ['Failed', 'failed'],
])('a DataVolume in phase %s is %s', (phase, expected) => {
  expect(stateOf({ ...aDataVolume('shop/root'), status: { phase } }, ['Ready'])).toBe(expected);
});
