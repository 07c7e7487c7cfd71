import { expect, test } from 'vitest';
import type { PointVolume } from '../../objects/point-format/point.ts';
import { pvcWarnings } from './pvc-warnings.ts';

const live = (claim: string): PointVolume => ({ claim, strategy: 'Mover', reason: '', consistency: 'None' });
const warningsOf = (...volumes: PointVolume[]) =>
  pvcWarnings({ sourceRegion: 'eu-west', volumesWithoutData: [], volumes }, [], new Map());

test('live copies of files have the same warning in every scenario, and those of databases are named', () => {
  const databases = [{ profile: 'postgresql', pod: 'db-0', container: 'db', mounts: [], paths: [] }];
  const [ofFiles] = warningsOf(live('uploads'));

  expect(warningsOf(live('images'), { ...live('orders'), databases })).toEqual([
    expect.stringContaining(': orders.'),
    ofFiles,
  ]);
  expect(warningsOf({ ...live('uploads'), consistency: 'Crash' })).toEqual([]);
});
