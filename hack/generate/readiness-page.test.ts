import { describe, expect, it } from 'vitest';
import { kindReadiness } from '../../src/domain/graph/readiness/rules.ts';
import { readinessPage } from './readiness-page.ts';

describe('readinessPage', () => {
  const page = readinessPage(kindReadiness);

  it('has a row for each rule, and each rule has a description', () => {
    for (const { kinds, description: sentence } of kindReadiness) {
      expect(sentence).toMatch(/^[A-Z].*\.$/);
      expect(page).toContain(`| ${kinds.map((kind) => `\`${kind}\``).join(', ')} | ${sentence} |`);
    }
  });
});
