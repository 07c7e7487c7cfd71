import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { localShell } from '../../../test/support/hooks/local-shell.ts';
import { done, never } from '../../../test/support/hooks/region.ts';
import { anObject } from '../../../test/support/objects.ts';
import { partialCluster } from '../../../test/support/region.ts';
import { DETECT_SCRIPT } from '../../domain/data/databases/built-in.ts';
import { findDatabases } from './find-databases.ts';

const cluster = partialCluster('eu-west', {
  exec: async ({ name }, request, signal) => {
    if (!request.command.includes(DETECT_SCRIPT)) return localShell({})(name, request, signal);
    request.onLine?.('process ledgerd');
    return done;
  },
});

test.each([
  [[], false],
  [['.bash_history', 'lost+found/12'], false],
  [['uploads/photo.jpg'], true],
  [['my db-2/rows'], true],
])('a database beside the files %j shares its PVC: %s', async (others, hasOtherFiles) => {
  const mountPath = await mkdtemp(join(tmpdir(), 'antipode-volume-'));
  onTestFinished(() => rm(mountPath, { recursive: true }));
  for (const file of ['my db/rows', 'log/1', ...others]) {
    await mkdir(dirname(join(mountPath, file)), { recursive: true });
    await writeFile(join(mountPath, file), '');
  }
  const pod = anObject('Pod', 'shop/db-0', {
    spec: {
      containers: [{ name: 'db', volumeMounts: [{ name: 'data', mountPath }] }],
      volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }],
    },
  });
  const paths = 'own=$(ls -d "$MOUNTS/my db" "$MOUNTS/log"); echo "$own"; report_other_files "$own"';
  const spec = { enabled: true, profiles: [{ name: 'ledger', match: { processes: ['ledgerd'] }, paths }] };
  const claims = new Set(['PersistentVolumeClaim/shop/data']);

  const { databases } = await findDatabases({ pods: [pod], claims, spec, cluster, previous: [] }, never);

  expect(databases).toMatchObject([{ hasOtherFiles }]);
});
