import { globSync, readFileSync } from 'node:fs';
import { expect, test } from 'vitest';

const WITHOUT_DATA = 'PODS|JOBS|POD_TEMPLATES|CONFIG_MAPS|EXECUTIONS';
/** Requests to a store or a cluster have the signal as an argument, unlike the methods of collections. */
const DELETION = new RegExp(
  `\\.remove\\((?!\\s*(${WITHOUT_DATA}))[^;]*?[sS]ignal|\\bremove(One|Exactly)\\(\\s*[^,]+,(?!\\s*(${WITHOUT_DATA}|pod\\b))`,
);
const DELETE_POLICY = /(persistentVolumeReclaimPolicy|deletionPolicy): 'Delete'/;

/** These delete only what holds no data, or pass a request on. */
const OTHER_PLACES: Readonly<Record<string, readonly string[]>> = {
  'dry runs and their namespaces': [
    'recovery/refill/survey',
    'recovery/pvc-restore/preflight',
    'replication/restore/dry-run/stand-in-namespace',
  ],
  "Antipode's own records": [
    'cli/install/releases',
    'controllers/dr-test-cleanup',
    'controllers/recovery-point/publish-points',
    'recovery/fencing/agent-mailbox',
    'replication/points/list',
    'replication/volumes/mover/repository/removed-snapshots',
  ],
  'files that were just written': [
    'cli/install/bucket',
    'operator/empty-dir/copy-files',
    'replication/points/write-check',
  ],
  'policies and what runs': [
    'recovery/dr-test/isolate',
    'recovery/fencing/fence',
    'recovery/fencing/isolate-pods',
    'recovery/fencing/stop-pods',
    'recovery/pvc-restore/hold',
    'replication/replicators/bucket/copied',
    'replication/volumes/volsync/stale-sync',
  ],
  'imports, whose snapshots stay': [
    'replication/volumes/fill/create-import',
    'replication/volumes/fill/import',
  ],
  wrappers: [
    'cli/install/wait',
    'controllers/scenario-access',
    'replication/restore/cluster-limits',
    'replication/restore/standby/guard',
    'replication/velero/engine',
    'replication/velero/prune',
  ],
};

const sources = globSync('src/**/*.ts')
  .filter((file) => !file.endsWith('.test.ts') && !file.startsWith('src/system/'))
  .map((file) => ({ file, text: readFileSync(file, 'utf8') }));
const filesWith = (pattern: RegExp) =>
  sources.filter(({ text }) => pattern.test(text)).map(({ file }) => file);

test('a file that deletes is listed in docs/design/deletion.md, with the evidence that it needs', () => {
  const page = readFileSync('docs/design/deletion.md', 'utf8');
  const others = Object.values(OTHER_PLACES).flatMap((files) => files.map((file) => `src/${file}.ts`));

  expect(
    filesWith(DELETION).filter((file) => !page.includes(`../../${file})`) && !others.includes(file)),
  ).toEqual([]);
});

test('one function makes Kubernetes delete a volume, and one a snapshot', () => {
  expect(filesWith(DELETE_POLICY).toSorted()).toEqual([
    'src/replication/volumes/clean/remove-snapshots.ts',
    'src/replication/volumes/persistent-volumes.ts',
  ]);
});
