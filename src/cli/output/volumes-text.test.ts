import { expect, test } from 'vitest';
import { run, scenario, status } from '../../../test/support/cli/program.ts';

test('status shows each PVC with its consistency, why it is not protected, and its transfers', async () => {
  const [db, files, logs] = ['db', 'files', 'logs'].map((name) => `PersistentVolumeClaim/shop/${name}`);
  const copy = { strategy: 'Mover', reason: '', instant: '2026-03-01T12:01:30Z', bytes: 2 ** 30 };
  const restored = { region: 'eu-north', at: '2026-03-01T12:00:00Z' };
  const volumes = [
    {
      ...copy,
      claim: db,
      consistency: 'Crash',
      restored,
      repositoryBytes: 2 ** 29,
      measuredAt: '2026-03-01T09:02:00Z',
      readBack: { at: '2026-03-01T10:02:00Z' },
      prefill: { state: 'Ready', asOf: '2026-03-01T12:01:00Z' },
    },
    { ...copy, claim: files, consistency: 'Stopped' },
  ];
  const progress = { bytesDone: 2 ** 28, bytesTotal: 2 ** 30, bytesPerSecond: 2 ** 23, secondsRemaining: 96 };
  const transfers = [
    { claim: files, operation: 'Prefill', region: 'eu-north', ...progress },
    { claim: logs, operation: 'Snapshot', region: 'eu-west' },
  ];

  const { stdout } = await run(['status', 'shop'], {
    objective: [scenario({ status: { ...status, volumes, transfers } })],
  });

  expect(stdout.split('\n\n').find((block) => block.startsWith('PVC'))).toMatchInlineSnapshot(`
    "PVC         METHOD  CONSISTENCY  SIZE     COPY AGE  PRE-FILL AGE  READ BACK  IN BUCKET
    shop/db     Mover   Crash        1.0 GiB  30s       1m            2h         512.0 MiB (3h ago)
    shop/files  Mover   Stopped      1.0 GiB  30s       -             -          -
      not protected: eu-north has not yet restored data that was copied by Mover. The first restore runs automatically while that region is available; see status.transfers
      Prefill in eu-north: 256.0 MiB of 1.0 GiB, 8.0 MiB/s, 1m36s left
    shop/logs   -       -            -        -         -             -          -
      Snapshot in eu-west: waiting for the snapshot to become ready"
  `);
});
