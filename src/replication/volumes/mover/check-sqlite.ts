/** Has mover Pods check the SQLite files of a DR test, beside the application's Pod, whose image needs no client. */

import { arrayAt, at, textAt } from '../../../api/fields.ts';
import { objectKey, parseRefKey } from '../../../api/object.ts';
import { distinctName } from '../../../api/ownership.ts';
import { explainFailure, seLinuxBeside } from '../../../domain/data/mover/pod.ts';
import { snapshotTimeoutOf } from '../../../domain/data/volumes/snapshots.ts';
import { MOVER_NAMESPACE } from '../../../domain/objects/own-names.ts';
import { getOne, listOf } from '../../../system/kube/requests.ts';
import { PODS, PVCS } from '../../../system/kube/resource-types.ts';
import type { SqliteCheck, SqliteCheckState } from '../../volume-requests.ts';
import type { PointOwner } from '../kinds.ts';
import { volumeOfClaim } from '../persistent-volumes.ts';
import { followPod, whyNotStarted } from '../task-pods.ts';
import { type MoverAccess, type MoverDeps, moverAccess } from './access.ts';
import { moverId, moverMarks, moverSelector, uniqueName } from './marks.ts';
import { startPod } from './pods.ts';
import { removeMoverObjects } from './remove.ts';
import { createAlias } from './source-volumes.ts';

type Request = SqliteCheck & { readonly mover: MoverDeps; readonly creator: PointOwner };

/** Does the next step. The Pods hold the state, and are removed with the result. @throws KubeError, StoreError */
export async function checkSqlite(request: Request, signal: AbortSignal): Promise<SqliteCheckState> {
  const { mover, creator, region, files } = request;
  const access = await moverAccess(mover, region, request.volumes, signal);
  if (typeof access === 'string' || files.length === 0) return { kind: 'unavailable' };
  const claims = [...new Set(files.map(({ claim }) => claim))];
  const states = await Promise.all(claims.map((claim) => advance(claim, request, access, signal)));
  const ended = states.find(({ kind }) => kind === 'failed' || kind === 'unavailable');
  const pending = states.find(({ kind }) => kind !== 'passed');
  if (ended === undefined && pending !== undefined) return pending;
  for (const claim of claims)
    await removeMoverObjects(region, moverSelector(creator, 'read-back', runKey(claim, request)), signal);
  return ended ?? { kind: 'passed' };
}

const pathsOn = (claim: string, { files }: Request): string[] =>
  files.filter((file) => file.claim === claim).map(({ path }) => path);

/** It has the form of a repository's name. Two containers can have different files on one PVC. */
const runKey = (claim: string, request: Request): string =>
  `sqlite/${distinctName('sqlite', [claim, ...pathsOn(claim, request)], 40)}`;

async function advance(
  key: string,
  request: Request,
  access: MoverAccess,
  signal: AbortSignal,
): Promise<SqliteCheckState> {
  const { creator, region } = request;
  const labelSelector = moverSelector(creator, 'read-back', runKey(key, request));
  const pods = await listOf(region, PODS, { namespace: MOVER_NAMESPACE, labelSelector }, signal);
  const pod = pods.find(({ metadata }) => metadata.deletionTimestamp === undefined);
  const following = { region, clock: request.mover.clock, startTimeout: snapshotTimeoutOf(request.volumes) };
  const run = pod && (await followPod(pod, following, signal));
  if (run === undefined || run.kind === 'PodWithoutTask') {
    await removeMoverObjects(region, labelSelector, signal);
    return start(key, request, access, signal);
  }
  if (run.kind === 'PodRunning')
    return { kind: 'running', message: `${objectKey(run.pod)} is checking the integrity` };
  if (run.kind !== 'PodEnded')
    return { kind: 'starting', message: await whyNotStarted(run.pod, region, signal) };
  const { result } = run;
  if (result.kind === 'Checked') return { kind: 'passed' };
  if (result.kind !== 'Failed' || result.reason === 'InvalidTask') return { kind: 'unavailable' };
  const message = explainFailure(result, region.name);
  if (result.reason !== 'Interrupted') return { kind: 'failed', message };
  await removeMoverObjects(region, labelSelector, signal);
  return { kind: 'starting', message };
}

async function start(
  key: string,
  request: Request,
  access: MoverAccess,
  signal: AbortSignal,
): Promise<SqliteCheckState> {
  const { mover, creator, region, point, volumes } = request;
  const { namespace = '', name: pvc = '' } = parseRefKey(key) ?? {};
  const claim = await getOne(region, PVCS, { namespace, name: pvc }, signal);
  const volume = claim && (await volumeOfClaim(claim, region, signal));
  if (volume === undefined || arrayAt(claim, 'spec', 'accessModes').includes('ReadWriteOncePod'))
    return { kind: 'unavailable' };
  const repository = runKey(key, request);
  const name = uniqueName(mover, moverId(creator, repository));
  const marks = moverMarks(creator, 'read-back', point, repository);
  await createAlias(volume, { region, name, marks }, mover.clock, signal);
  const spec = at(request.pod, 'spec');
  const job = {
    pod: {
      name,
      marks,
      volume: { claim: name, readOnly: true, isSourceReadOnly: true },
      scheduling: { nodeName: textAt(spec, 'nodeName'), tolerations: arrayAt(spec, 'tolerations') },
      ...seLinuxBeside(spec, pvc),
    },
    repository,
    operation: { kind: 'CheckSqlite' as const, paths: pathsOn(key, request) },
    timeout: snapshotTimeoutOf(volumes),
    bytesPerSecond: undefined,
  };
  // The Pod parses a tenant's files and needs no bucket, so it gets no credentials.
  await startPod(access, { ...job, connection: { url: '', password: '' } }, signal);
  return { kind: 'starting', message: 'starting a mover Pod to check the integrity' };
}
