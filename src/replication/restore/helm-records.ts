/**
 * Restores the records of a Helm release in a move. Helm takes the highest revision for the running release, and Flux
 * upgrades a release whose newest record it has not written, so records cannot be restored one by one like Secrets.
 */

import { isDeepStrictEqual } from 'node:util';
import { gunzipSync, gzipSync } from 'node:zlib';
import { type Fields, fieldsAt, isFields, parseJson, textAt } from '../../api/fields.ts';
import { parseYaml } from '../../api/kubernetes-yaml.ts';
import { type KubeObject, objectKey } from '../../api/object.ts';
import { isOurs } from '../../api/ownership.ts';
import { isStandby } from '../../domain/data/standby/annotation.ts';
import { isSparedIn } from '../../domain/executions/fencing/spared-objects.ts';
import { mayAdopt } from '../../domain/graph/gitops/adoption.ts';
import {
  historyOf,
  isLaterRevision,
  isUnfinishedRecord,
  isWrittenByFlux,
  newestRecord,
  scalesDown,
  staleRecords,
} from '../../domain/graph/gitops/helm-releases.ts';
import { removeExactly, unlessForbidden } from '../../system/kube/requests.ts';
import { type ApplyOutcome, withNote } from '../apply-outcome.ts';
import type { OpenPoint } from '../engine.ts';
import type { DesiredObject, RestoreContext } from './sessions.ts';

interface History {
  /** The release's records in the target. */
  readonly live: readonly KubeObject[];
  /** Those in the recovery point. */
  readonly incoming: readonly KubeObject[];
  /** Set if the target's records stay as they are. */
  readonly kept: { readonly note?: string } | undefined;
}

/** Records are large, so those of one release share a list. */
const histories = new WeakMap<RestoreContext, Map<string | undefined, Promise<History>>>();

/** @param write restores the record like any other object. @throws KubeError */
export async function restoreHelmRecord(
  replay: RestoreContext,
  desired: DesiredObject,
  write: () => Promise<ApplyOutcome>,
  signal: AbortSignal,
): Promise<ApplyOutcome> {
  const { key, captured } = desired;
  const known = histories.getOrInsert(replay, new Map());
  const reading = known.getOrInsertComputed(historyOf(key), () => readHistory(replay, desired, signal));
  const { live, incoming, kept } = await reading;
  const isNewest = newestRecord(incoming)?.metadata.name === captured.metadata.name;
  if (kept !== undefined) return { kind: 'applied', object: captured, ...(isNewest && kept) };
  const outcome = await write();
  if (outcome.kind !== 'applied' || !isNewest) return outcome;
  const remaining: string[] = [];
  for (const record of staleRecords(live, incoming))
    if (!(await removeRecord(replay, desired, record, signal))) remaining.push(record.metadata.name);
  if (remaining.length === 0) return outcome;
  const note = `is the running release, but Helm will use another record that Antipode may not delete. In ${replay.target.cluster.name}, run: kubectl -n ${captured.metadata.namespace} delete ${desired.type.resource} ${remaining.join(' ')}`;
  return withNote(outcome, note);
}

async function readHistory(
  { target: { cluster }, point, scenario }: RestoreContext,
  { key, captured, type }: DesiredObject,
  signal: AbortSignal,
): Promise<History> {
  const { namespace = '', labels } = captured.metadata;
  const isSibling = (other: string): boolean => historyOf(other) === historyOf(key);
  const labelSelector = `owner=helm,name=${labels?.['name']}`;
  const { items } = await cluster.list(type, { namespace, labelSelector }, signal);
  const live = items.filter((record) => isSibling(objectKey(record)));
  const incoming = point.manifest.objects.flatMap((entry) =>
    isSibling(entry.key) ? (point.object(entry.key) ?? []) : [],
  );
  // A spared release that the region already has is left unchanged, so its history is too.
  if (isSparedIn(point.manifest, captured) && live.some((record) => !isOurs(record, scenario)))
    return { live, incoming, kept: {} };
  return { live, incoming, kept: keptFor(newestRecord(live), newestRecord(incoming) ?? captured, point) };
}

