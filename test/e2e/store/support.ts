/** Shared helpers for the store tests: buckets on the lab's S3 server, synthetic points, and fault injection. */

import type { S3Login } from '../../../hack/harness/s3.ts';
import type { KubeObject } from '../../../src/api/object.ts';
import { objectKey } from '../../../src/api/object.ts';
import type { S3StoreSpec } from '../../../src/api/v1alpha1/dr-scenario-store.ts';
import { type Clock, instant, toRfc3339 } from '../../../src/domain/base/time.ts';
import type { PublishedPoint } from '../../../src/replication/engine.ts';
import { objectDigest, sha256 } from '../../../src/replication/objects/digest.ts';
import { writeArchive } from '../../../src/replication/points/archive.ts';
import { archiveKey, pointName } from '../../../src/replication/points/layout.ts';
import { writeManifest } from '../../../src/replication/points/manifest-file.ts';
import { freeName, publish } from '../../../src/replication/points/publish.ts';
import type { ScenarioIdentity } from '../../../src/replication/scenario.ts';
import { systemClock } from '../../../src/system/clock.ts';
import type { Log } from '../../../src/system/runtime/log.ts';
import { type S3Deps, s3Store } from '../../../src/system/store/s3.ts';
import type { Store } from '../../../src/system/store/store.ts';
import { withTestKey } from '../../support/store/keyring.ts';

export const silent: Log = { debug: () => {}, info: () => {}, warn: () => {}, error: () => {} };

/** A clock whose wall time the test controls. */
export function wallClock(start: number): Clock & { at: number } {
  const wall = { ...systemClock, at: start, now: () => instant(wall.at) };
  return wall;
}

export const base64 = (text: string): string => Buffer.from(text).toString('base64');

/** The Secrets that the operator would read. A test can change them at any time. */
export type Secrets = Record<string, Record<string, string> | undefined>;

export const credentialsOf = ({ accessKeyId, secretAccessKey }: S3Login): Record<string, string> => ({
  accessKeyId: base64(accessKeyId),
  secretAccessKey: base64(secretAccessKey),
});

export function depsWith(secrets: Secrets): S3Deps {
  return {
    clock: systemClock,
    random: Math.random,
    secrets: async (name) => secrets[name],
    proxyFor: () => undefined,
  };
}

export function specOf(server: S3Login, bucket: string, more: Partial<S3StoreSpec> = {}): S3StoreSpec {
  const { endpoint, region } = server;
  return { bucket, region, endpoint, forcePathStyle: true, credentialsSecret: 'bucket', ...more };
}

export function bucketStore(server: S3Login, bucket: string, more: Partial<S3StoreSpec> = {}): Store {
  return withTestKey(s3Store(specOf(server, bucket, more), depsWith({ bucket: credentialsOf(server) })));
}

export const shop: ScenarioIdentity = { namespace: 'dr', name: 'shop', uid: 'uid-1' };

export const secretObject = (value: string): KubeObject => ({
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: { name: 'db', namespace: 'shop', uid: 'x', resourceVersion: '7' },
  data: { value: base64(value) },
});

export interface Making {
  readonly scenario?: ScenarioIdentity;
  readonly objective?: string;
  readonly name?: string;
  /** An earlier point whose archive is copied if it is identical. */
  readonly like?: PublishedPoint;
  readonly manifest?: Pick<
    PublishedPoint['manifest'],
    'scenarioRecord' | 'sequence' | 'volumes' | 'uncopiedData'
  >;
  /** Replaces the Secret. */
  readonly object?: KubeObject;
  readonly more?: readonly KubeObject[];
}

/** Publishes a point with one Secret, as a capture at time `at` would. */
export async function makePoint(
  store: Store,
  at: number,
  value: string,
  signal: AbortSignal,
  { scenario = shop, objective, name, like, manifest, object = secretObject(value), more = [] }: Making = {},
): Promise<PublishedPoint> {
  const capturedAt = toRfc3339(instant(at));
  const all = [object, ...more];
  const draft = {
    formatVersion: 1 as const,
    name: name ?? (await freeName(store, pointName(scenario, capturedAt), new Set(), signal)),
    scenario,
    ...(objective === undefined ? {} : { objective }),
    sourceRegion: 'eu-west',
    capturedAt,
    finishedAt: capturedAt,
    resourceVersions: {},
    objects: all.map((one) => ({
      key: objectKey(one),
      apiVersion: 'v1',
      digest: objectDigest(one),
      resourceVersion: '7',
      bytes: 1,
    })),
    leftOut: [],
    units: [],
    edges: [],
    longestPath: [],
    volumesWithoutData: [],
    ...manifest,
  };
  const objects = all.map((one) => ({
    object: one,
    type: { resource: `${one.kind.toLowerCase()}s`, version: 'v1' },
  }));
  const key = (await store.keyring?.(signal))?.keys[0];
  if (key !== undefined) return publish({ draft, objects, like: like?.manifest, key }, store, silent, signal);
  // As releases up to 0.5.0 wrote it without a key.
  const archive = await writeArchive(objects);
  await store.put(archiveKey(draft.name), archive, signal);
  const digest = { sha256: sha256(archive), bytes: archive.byteLength };
  return writeManifest(store, { ...draft, archive: digest }, undefined, signal);
}

export class KilledError extends Error {
  override readonly name = 'KilledError';
}

/**
 * Wraps a store to simulate a process that is killed at its n-th call, whether a read or a write. `moment` decides
 * whether that call takes effect. Its result is never returned, and all later calls fail.
 */
export function killedAt(
  store: Store,
  n: number,
  moment: 'before' | 'after',
): Store & { readonly calls: () => number } {
  let calls = 0;
  const call = async <T>(work: () => Promise<T>): Promise<T> => {
    calls += 1;
    if (calls > n || (calls === n && moment === 'before')) throw new KilledError();
    const answer = await work();
    if (calls === n) throw new KilledError();
    return answer;
  };
  return {
    location: store.location,
    ...(store.keyring && { keyring: store.keyring }),
    calls: () => calls,
    put: (key, body, signal, pace) => call(() => store.put(key, body, signal, pace)),
    putStream: (key, chunks, signal, pace) => call(() => store.putStream(key, chunks, signal, pace)),
    getRange: (key, range, signal) => call(() => store.getRange(key, range, signal)),
    create: (key, body, signal) => call(() => store.create(key, body, signal)),
    copy: (from, to, signal) => call(() => store.copy(from, to, signal)),
    get: (key, signal) => call(() => store.get(key, signal)),
    list: (prefix, signal) => call(() => store.list(prefix, signal)),
    remove: (key, signal) => call(() => store.remove(key, signal)),
  };
}
