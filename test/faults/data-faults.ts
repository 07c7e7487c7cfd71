/** Harms the mover's repository and pre-filled volume, and reads them back with plain restic and the file system. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { waitFor } from '../../hack/harness/wait.ts';
import type { LabCluster } from '../../hack/lab/types.ts';
import { arrayAt, at, fieldsAt, textAt } from '../../src/api/fields.ts';
import { changeSilently, dataPacks, readSnapshot } from '../support/restic-repository.ts';
import type { ReadBack } from './history.ts';
import { readStatus } from './observe-objective.ts';

import type { Recorder } from './recorder.ts';
import type { DataFault } from './sequence-types.ts';
import type { Site } from './site.ts';
import { emptyVolume, hasLedger, LEDGER, ledgerFile } from './volume.ts';

interface Target {
  readonly site: Site;
  readonly name: string;
  readonly recorder: Recorder;
  readonly standby: LabCluster;
}

const BASE = '/api/v1/namespaces/antipode-data';
/** Several check periods and captures, on a busy machine. */
const HEALING_SECONDS = 150;

/** @returns undefined if nothing has to be repaired before the next hand-over */
export async function harmData(fault: DataFault, target: Target): Promise<ReadBack | undefined> {
  const { site, name } = target;
  if (fault === 'prune delayed') return delayPrune(target);
  const volume = await prefilledVolume(target);
  if (fault === 'prefill emptied') {
    emptyVolume(volume);
    return undefined;
  }
  const packs = dataPacks(
    join(site.store.directory, name, 'antipode/volumes', (await newestCopy(target)).repository),
  );
  if (packs.length === 0) throw new Error('the repository has no pack with the ledger');
  for (const file of fault === 'prefill altered' ? [ledgerFile(volume)] : packs)
    (fault === 'pack missing' ? rmSync : changeSilently)(file);
  return untilHealed(fault, target);
}

async function untilHealed(after: DataFault, target: Target): Promise<ReadBack> {
  let readBack: ReadBack = { after, phase: undefined, problems: [] };
  const read = new Map<string, readonly string[]>();
  await target.recorder.until(HEALING_SECONDS, async ({ claims }) => {
    const copy = await newestCopy(target);
    const unread = read.get(copy.snapshot) ?? (await unreadable(copy, target));
    read.set(copy.snapshot, unread);
    const problems = [
      ...unread,
      ...(hasLedger(await prefilledVolume(target)) ? [] : ['the pre-filled volume has wrong content']),
      ...(claims?.phase === 'Protected' ? [] : ['protection has not returned']),
    ];
    readBack = { after, phase: claims?.phase, problems };
    return problems.length === 0;
  });
  return readBack;
}

/** Runs a prune Pod again after a newer point was verified, as if its node had only started it then. */
async function delayPrune(target: Target): Promise<ReadBack> {
  const { site, recorder, standby } = target;
  const { spec, data } = await waitFor(
    { what: 'a prune Pod', seconds: HEALING_SECONDS, every: 200 },
    async () => {
      const pod = await moverObject('pods', 'prune', target);
      const secret = textAt(arrayAt(pod, 'spec', 'volumes')[0], 'secret', 'secretName');
      return secret === undefined
        ? undefined
        : { spec: fieldsAt(pod, 'spec'), data: at(await get(`${BASE}/secrets/${secret}`, target), 'data') };
    },
  );
  const since = Date.now();
  if (!(await recorder.until(HEALING_SECONDS, ({ claims }) => (claims?.pointAt ?? 0) > since)))
    throw new Error('no point was verified after the prune');
  const copy = await newestCopy(target);
  const metadata = { name: `late-${target.name}`, labels: { 'antipode.dev/mover': 'late' } };
  const volumes = [
    { name: 'task', secret: { secretName: metadata.name } },
    ...arrayAt(spec, 'volumes').slice(1),
  ];
  const api = site.api(standby);
  await api.ok('POST', `${BASE}/secrets`, { metadata, data });
  await api.ok('POST', `${BASE}/pods`, { metadata, spec: { ...spec, volumes, hostname: metadata.name } });
  await waitFor(
    { what: 'the late prune to end', seconds: HEALING_SECONDS },
    async () =>
      /Succeeded|Failed/.exec(
        textAt(await get(`${BASE}/pods/${metadata.name}`, target), 'status', 'phase') ?? '',
      )?.[0],
  );
  for (const kind of ['pods', 'secrets']) await api.ok('DELETE', `${BASE}/${kind}/${metadata.name}`);
  // A regular prune may repack data while it is read here.
  const problems = (await unreadable(copy, target)).length === 0 ? [] : await unreadable(copy, target);
  return { after: 'prune delayed', phase: (await recorder.sample()).claims?.phase, problems };
}

const get = async (path: string, { site, standby }: Target): Promise<unknown> =>
  JSON.parse(await site.api(standby).ok('GET', path));

async function moverObject(kind: string, purpose: string, target: Target): Promise<unknown> {
  const selector = `antipode.dev/scenario=dr.${target.name},antipode.dev/volume-purpose=${purpose}`;
  const list = await get(`${BASE}/${kind}?labelSelector=${encodeURIComponent(selector)}`, target);
  return arrayAt(list, 'items').find((item) => at(item, 'metadata', 'deletionTimestamp') === undefined);
}

async function prefilledVolume(target: Target): Promise<string> {
  const name = textAt(await moverObject('persistentvolumeclaims', 'staging', target), 'spec', 'volumeName');
  const path = textAt(
    await get(`/api/v1/persistentvolumes/${name}`, target),
    'spec',
    'csi',
    'volumeAttributes',
    'path',
  );
  if (path === undefined) throw new Error('there is no pre-filled volume');
  return path;
}

interface Copy {
  readonly repository: string;
  readonly snapshot: string;
}

async function newestCopy({ site, name }: Target): Promise<Copy> {
  const { repository = '', snapshot = '' } =
    (await readStatus(site.api(site.lab.objective), name)).volumes?.[0] ?? {};
  return { repository, snapshot };
}

const unreadable = (copy: Copy, { site: { store }, name }: Target): Promise<readonly string[]> =>
  readSnapshot({ ...copy, bucket: join(store.directory, name), keyFile: store.keyFile }).then(
    (files) => (files.includes(LEDGER) ? [] : ['the newest copy lacks the ledger']),
    (error: unknown) => [`restic cannot read the newest copy: ${String(error).trim().split('\n').at(-1)}`],
  );
