import { expect, it } from 'vitest';
import { shopSpec } from '../../../test/support/dr-scenario/inputs.ts';
import { RELEASED_OBJECT_FILES, releasedObjects } from '../../../test/support/released.ts';
import { type DRScenarioStatus, drScenarioSpec, drScenarioStatus } from '../../api/v1alpha1/dr-scenario.ts';
import { storedStatus } from './status.ts';

const stored = (status: DRScenarioStatus): unknown => JSON.parse(JSON.stringify(storedStatus(status)));
const ready = (status: 'True' | 'False', reason: string, message: string) => [
  { type: 'Ready', status, reason, message, lastTransitionTime: '2026-03-01T12:00:00Z' },
];
const facts = { activeRegion: 'eu-west', loss: 'since 2026-03-01T12:00:00Z' };

it('loses nothing of a released status', async () => {
  const files = await Promise.all(
    RELEASED_OBJECT_FILES.map(([version, file]) => releasedObjects(version, file)),
  );
  const scenarios = files.flat().filter(({ kind }) => kind === 'DRScenario');
  expect(scenarios).not.toHaveLength(0);
  for (const scenario of scenarios) {
    const status = drScenarioStatus.parse(scenario['status']);
    const read = drScenarioStatus.parse(stored(status));

    expect(read).toEqual({ ...status, about: expect.stringContaining(status.phase ?? '') });
    expect(stored(read)).toEqual(stored(status));
  }
});

it('has only the settings that differ from their defaults', () => {
  const { source, recovery, objectives, resources } = shopSpec;
  const required = { source, recovery, objectives, resources };
  const changed = { ...required, dependencies: { infer: false }, replication: { retention: { hourly: 0 } } };
  const acceptedSpec = drScenarioSpec.parse({ ...changed, dns: { timeout: '2m' }, suspend: false });

  expect(stored({ acceptedSpec })).toHaveProperty('acceptedSpec', changed);
});

it('summarises a healthy scenario', () => {
  const conditions = ready('True', 'Protected', 'the application is protected');

  expect(stored({ ...facts, phase: 'Protected', conditions })).toHaveProperty(
    'about',
    'Protected; active in eu-west; loss on failover: since 2026-03-01T12:00:00Z',
  );
});

it.each(['AtRisk', 'Protected'] as const)('adds what is wrong in the phase %s, within the limit', (phase) => {
  const conditions = ready('False', 'AccessDenied', `the cause${'!'.repeat(4000)}`);

  expect(drScenarioStatus.parse(stored({ ...facts, phase, conditions })).about).toContain('; the cause');
});
