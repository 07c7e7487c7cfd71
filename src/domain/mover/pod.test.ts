import { expect, test } from 'vitest';
import { anObject } from '../../../test/support/objects.ts';
import { moverPod, type PodRequest } from './pod.ts';
import { parseSettings } from './settings.ts';

function podWith(request: Partial<PodRequest>, values: object = {}) {
  const settings = parseSettings({
    ...anObject('ConfigMap', 'antipode-data/antipode-mover'),
    data: { image: 'antipode', ...values },
  });
  return settings && moverPod({ name: 'copy', marks: {}, ...request }, settings, 'task');
}

test("a mover Pod runs on Linux, within its workload's nodes", () => {
  expect(podWith({ scheduling: { nodeSelector: { pool: 'db' } } })).toMatchObject({
    spec: { nodeSelector: { 'kubernetes.io/os': 'linux', pool: 'db' } },
  });
});
