/**
 * Runs the S3 servers that people host themselves, on loopback and without telemetry. MinIO, SeaweedFS and Garage are
 * pinned conda-forge packages, and Ceph's gateway comes from Debian.
 */
import { execFile } from 'node:child_process';
import { randomBytes, randomUUID } from 'node:crypto';
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { CreateBucketCommand, PutObjectCommand } from '@aws-sdk/client-s3';
import { fetchPrebuilt } from '../lab/build/prebuilt.ts';
import { LOOPBACK } from '../lab/processes/ports.ts';
import type { Lab } from '../lab/types.ts';
import { untilServing } from './add-on.ts';
import { freePort } from './ports.ts';
import { clientOf, type S3Login } from './s3.ts';

const READY_SECONDS = 300;
const exec = promisify(execFile);

export interface S3Server extends S3Login {
  /** It is empty, and has Object Lock if the server supports it. */
  readonly bucket: string;
  /** Also deletes the server's data. */
  stop(): Promise<void>;
}

interface Site extends S3Login {
  readonly home: string;
  readonly port: number;
  /** Starts a program that runs in `home` until the server is stopped. */
  readonly serve: (command: readonly string[], environment?: Record<string, string>) => Promise<void>;
  /** Repeats `check` until it succeeds. Its error has the log of the last program that was started. */
  readonly until: (check: () => Promise<unknown>) => Promise<unknown>;
}

export const S3_SERVER_NAMES = ['MinIO', 'SeaweedFS', 'Garage', 'Ceph'] as const;

export const S3_SERVERS = {
  MinIO: { start: startMinio, region: 'us-east-1', hasVersions: true },
  SeaweedFS: { start: startSeaweedFs, region: 'us-east-1', hasVersions: true },
  Garage: { start: startGarage, region: 'garage', hasVersions: false },
  Ceph: { start: startCeph, region: 'us-east-1', hasVersions: true },
} as const;

export async function startS3Server(
  lab: Pick<Lab, 'directory' | 'run' | 'program'>,
  server: (typeof S3_SERVER_NAMES)[number],
  bucket: string,
): Promise<S3Server> {
  const { start, region, hasVersions } = S3_SERVERS[server];
  const [home, port] = [mkdtempSync(join(lab.directory, 's3-')), await freePort()];
  const login = {
    endpoint: `http://${LOOPBACK}:${port}`,
    region,
    // Garage accepts only keys of this form.
    accessKeyId: `GK${randomBytes(12).toString('hex')}`,
    secretAccessKey: randomBytes(32).toString('hex'),
  };
  const programs: string[] = [];
  let logFile = '';
  const serve: Site['serve'] = async (command, environment) => {
    const name = `${server.toLowerCase()}-${port}-${programs.length}`;
    ({ logFile } = await lab.run(name, ['/usr/bin/env', '-C', home, ...command], {
      HOME: home,
      ...environment,
    }));
    programs.push(name);
  };
  const until: Site['until'] = (check) =>
    untilServing({ name: server, logFile, seconds: READY_SECONDS }, check);
  const stop = async () => {
    for (const name of programs.toReversed()) await lab.program(name).kill();
    rmSync(home, { recursive: true, force: true });
  };
  const client = clientOf(login);
  try {
    await start({ ...login, home, port, serve, until });
    // A server accepts buckets before it can store objects.
    await until(() => client.send(new CreateBucketCommand({ Bucket: 'ready' })));
    await until(() => client.send(new PutObjectCommand({ Bucket: 'ready', Key: 'ready', Body: 'x' })));
    await client.send(
      new CreateBucketCommand({ Bucket: bucket, ...(hasVersions && { ObjectLockEnabledForBucket: true }) }),
    );
    return { ...login, bucket, stop };
  } catch (error) {
    await stop();
    throw error;
  } finally {
    client.destroy();
  }
}

async function download(executable: string, program: string): Promise<string> {
  const paths = await fetchPrebuilt({ executable, names: [program] }, process.env);
  if (typeof paths === 'string') throw new Error(paths);
  return paths.get(program) ?? program;
}

async function startMinio({ home, port, accessKeyId, secretAccessKey, serve }: Site): Promise<void> {
  await serve(
    [await download('minio', 'minio'), 'server', '--address', `${LOOPBACK}:${port}`, join(home, 'data')],
    {
      MINIO_ROOT_USER: accessKeyId,
      MINIO_ROOT_PASSWORD: secretAccessKey,
      MINIO_UPDATE: 'off',
      MINIO_BROWSER: 'off',
      MINIO_CALLHOME_ENABLE: 'off',
    },
  );
}

async function startSeaweedFs({ home, port, accessKeyId, secretAccessKey, serve }: Site): Promise<void> {
  const credentials = [{ accessKey: accessKeyId, secretKey: secretAccessKey }];
  const actions = ['Admin', 'Read', 'Write', 'List', 'Tagging'];
  writeFileSync(
    join(home, 's3.json'),
    JSON.stringify({ identities: [{ name: 'dr', credentials, actions }] }),
  );
  const ports = new Set([port]);
  const names = ['s3', 'master', 'volume', 'filer'].flatMap((part) => [`${part}.port`, `${part}.port.grpc`]);
  while (ports.size < names.length) ports.add(await freePort());
  await serve([
    await download('seaweedfs', 'weed'),
    'server',
    `-dir=${home}`,
    `-ip=${LOOPBACK}`,
    `-ip.bind=${LOOPBACK}`,
    ...[...ports].map((number, index) => `-${names[index]}=${number}`),
    '-master.telemetry=false',
    '-master.volumeSizeLimitMB=128',
    '-volume.max=100',
    '-filer.localSocket=filer.sock',
    '-s3',
    '-s3.localSocket=s3.sock',
    '-s3.port.iceberg=0',
    '-s3.config=s3.json',
  ]);
}

