/** Sets up the mover's prerequisites other than the chart value: a bucket, its credentials and a recovery key. */

import { execFile } from 'node:child_process';
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { S3StoreSpec } from '../../src/api/v1alpha1/dr-scenario-store.ts';
import { keyFileText } from '../../src/domain/objects/point-format/recovery-key.ts';
import type { Clusters, Lab } from '../lab/types.ts';
import { applyTo } from './csi-claims.ts';
import { OPERATOR_NAMESPACE } from './install.ts';
import { ensureS3, type LabS3, type S3Login } from './s3.ts';
import { TEST_KEY } from './test-key.ts';

const CLI = join(import.meta.dirname, '..', '..', 'dist', 'cli', 'main.js');
const CREDENTIALS = 'mover-bucket';

export interface LabBucket {
  readonly s3: LabS3;
  /** For `spec.replication.store`. */
  readonly store: { readonly s3: S3StoreSpec };
  readonly keyFile: string;
}

/** Runs the bundled CLI against the objective cluster. @returns its standard output */
export async function runCli(lab: Pick<Clusters, 'objective'>, ...args: string[]): Promise<string> {
  const words = [CLI, ...args, '--kubeconfig', lab.objective.kubeconfig];
  return (await promisify(execFile)(process.execPath, words)).stdout;
}

/** Idempotent: a lab has one recovery key. */
export async function ensureBucket(lab: Lab, bucket: string): Promise<LabBucket> {
  const s3 = await ensureS3(lab);
  await s3.makeBucket(bucket);
  return { s3, ...(await connectBucket(lab, s3, bucket)) };
}

/** Gives the operator the credentials of an existing bucket, and the lab's recovery key. */
export async function connectBucket(
  lab: Lab,
  login: S3Login,
  bucket: string,
): Promise<Omit<LabBucket, 's3'>> {
  const { endpoint, region, accessKeyId, secretAccessKey } = login;
  await applyTo(lab.objective, [
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name: OPERATOR_NAMESPACE } },
    {
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { namespace: OPERATOR_NAMESPACE, name: CREDENTIALS },
      stringData: { accessKeyId, secretAccessKey },
    },
  ]);
  const keyFile = join(lab.directory, 'recovery.key');
  if (!existsSync(keyFile)) writeFileSync(keyFile, keyFileText([TEST_KEY]), { mode: 0o600 });
  await runCli(lab, 'key', 'install', '--replace', keyFile);
  return {
    keyFile,
    store: { s3: { bucket, region, endpoint, forcePathStyle: true, credentialsSecret: CREDENTIALS } },
  };
}
