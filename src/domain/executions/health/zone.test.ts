import { describe, expect, test } from 'vitest';
import { millis } from '../../base/time.ts';
import { type ProbeFailureReason, type ProbeHistory, recordProbeOutcome } from './probe-history.ts';
import { type NodeEvidence, type ZoneRules, zoneVerdict } from './zone.ts';

/** `++xxx`: two passes, then three failures. */
function history(
  name: string,
  pattern: string,
  latency = 10,
  reason: ProbeFailureReason = 'refused',
): ProbeHistory {
  let probe: ProbeHistory | undefined;
  for (const mark of pattern) {
    const time = { latency: millis(latency) };
    const message = 'connection refused';
    probe = recordProbeOutcome(
      name,
      probe,
      mark === '+' ? { kind: 'passed', ...time } : { kind: 'failed', ...time, reason, message },
    );
  }
  if (probe === undefined) throw new Error('a course has at least one mark');
  return probe;
}

const nodes = (ready: number, total: number): NodeEvidence => ({ kind: 'counted', ready, total });
const unknown: NodeEvidence = { kind: 'unknown' };
const none: NodeEvidence = { kind: 'none' };
const rules: ZoneRules = { minReadyPercent: 50, maxLatency: millis(500) };

const cases: Record<string, [NodeEvidence, ProbeHistory[], string, string]> = {
  'all nodes ready': [nodes(3, 3), [], 'Healthy', '3 of 3 nodes ready'],
  'some nodes not ready': [nodes(2, 3), [], 'Degraded', '2 of 3 nodes ready'],
  'exactly the required share ready': [nodes(2, 4), [], 'Degraded', '2 of 4 nodes ready'],
  'less than the required share ready': [nodes(1, 3), [], 'Failed', '1 of 3 nodes ready'],
  'no node left in the region': [nodes(0, 0), [], 'Failed', 'no nodes remain'],
  'nodes cannot be read and no probe': [
    unknown,
    [],
    'Unknown',
    'node status is unavailable and the zone has no probes',
  ],
  'neither nodes nor probes': [none, [], 'Unknown', 'the zone has no nodes and no probes'],
  'probe passes and nodes cannot be read': [unknown, [history('a', '+')], 'Healthy', '1 of 1 probes passing'],
  'one lost packet': [unknown, [history('a', '+x')], 'Healthy', '1 of 1 probes passing'],
  'two lost packets': [unknown, [history('a', '+xx')], 'Healthy', '1 of 1 probes passing'],
  'three failures in a row': [
    unknown,
    [history('a', '+xxx')],
    'Failed',
    '1 of 1 probes failing (a: connection refused)',
  ],
  'failures that are not in a row': [unknown, [history('a', 'xx+xx+xx')], 'Healthy', '1 of 1 probes passing'],
  'a probe that never passed and failed twice': [
    unknown,
    [history('a', 'xx')],
    'Unknown',
    'probe a has not passed since it was declared (connection refused)',
  ],
  'one of two probes fails': [
    nodes(3, 3),
    [history('a', '+xxx'), history('b', '+')],
    'Degraded',
    '1 of 2 probes failing (a: connection refused)',
  ],
  'all probes fail while nodes are ready': [
    nodes(3, 3),
    [history('a', '+xxx'), history('b', '+xxxx')],
    'Failed',
    '2 of 2 probes failing (a, b: connection refused)',
  ],
  'a probe that never passed while nodes are ready': [
    nodes(3, 3),
    [history('a', 'xxxx')],
    'Healthy',
    '3 of 3 nodes ready; probe a has not passed since it was declared (connection refused)',
  ],
  'a probe that never passed beside the one that did, which fails': [
    nodes(3, 3),
    [history('a', '+xxx'), history('b', 'xxxx')],
    'Failed',
    '1 of 2 probes failing (a: connection refused); probe b has not passed since it was declared (connection refused)',
  ],
  'nodes failed while a probe passes': [
    nodes(0, 3),
    [history('a', '+'), history('b', '+xxx')],
    'Degraded',
    '0 of 3 nodes ready, but 1 of 2 probes passing, so traffic is being served; 1 of 2 probes failing (b: connection refused)',
  ],
  'no node left while probes passing': [
    nodes(0, 0),
    [history('a', '+')],
    'Degraded',
    'no nodes remain, but 1 of 1 probes passing, so traffic is being served',
  ],
  'slow probes': [nodes(3, 3), [history('a', '++', 501)], 'Degraded', 'probes take longer than 500ms'],
  'a failing local resolver': [
    unknown,
    [history('a', 'xxxxx', 10, 'resolver')],
    'Unknown',
    'probe a has not passed since it was declared (connection refused)',
  ],
  'a probe that is redirected to another host': [
    nodes(3, 3),
    [history('a', '+xxxxx', 10, 'elsewhere')],
    'Healthy',
    '3 of 3 nodes ready',
  ],
  'a probe that is sent to another host while nodes cannot be read': [
    unknown,
    [history('a', '+xxxxx', 10, 'elsewhere')],
    'Unknown',
    'probes are inconclusive (a: connection refused)',
  ],
};

