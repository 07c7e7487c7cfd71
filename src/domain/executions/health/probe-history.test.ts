import { expect, test } from 'vitest';
import { isAnsweredByFenced, tenancyOf } from './probe-history.ts';

const movedAway = (fencingState: string) => ({
  apiVersion: 'antipode.dev/v1alpha1',
  kind: 'DRScenario',
  metadata: { namespace: 'dr', name: 'shop' },
  status: { activeRegion: 'north', fencingState, placement: { left: { region: 'west' } } },
});

test.each([
  ['ChangesUnlisted', true],
  ['PreviousUnreachable', false],
])('in the state %s, whether a probe of a cut-off region is ignored is %s', (state, isIgnored) => {
  expect(isAnsweredByFenced('dr/shop', tenancyOf('west', [movedAway(state)]))).toBe(isIgnored);
});