/**
 * Replacing Flux's records makes it upgrade to what Git specifies for this region. That is wanted if the restored
 * release is a different one, unless it could stop the application.
 */
function keptFor(live: KubeObject | undefined, incoming: KubeObject, point: OpenPoint): History['kept'] {
  if (live === undefined || !isWrittenByFlux(live)) return undefined;
  const rendered = renderedBy(live);
  if (rendered !== undefined && isDeepStrictEqual(rendered, renderedBy(incoming))) return {};
  const { namespace } = live.metadata;
  if (rendered?.every((object) => !scalesDown(object, namespace, (key) => point.object(key))))
    return undefined;
  return {
    note: 'was not restored, because Flux would then upgrade the release, which could scale it down. Set the replicas in the values for this region before the next release',
  };
}

const MAX_RELEASE_BYTES = 32 * 1024 * 1024;

/** A record holds gzipped JSON in base64, which a Secret encodes again. @returns undefined if it is damaged */
function readRelease<T>(record: KubeObject, read: (release: Fields) => T): T | undefined {
  const stored = textAt(record, 'data', 'release') ?? '';
  try {
    const packed = Buffer.from(record.kind === 'Secret' ? atob(stored) : stored, 'base64');
    const release = parseJson(gunzipSync(packed, { maxOutputLength: MAX_RELEASE_BYTES }).toString());
    return isFields(release) ? read(release) : undefined;
  } catch {
    // The decoders' messages would quote the release, which can contain Secrets.
    return undefined;
  }
}

const renderedBy = (record: KubeObject): readonly unknown[] | undefined =>
  readRelease(record, (release) => parseYaml(textAt(release, 'manifest') ?? ''));

export interface PointKeys {
  readonly manifest: { readonly objects: readonly { readonly key: string }[] };
}

/**
 * Helm refuses to upgrade a release while its newest record shows an operation in progress, and the process that would
 * have finished it is not restored. The record is marked as failed, as Helm does when it is interrupted.
 * @returns undefined for any other object
 */
export function unlockedRelease(
  record: KubeObject,
  { manifest }: PointKeys,
): { readonly record: KubeObject; readonly message: string; readonly remedy: string } | undefined {
  if (!isUnfinishedRecord(record) || isStandby(record)) return undefined;
  if (manifest.objects.some(({ key }) => isLaterRevision(key, record))) return undefined;
  const { namespace, name, labels } = record.metadata;
  const state = `is a Helm record that was captured as ${labels?.['status']}`;
  const packed = readRelease(record, (release) => {
    const description = `Interrupted: restored by Antipode while ${labels?.['status']}`;
    const info = { ...fieldsAt(release, 'info'), status: 'failed', description };
    return gzipSync(JSON.stringify({ ...release, info })).toString('base64');
  });
  if (packed === undefined)
    return {
      record,
      message: `${state} and cannot be read, so it may block the next upgrade`,
      remedy: `after a recovery, run: kubectl -n ${namespace} delete ${record.kind.toLowerCase()} ${name}`,
    };
  return {
    record: {
      ...record,
      metadata: { ...record.metadata, labels: { ...labels, status: 'failed' } },
      data: { ...fieldsAt(record, 'data'), release: record.kind === 'Secret' ? btoa(packed) : packed },
    },
    message: `${state}, and is restored as failed so that the release accepts its next upgrade`,
    remedy: `its objects may be from two revisions, so deploy the release ${labels?.['name']} again after a recovery`,
  };
}

/** @returns false if the record is not the application's own, or if RBAC forbids it. @throws KubeError */
async function removeRecord(
  { target: { cluster }, scenario }: RestoreContext,
  { captured, type }: DesiredObject,
  record: KubeObject,
  signal: AbortSignal,
): Promise<boolean> {
  const { adoption } = scenario;
  if (!isOurs(record, scenario) && !(adoption && mayAdopt(captured, record, adoption))) return false;
  return (await unlessForbidden(removeExactly(cluster, type, record, signal), 'forbidden')) !== 'forbidden';
}