const failed = (reason: ProbeFailureReason) =>
  ({ kind: 'failed', latency: millis(1), reason, message: reason }) as const;
const stateWith = (probe: ProbeHistory) =>
  zoneVerdict({ name: 'z', nodes: unknown, probes: [probe] }, rules).state;

describe('the verdict on a zone is', () => {
  for (const [name, [seenNodes, probes, state, message]] of Object.entries(cases)) {
    test(`${state} with ${name}`, () => {
      expect(zoneVerdict({ name: 'z', nodes: seenNodes, probes }, rules)).toMatchObject({ state, message });
    });
  }

  test('Unknown while a restarted operator confirms the first failures of a probe that once passed', () => {
    const first = recordProbeOutcome('a', undefined, failed('timeout'), 'passed');
    const second = recordProbeOutcome('a', first, failed('timeout'));
    const third = recordProbeOutcome('a', second, failed('timeout'));

    expect([first, second, third].map(stateWith)).toEqual(['Unknown', 'Unknown', 'Failed']);
  });

  test('a threshold of 0 % never fails a zone by its nodes', () => {
    const lenient = { ...rules, minReadyPercent: 0 };
    expect(zoneVerdict({ name: 'z', nodes: nodes(0, 3), probes: [] }, lenient).state).toBe('Degraded');
    expect(zoneVerdict({ name: 'z', nodes: nodes(0, 0), probes: [] }, lenient).state).toBe('Degraded');
  });

  test('one slow answer in twenty is within the 95th percentile', () => {
    let probe = history('a', '+', 9_000);
    for (let passes = 0; passes < 19; passes += 1)
      probe = recordProbeOutcome('a', probe, { kind: 'passed', latency: millis(10) });
    const verdict = zoneVerdict({ name: 'z', nodes: none, probes: [probe] }, rules);
    expect(verdict).toMatchObject({ state: 'Healthy', probes: { latency: 10 } });
  });

  test('failures of the local resolver neither count nor reset the count', () => {
    let probe = history('a', '+');
    for (const reason of ['refused', 'resolver', 'resolver', 'refused'] as const)
      probe = recordProbeOutcome('a', probe, failed(reason));
    expect(stateWith(probe)).toBe('Healthy');
    expect(stateWith(recordProbeOutcome('a', probe, failed('refused')))).toBe('Failed');
  });
});

describe('with a limit of 10% on errors, a zone', () => {
  const evaluate = (probe: ProbeHistory) =>
    zoneVerdict({ name: 'a', nodes: nodes(3, 3), probes: [probe] }, { ...rules, maxErrorPercent: 10 });

  test('is Degraded by a probe that fails often, though never three times in a row', () => {
    expect(evaluate(history('a', '+x+x+x+'))).toMatchObject({
      state: 'Degraded',
      message: 'probes fail in more than 10% of attempts',
    });
  });

  test.each([
    ['at the limit', history('a', '+x+x+')],
    ['once the errors are 20 tries ago', history('a', `+x+x+x${'+'.repeat(16)}`)],
    ['after errors from before its probe ever passed', history('a', 'xxxxx+')],
    ['after errors of the local resolver', history('a', '+x+x+x+', 10, 'resolver')],
  ])('is Healthy %s', (_when, probe) => {
    expect(evaluate(probe).state).toBe('Healthy');
  });
});
