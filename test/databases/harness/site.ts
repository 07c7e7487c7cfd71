/** A stand-in for a region: containers on a private network that has no route to the host or to another site. */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, chownSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Cluster } from '../../../src/system/kube/cluster.ts';
import { region } from '../../support/hooks/region.ts';
import { Container, type ContainerSpec, DATABASE_USER } from './container.ts';

/** The namespace lasts until the standard input closes. */
const NETWORK = 'ip link add name br0 type bridge && ip link set br0 up && echo && exec cat';
const NEW_KEY = 'openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2';
/** Like most charts' certificates, this one is not valid for localhost. */
const CERTIFICATES = `${NEW_KEY} -subj /CN=authority -addext keyUsage=critical,keyCertSign -keyout ca.key -out ca.crt
  ${NEW_KEY} -subj /O=shop/CN=db -keyout tls.key -out tls.crt -CA ca.crt -CAkey ca.key -addext basicConstraints=CA:FALSE \
    -addext 'subjectAltName=DNS:*.db.test,DNS:db-0,DNS:db-1,DNS:db-2'
  cat tls.crt tls.key >tls.pem && chown ${DATABASE_USER} *`;

let sites = 0;

export class Site {
  readonly folder = mkdtempSync(join(tmpdir(), 'antipode-databases-'));
  readonly #servers = execFileSync(join(import.meta.dirname, 'install.sh'), { encoding: 'utf8' }).trim();
  readonly #network = spawn('unshare', ['--net', 'sh', '-c', NETWORK], {
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  readonly #subnet = `10.213.${++sites % 256}`;
  readonly #containers: Container[] = [];

  static async create(): Promise<Site> {
    const site = new Site();
    await once(site.#network.stdout, 'readable');
    if (site.#network.stdout.read() === null)
      throw new Error('Cannot create a network namespace. Run the database tests as root on Linux.');
    mkdirSync(join(site.folder, 'tls'));
    execFileSync('sh', ['-ec', CERTIFICATES], { cwd: join(site.folder, 'tls'), stdio: 'pipe' });
    return site;
  }

  /** Creates an empty folder for a volume. */
  volume(): string {
    const folder = mkdtempSync(join(this.folder, 'volume-'));
    chownSync(folder, DATABASE_USER, DATABASE_USER);
    chmodSync(folder, 0o750);
    return folder;
  }

  /** Starts a container at a new address. `NAME` and `NAME.db.test` resolve to it before this returns its promise. */
  async start(spec: ContainerSpec): Promise<Container> {
    const container = new Container(
      { ...spec, volumes: spec.volumes ?? { '/data': this.volume() } },
      this,
      `${this.#subnet}.${this.#containers.length + 2}`,
    );
    this.#containers.push(container);
    const newest = new Map(this.#containers.map(({ name, ip }) => [name, `${ip} ${name}.db.test ${name}\n`]));
    // Truncating the file would make concurrent lookups fail. It never gets shorter.
    writeFileSync(join(this.folder, 'hosts'), ['127.0.0.1 localhost\n', ...newest.values()].join(''), {
      flag: this.#containers.length === 1 ? 'w' : 'r+',
    });
    await container.start({ SERVERS: this.#servers, NETWORK: `/proc/${this.#network.pid}/ns/net` });
    return container;
  }

  /** Kills the containers, the newest first so that clients end before their servers, and removes all files. */
  async [Symbol.asyncDispose](): Promise<void> {
    for (const container of this.#containers.toReversed()) await container.stop();
    this.#network.stdin.end();
    rmSync(this.folder, { recursive: true, force: true });
  }
}

/** A cluster that lists these containers as Pods, and runs commands in them. */
export const clusterOf = (members: readonly Container[]): Cluster =>
  region(
    members.map(({ pod }) => pod),
    (name, request, signal) => {
      const member = members.find((one) => one.name === name);
      if (member === undefined) throw new Error(`there is no container ${name}`);
      return member.exec(request, signal);
    },
  ).cluster;
