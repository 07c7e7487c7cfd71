/**
 * Runs a real S3 server (versitygw) for recovery points and Velero backups. It stores objects as files, so a test can
 * inspect and corrupt them without an S3 client.
 */
import { randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { Agent } from 'node:https';
import { join } from 'node:path';
import { CreateBucketCommand, S3Client } from '@aws-sdk/client-s3';
import { z } from 'zod';
import { createAuthority, issueServer } from '../lab/pki/certificate.ts';
import { sendOk } from '../lab/processes/http.ts';
import { holdPort, LOOPBACK } from '../lab/processes/ports.ts';
import type { Lab } from '../lab/types.ts';
import { addOnPrograms, recall, remember, untilServing } from './add-on.ts';

/** Generous, because a concurrent build slows everything down. */
const READY_SECONDS = 120;
const REGION = 'us-east-1';
/** Cannot collide with a bucket, whose name needs at least three characters. */
const HEALTH = '/up';
const DAY_MS = 86_400_000;

export interface S3Options {
  /** Uses a separate server that serves HTTPS, with a certificate from its own CA. @default false */
  readonly tls?: boolean | undefined;
  /** Uses a separate server whose buckets have versioning and Object Lock. @default false */
  readonly objectLock?: boolean | undefined;
  /** Uses a separate server with this name. */
  readonly name?: string | undefined;
  /** Receives a line for each program that is built. By default it is discarded. */
  readonly progress?: ((line: string) => void) | undefined;
}

export interface S3Login {
  /** `http://127.0.0.1:port`, or `https:` with TLS. Buckets are addressed by path. */
  readonly endpoint: string;
  readonly region: string;
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
}

export interface LabS3 extends S3Login {
  /** The CA certificate (PEM) that clients must trust. Undefined without TLS. */
  readonly authority?: string | undefined;
  /** Each bucket is a subdirectory, and each object a file in it. Any other entries belong to the server. */
  readonly directory: string;
  /** Idempotent. */
  makeBucket(name: string): Promise<void>;
  /** Lets requests finish; afterwards connections are refused. */
  stop(): Promise<void>;
  /** Kills the server without letting requests finish. */
  kill(): Promise<void>;
  /** Restarts the server on the same port with the same objects, and resolves when it responds. */
  start(): Promise<void>;
}

const factsSchema = z.object({
  endpoint: z.string(),
  accessKeyId: z.string(),
  secretAccessKey: z.string(),
  authority: z.string().optional(),
});
type S3Facts = z.infer<typeof factsSchema>;

/**
 * Ensures that the lab's S3 server is running, reusing one that any process started earlier. The first call must not
 * run concurrently with another.
 * @throws LabError, or Error with the server's log
 */
export async function ensureS3(lab: Lab, options: S3Options = {}): Promise<LabS3> {
  const name = `${options.name ?? 's3'}${options.tls === true ? '-tls' : ''}${options.objectLock === true ? '-lock' : ''}`;
  const home = join(lab.directory, name);
  const factsFile = join(home, 'facts.json');
  const known = recall(factsFile, factsSchema);
  const facts = known ?? (await firstStart(lab, name, home, options));
  const start = async () => {
    const { logFile } = await lab.program(name).start();
    await untilServing({ name, logFile, seconds: READY_SECONDS }, () => checkHealth(facts));
  };
  await start();
  if (known === undefined) remember(factsFile, facts);
  const directory = join(home, 'objects');
  return {
    ...facts,
    region: REGION,
    directory,
    makeBucket: async (bucket) => {
      if (options.objectLock !== true) mkdirSync(join(directory, bucket), { recursive: true });
      else if (!existsSync(join(directory, bucket)))
        await clientOf({ ...facts, region: REGION }).send(
          new CreateBucketCommand({ Bucket: bucket, ObjectLockEnabledForBucket: true }),
        );
    },
    stop: () => lab.program(name).stop(),
    kill: () => lab.program(name).kill(),
    start,
  };
}

/** A client of the server without TLS. */
export const clientOf = ({ endpoint, region, accessKeyId, secretAccessKey }: S3Login): S3Client =>
  new S3Client({
    endpoint,
    region,
    forcePathStyle: true,
    credentials: { accessKeyId, secretAccessKey },
  });

async function firstStart(lab: Lab, name: string, home: string, options: S3Options): Promise<S3Facts> {
  const program = await addOnPrograms(['versitygw'], options.progress);
  for (const folder of ['objects', 'metadata', 'versions'])
    mkdirSync(join(home, folder), { recursive: true });
  const held = await holdPort();
  const address = `${LOOPBACK}:${held.port}`;
  const facts: S3Facts = {
    endpoint: `${options.tls === true ? 'https' : 'http'}://${address}`,
    accessKeyId: 'antipode-lab',
    secretAccessKey: randomBytes(20).toString('hex'),
    ...(options.tls === true ? { authority: writeCertificate(home) } : {}),
  };
  const tls = options.tls === true ? ['--cert', join(home, 'tls.crt'), '--key', join(home, 'tls.key')] : [];
  const flags = [
    '--port',
    address,
    '--region',
    REGION,
    '--health',
    HEALTH,
    '--quiet',
    '--keep-alive',
    ...tls,
  ];
  // With a sidecar, an object that is written after a delete marker stays deleted. Versions need extended attributes.
  const metadata =
    options.objectLock === true
      ? ['--versioning-dir', join(home, 'versions')]
      : ['--sidecar', join(home, 'metadata')];
  const backend = ['posix', ...metadata, join(home, 'objects')];
  await held.release();
  await lab.run(name, [program('versitygw'), ...flags, ...backend], {
    HOME: home,
    ROOT_ACCESS_KEY_ID: facts.accessKeyId,
    ROOT_SECRET_ACCESS_KEY: facts.secretAccessKey,
  });
  return facts;
}

/** @returns the CA certificate */
function writeCertificate(home: string): string {
  const now = Date.now();
  const validity = { notBefore: now - DAY_MS, notAfter: now + 365 * DAY_MS };
  const authority = createAuthority('antipode-lab-s3', validity);
  const hosts = { names: ['localhost'], addresses: [LOOPBACK] };
  const pair = issueServer(authority, { commonName: 's3' }, hosts, validity);
  writeFileSync(join(home, 'tls.crt'), pair.certificate, { mode: 0o600 });
  writeFileSync(join(home, 'tls.key'), pair.key, { mode: 0o600 });
  return authority.certificate;
}

async function checkHealth({ endpoint, authority }: S3Facts): Promise<true> {
  const agent = authority === undefined ? {} : { agent: new Agent({ ca: authority }) };
  await sendOk({ url: `${endpoint}${HEALTH}`, deadline: 2_000, ...agent });
  return true;
}