async function startGarage({
  home,
  port,
  region,
  accessKeyId,
  secretAccessKey,
  serve,
  until,
}: Site): Promise<void> {
  const [program, rpc] = [await download('garage', 'garage'), `${LOOPBACK}:${await freePort()}`];
  const env = { GARAGE_CONFIG_FILE: join(home, 'garage.toml') };
  writeFileSync(
    env.GARAGE_CONFIG_FILE,
    `metadata_dir = "${home}/meta"
data_dir = "${home}/data"
db_engine = "sqlite"
replication_factor = 1
rpc_bind_addr = "${rpc}"
rpc_public_addr = "${rpc}"
rpc_secret = "${randomBytes(32).toString('hex')}"
[s3_api]
s3_region = "${region}"
api_bind_addr = "${LOOPBACK}:${port}"
`,
  );
  const garage = async (...args: string[]) => (await exec(program, args, { env })).stdout;
  await serve([program, 'server'], env);
  await until(() => garage('status'));
  await garage('layout', 'assign', '-z', 'one', '-c', '10G', (await garage('node', 'id', '-q')).slice(0, 16));
  await garage('layout', 'apply', '--version', '1');
  await garage('key', 'import', '--yes', '-n', 'dr', accessKeyId, secretAccessKey);
  await garage('key', 'allow', '--create-bucket', 'dr');
}

const CEPH_PACKAGES = ['radosgw', 'ceph-mon', 'ceph-osd'];

async function installCeph(): Promise<void> {
  if (CEPH_PACKAGES.every((name) => existsSync(`/usr/bin/${name}`))) return;
  const install = `apt-get install -qq --no-install-recommends ${CEPH_PACKAGES.join(' ')}`;
  if (process.getuid?.() !== 0)
    throw new Error(`The tests of Ceph's gateway need it installed: sudo ${install}`);
  // Two test files may get here at once.
  await exec('flock', ['/var/lock/antipode-ceph', 'sh', '-c', `apt-get update -qq && ${install}`], {
    env: { ...process.env, DEBIAN_FRONTEND: 'noninteractive' },
  });
}

/** One monitor, and one OSD in memory. Without cephx, the gateway connects only in crc mode. */
async function startCeph({ home, port, accessKeyId, secretAccessKey, serve, until }: Site): Promise<void> {
  await installCeph();
  const [cluster, osd, monitor] = [randomUUID(), randomUUID(), `v2:${LOOPBACK}:${await freePort()}`];
  const env = { CEPH_CONF: join(home, 'ceph.conf'), PATH: '/usr/bin:/bin' };
  for (const folder of ['mon', 'osd', 'rgw', 'run']) mkdirSync(join(home, folder));
  writeFileSync(
    env.CEPH_CONF,
    `[global]
fsid = ${cluster}
mon host = ${monitor}
public addr = ${LOOPBACK}
cluster addr = ${LOOPBACK}
auth cluster required = none
auth service required = none
auth client required = none
ms mon client mode = crc
run dir = ${home}/run
crash dir = ${home}/run
admin socket =
log to file = false
mon cluster log to file = false
mon data = ${home}/mon
mon data avail crit = 1
mon allow pool size one = true
osd data = ${home}/osd
osd objectstore = memstore
memstore device bytes = 2147483648
osd pool default size = 1
osd pool default pg num = 4
osd pool default pgp num = 4
osd pool default pg autoscale mode = off
osd crush chooseleaf type = 0
osd class load list = *
osd class default list = *
rgw data = ${home}/rgw
rgw frontends = beast endpoint=${LOOPBACK}:${port}
rgw thread pool size = 16
rgw s3 auth use sts = true
rgw sts key = ${randomBytes(8).toString('hex')}
`,
  );
  const run = (program: string, ...args: string[]) =>
    exec(program, args, { env, cwd: home, timeout: READY_SECONDS * 1000 });
  await run('monmaptool', '--create', '--fsid', cluster, '--addv', 'a', `[${monitor}]`, 'monmap');
  await run('ceph-mon', '-i', 'a', '--mkfs', '--monmap', 'monmap');
  await serve(['ceph-mon', '-f', '-i', 'a', '--public-addr', monitor], env);
  await until(() => run('ceph', 'osd', 'new', osd));
  await run('ceph-osd', '-i', '0', '--mkfs', '--osd-uuid', osd);
  await serve(['ceph-osd', '-f', '-i', '0'], env);
  await until(async () => (await run('ceph', 'osd', 'stat')).stdout.includes('1 up') || undefined);
  // It creates the pools, for which the gateway would otherwise compete.
  const keys = ['--access-key', accessKeyId, '--secret-key', secretAccessKey];
  await run('radosgw-admin', 'user', 'create', '--uid', 'dr', '--display-name', 'dr', ...keys);
  // The role that docs/configure/bucket.md describes.
  const policy = (statement: object) =>
    JSON.stringify({ Version: '2012-10-17', Statement: [{ Effect: 'Allow', ...statement }] });
  const trust = policy({ Principal: { AWS: ['arn:aws:iam:::user/dr'] }, Action: ['sts:AssumeRole'] });
  const rights = policy({ Action: ['s3:*'], Resource: ['arn:aws:s3:::*'] });
  const role = '--role-name=antipode';
  await run('radosgw-admin', 'role', 'create', role, `--assume-role-policy-doc=${trust}`);
  await run('radosgw-admin', 'role-policy', 'put', role, '--policy-name=bucket', `--policy-doc=${rights}`);
  await serve(['radosgw', '-f', '-n', 'client.rgw'], env);
}
