import { expect, it } from 'vitest';
import { parseSettings } from './settings.ts';

it.each([
  [{ SEQUENCES: '3', SEED: '7' }, [7, 8, 9]],
  [{ SEQUENCES: '2', SEED: '' }, [1, 2]],
  [{ SEED: '9,4' }, [9, 4]],
])('%j selects its seeds', (environment, seeds) => {
  expect(parseSettings(environment)).toEqual({ seeds, soakMinutes: undefined });
});

it('a soak test has more seeds than it can use', () => {
  expect(parseSettings({ SOAK: '60' }).seeds).toHaveLength(360);
});

it.each([{ SEQUENCES: '0' }, { SEED: 'x' }, { SOAK: '1h' }])('%j is rejected', (environment) => {
  expect(() => parseSettings(environment)).toThrow(Object.keys(environment).join());
});
