import { describe, expect, it } from 'vitest';
import {
  KIND_CONDITIONS,
  SIGNAL_CONDITIONS,
  SIGNAL_FIELDS,
} from '../../src/domain/graph/readiness/known-signals.ts';
import { kindReadiness } from '../../src/domain/graph/readiness.ts';
import { readinessPage } from './readiness-page.ts';

describe('readinessPage', () => {
  const page = readinessPage({
    kinds: kindReadiness,
    conditions: SIGNAL_CONDITIONS,
    kindConditions: KIND_CONDITIONS,
    fields: SIGNAL_FIELDS,
  });

  it('has a row for each rule, and each rule has a description', () => {
    for (const { kinds, description: sentence } of kindReadiness) {
      expect(sentence).toMatch(/^[A-Z].*\.$/);
      expect(page).toContain(`| ${kinds.map((kind) => `\`${kind}\``).join(', ')} | ${sentence} |`);
    }
  });

  it('lists the readiness signals of custom resources', () => {
    expect(page).toContain('| `Cluster.postgresql.cnpg.io` | `status.phase` is `Cluster in healthy state` |');
    expect(page).toContain(
      '| `RabbitmqCluster.rabbitmq.com` | the conditions `AllReplicasReady`, `ClusterAvailable` |',
    );
    expect(page).toContain('| `status.health` is `green` or `yellow` |');
    for (const condition of SIGNAL_CONDITIONS) expect(page).toContain(`\`${condition}\``);
  });
});
