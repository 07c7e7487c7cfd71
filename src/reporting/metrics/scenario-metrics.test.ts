import { Registry } from 'prom-client';
import { expect, test } from 'vitest';
import { manualClock } from '../../../test/support/manual-clock.ts';
import { instant, minutes, seconds } from '../../domain/base/time.ts';
import { type ScenarioFacts, scenarioMetrics } from './scenario-metrics.ts';

const facts: ScenarioFacts = {
  rpo: minutes(5),
  rto: minutes(10),
  currentAsOf: instant(0),
  copies: undefined,
  lastLoss: undefined,
  achievedRto: undefined,
  predictedRto: seconds(42),
  claims: { copied: 2, missing: 1 },
  lastCapture: undefined,
};

test('the age of a point is absent while its timestamp is in the future, and is never negative', async () => {
  const registry = new Registry();
  const clock = manualClock();
  const metrics = scenarioMetrics(registry, clock);

  const ahead = (time: number) => ({
    ...facts,
    currentAsOf: instant(clock.now() + time),
    copies: { asOf: [instant(clock.now() + time)] },
  });

  metrics.scenario('dr/ahead', ahead(30 * 60_000));
  metrics.scenario('dr/shop', ahead(500));

  const text = await registry.metrics();
  expect(text).toContain('antipode_rpo_seconds{scenario="dr/shop",kind="current"} 0');
  expect(text).toContain('antipode_replication_age_seconds{scenario="dr/shop"} 0');
  expect(text).not.toContain('age_seconds{scenario="dr/ahead"');
  expect(text).toContain('antipode_rpo_seconds{scenario="dr/ahead",kind="current"} +Inf');
});

test('the loss ends with an outage, and is unlimited while a volume has no copy', async () => {
  const registry = new Registry();
  const clock = manualClock();
  const metrics = scenarioMetrics(registry, clock);
  const asOf = [instant(clock.now() - 90_000)];
  const source = {
    verdict: 'Failed',
    message: '',
    since: instant(clock.now() - 60_000),
    withheld: undefined,
  } as const;

  metrics.scenario('dr/down', { ...facts, copies: { asOf }, source });
  metrics.scenario('dr/bare', { ...facts, copies: { asOf, missing: { count: 1, names: [] } } });

  const text = await registry.metrics();
  expect(text).toContain('antipode_rpo_seconds{scenario="dr/down",kind="current"} 30');
  expect(text).toContain('antipode_rpo_seconds{scenario="dr/bare",kind="current"} +Inf');
  expect(text).toContain('antipode_loss_volumes{scenario="dr/bare"} 1');
});

test('the predicted RTO is exported with its target, and is absent without a prediction', async () => {
  const registry = new Registry();
  const metrics = scenarioMetrics(registry, manualClock());

  metrics.scenario('dr/shop', facts);
  metrics.scenario('dr/new', { ...facts, predictedRto: undefined });

  const text = await registry.metrics();
  expect(text).toContain('antipode_rto_seconds{scenario="dr/shop",kind="target"} 600');
  expect(text).toContain('antipode_rto_seconds{scenario="dr/shop",kind="predicted"} 42');
  expect(text).not.toContain('scenario="dr/new",kind="predicted"');
});

test('PVCs are counted by whether their data is in the newest point', async () => {
  const registry = new Registry();
  const metrics = scenarioMetrics(registry, manualClock());

  metrics.scenario('dr/shop', facts);

  const text = await registry.metrics();
  expect(text).toContain('antipode_volume_claims{scenario="dr/shop",data="copied"} 2');
  expect(text).toContain('antipode_volume_claims{scenario="dr/shop",data="missing"} 1');
});
