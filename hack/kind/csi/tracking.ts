/** The lab driver's SnapshotMetadataService. It checks its caller and finds the snapshot as the upstream sidecar does. */
import { readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { at, textAt } from '../../../src/api/fields.ts';
import { untrackedImageOf } from '../../lab/csi-driver/disk-image.ts';
import { CsiError } from '../../lab/csi-driver/errors.ts';
import { changedExtents } from '../../lab/csi-driver/extents.ts';
import { readFaults } from '../../lab/csi-driver/faults.ts';
import { type MetadataRequest, serveMetadata } from '../../lab/csi-driver/metadata-server.ts';
import { DISK_FILE, openBackend } from '../../lab/csi-driver/state.ts';

/** Must match blocks.sh. */
const AUDIENCE = 'csi-lab-tracking';
const SNAPSHOTS = 'snapshot.storage.k8s.io';

async function ask(path: string, spec?: object): Promise<unknown> {
  const token = readFileSync('/var/run/secrets/kubernetes.io/serviceaccount/token', 'utf8');
  const response = await fetch(
    `https://${process.env['KUBERNETES_SERVICE_HOST']}:${process.env['KUBERNETES_SERVICE_PORT']}/apis/${path}`,
    {
      headers: { authorization: `Bearer ${token}`, 'content-type': 'application/json' },
      ...(spec && { method: 'POST', body: JSON.stringify({ spec }) }),
    },
  );
  if (!response.ok) throw new CsiError('UNAVAILABLE', await response.text());
  return at(await response.json(), 'status');
}

async function handleOf({ token, namespace, snapshot }: MetadataRequest): Promise<string> {
  const caller = await ask('authentication.k8s.io/v1/tokenreviews', { token, audiences: [AUDIENCE] });
  if (at(caller, 'authenticated') !== true)
    throw new CsiError('UNAUTHENTICATED', 'the token is not for this service');
  const review = await ask('authorization.k8s.io/v1/subjectaccessreviews', {
    user: at(caller, 'user', 'username'),
    groups: at(caller, 'user', 'groups'),
    resourceAttributes: { verb: 'get', namespace, group: SNAPSHOTS, resource: 'volumesnapshots' },
  });
  if (at(review, 'allowed') !== true)
    throw new CsiError('PERMISSION_DENIED', 'the caller may not get snapshots');
  const found = await ask(`${SNAPSHOTS}/v1/namespaces/${namespace}/volumesnapshots/${snapshot}`);
  if (at(found, 'readyToUse') !== true) throw new CsiError('UNAVAILABLE', `${snapshot} is not ready`);
  return (
    textAt(
      await ask(`${SNAPSHOTS}/v1/volumesnapshotcontents/${textAt(found, 'boundVolumeSnapshotContentName')}`),
      'snapshotHandle',
    ) ?? ''
  );
}

const backend = openBackend('/storage');
const { snapshots } = backend;

function diskOf(handle: string): string {
  if (snapshots.get(handle) === undefined) throw new CsiError('NOT_FOUND', `there is no snapshot ${handle}`);
  return join(snapshots.data(handle), DISK_FILE);
}

const tls = { key: readFileSync('/storage/tls.key'), certificate: readFileSync('/storage/tls.crt') };
const server = await serveMetadata('0.0.0.0:50051', tls, async (request) => {
  const [handle, { base }] = [await handleOf(request), request];
  const before = base === undefined ? untrackedImageOf(backend, handle) : diskOf(base);
  const ranges = await changedExtents(diskOf(handle), before);
  if (base !== undefined && snapshots.get(base)?.volumeId !== snapshots.get(handle)?.volumeId)
    throw new CsiError('INVALID_ARGUMENT', 'the snapshots are of different volumes');
  const { omitFrom = Number.POSITIVE_INFINITY } = readFaults('/storage/faults.json');
  return {
    capacity: statSync(diskOf(handle)).size,
    ranges: ranges.filter(({ offset }) => offset < omitFrom),
  };
});
process.once('SIGTERM', () => server.stop());
