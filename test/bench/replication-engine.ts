/**
 * Sets up the native engine on the S3 server that Velero uses. This is a separate module so that the memory benchmark
 * can load it without the rest.
 */

import { type DRScenarioSpec, drScenarioSpec } from '../../src/api/v1alpha1/dr-scenario.ts';
import { seconds } from '../../src/domain/base/time.ts';
import { createMirrors } from '../../src/replication/source/mirrors.ts';
import { systemClock } from '../../src/system/clock.ts';
import type { Cluster } from '../../src/system/kube/cluster.ts';
import { unlimitedMemory } from '../../src/system/memory/size-limits.ts';
import { s3Store } from '../../src/system/store/s3.ts';
import type { Store } from '../../src/system/store/store.ts';
import { quiet } from '../e2e/connect.ts';
import { type AllServices, nativeEngine } from '../support/services.ts';

export const NATIVE_BUCKET = 'bench-native';
/** The pause between two cycles, so that some of them overlap with the mirror's background work. */
export const PAUSE = seconds(1);
/** Enough for the source's controllers to settle. */
const MAX_CAPTURES = 120;
const signal = new AbortController().signal;

/** What a process needs to write to the S3 server. */
export interface S3Place {
  readonly endpoint: string;
  readonly region: string;
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
}

/** The native engine's bucket, on the server that Velero writes to. */
export function nativeStore({ endpoint, region, accessKeyId, secretAccessKey }: S3Place): Store {
  const encoded = (text: string): string => Buffer.from(text).toString('base64');
  const secrets = async () => ({
    accessKeyId: encoded(accessKeyId),
    secretAccessKey: encoded(secretAccessKey),
  });
  const place = { bucket: NATIVE_BUCKET, region, endpoint, forcePathStyle: true, credentialsSecret: 's3' };
  return s3Store(place, { secrets, clock: systemClock, random: Math.random, proxyFor: () => undefined });
}

export function scenarioOf(namespace: string): DRScenarioSpec {
  return drScenarioSpec.parse({
    source: { region: 'eu-west' },
    recovery: { region: 'eu-north' },
    objectives: { rpo: '5m', rto: '10m' },
    resources: { namespaces: [namespace] },
  });
}

/** Creates an engine with mirrors, as in the operator. @param stop ends its watches */
export function mirroredEngine(store: Store, stop: AbortSignal): AllServices {
  const mirrors = createMirrors(
    { clock: systemClock, log: quiet, limit: unlimitedMemory().limits.scenario },
    stop,
  );
  return nativeEngine({ store, clock: systemClock, log: quiet, mirrors });
}

/** Captures until the source is unchanged. @throws Error if the source keeps changing */
export async function untilUnchanged(engine: AllServices, source: Cluster, namespace: string): Promise<void> {
  for (let attempt = 0; attempt < MAX_CAPTURES; attempt += 1) {
    if ((await captureOnce(engine, source, namespace)) === 'unchanged') return;
    await systemClock.sleep(PAUSE, signal);
  }
  throw new Error(`${namespace} still changes after ${MAX_CAPTURES} captures`);
}

/** Also verifies a new point, because a later capture reports "unchanged" only against a verified point. */
export async function captureOnce(engine: AllServices, source: Cluster, namespace: string): Promise<string> {
  const [regions, spec] = [{ source, recovery: undefined }, scenarioOf(namespace)];
  const result = await engine.capture(identityOf(namespace), spec, regions, signal);
  if (result.kind === 'captured') await engine.verify(result.point, spec, regions, signal);
  return result.kind;
}

export const identityOf = (namespace: string) => ({
  namespace: 'dr',
  name: `idle-${namespace}`,
  uid: namespace,
});
