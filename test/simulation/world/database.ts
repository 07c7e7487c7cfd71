/**
 * With `database=cluster`, `login` is a primary and a replica whose Pods are always ready. It has one weakness of each
 * of three real engines: a replica that is ahead never follows again (PostgreSQL), restored members must be introduced
 * (Redis Cluster), and a lock outlives its client (MongoDB). The primary labels its Pod for the Service `leader`.
 * With `election=operator`, a restored replica starts as a second primary, as that of a Redis operator does.
 * With `clients=running`, it does so after any stop, and that operator reaches it and labels it for the Service too.
 */
import { readFileSync } from 'node:fs';
import { loadAll } from 'js-yaml';
import { DETECT_SCRIPT } from '../../../src/domain/data/databases/built-in.ts';
import type { MoverTask } from '../../../src/domain/data/mover/task.ts';
import type { Disk, Files } from '../data/disk.ts';
import type { ModelCluster } from '../kubernetes/cluster.ts';
import { admits, reachesApiServer } from '../kubernetes/network-policy.ts';
import { type Manifest, type Pod, Refusal } from '../kubernetes/objects.ts';
import type { Container } from '../kubernetes/program.ts';
import type { Setup } from '../sequence.ts';
import { BUSY_VOLUME, PORT, workloadSpec } from './applications.ts';
import { LEDGER } from './content.ts';
import type { Command, Surroundings } from './surroundings.ts';

const SCRIPTS = [
  'paths',
  'health',
  'afterStart',
  'hold',
  'backup',
  'unlock',
  'fingerprint',
  'drain',
  'follow',
] as const;
const textOf = (script: string): string => `ledgerctl ${script}`;

const OMITTED = {
  locked: ['backup', 'paths'],
  online: ['hold', 'paths'],
  logged: ['hold', 'paths'],
  local: [''],
};

export const profileOf = ({ backups, election }: Setup) => ({
  name: 'ledger',
  match: { processes: ['ledgerd'] },
  ...Object.fromEntries(
    SCRIPTS.filter((script) => !OMITTED[backups].includes(script)).map((script) => [script, textOf(script)]),
  ),
  ...(election === 'fixed' && { drain: '', follow: '' }),
});
export const [PRIMARY, REPLICA] = ['web-0', 'web-1'];
/** A PVC with files that its rows name. */
export const UPLOADS = 'attachments';
/** The name and image of a Deployment that calls the leader. */
export const CLIENT = 'client';
const TICK_MILLIS = 500;
const PAUSE_MILLIS = 60_000;
const LOG_IDLE_MILLIS = 20 * 60_000;
const DONE = 0;
const KILLED = 137;

/** Installs the chart's policy for members that have not joined. */
export function installJoiningPolicy({ api }: ModelCluster): void {
  const text = readFileSync('charts/antipode/templates/joining-policy.yaml', 'utf8')
    .replaceAll('{{ $name }}', 'joining-members')
    .replaceAll(/^ *(labels:|\{\{.*)$/gm, '');
  for (const object of loadAll(text)) api.create(object as Manifest);
}

export function deployDatabase({ api }: ModelCluster, { clients }: Setup): void {
  const metadata = { namespace: 'login', name: 'leader' };
  for (const set of api.all('StatefulSet', 'login')) api.patch(set, { spec: { replicas: 2 } });
  const selector = { role: 'leader', ...(clients === 'admitted' && { app: 'web' }) };
  api.create({ kind: 'Service', metadata, spec: { selector, ports: [{ port: PORT }] } });
  const spec = { podSelector: {}, policyTypes: ['Ingress'], ingress: [{}] };
  if (clients !== 'held') api.create({ kind: 'NetworkPolicy', metadata, spec });
  if (clients === 'admitted') {
    const env = [{ name: 'DATABASE', value: `leader:${PORT}` }];
    const containers = [
      { name: 'main', image: CLIENT, env, envFrom: [{ configMapRef: { name: 'settings' } }] },
    ];
    api.create({
      kind: 'Deployment',
      metadata: { ...metadata, name: CLIENT },
      spec: workloadSpec(CLIENT, { containers }),
    });
  }
  api.create({ kind: 'Role', metadata, rules: [{ apiGroups: [''], resources: ['pods'], verbs: ['patch'] }] });
  api.create({
    kind: 'RoleBinding',
    metadata,
    roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'Role', name: 'leader' },
    subjects: [{ kind: 'ServiceAccount', namespace: 'login', name: 'default' }],
  });
}

/** Stands for a replication slot. */
interface KeptLog {
  readonly id: number;
  usedAt: number;
  /** Its member's data has been copied since it started. */
  hasBase: boolean;
  readonly end: () => void;
}

export interface Member {
  readonly region: ModelCluster;
  readonly container: Container;
  readonly disk: Disk;
  isLocked: boolean;
  /** It is a second primary, whose writes an election would discard. */
  isRival: boolean;
  /** It has been one while the Deployment `CLIENT` ran, or while the Service `leader` sent a client to it. */
  hasMetClient?: boolean;
  /** Its label for the Service `leader` was refused. */
  isUnlabelled?: boolean;
  readonly firstRow: string | undefined;
  /** The backups that are running, with the times at which they started. */
  readonly backups: Set<{ readonly since: number }>;
  log?: KeptLog | undefined;
  /** Set while its script keeps a local copy, and makes the script give up. */
  abandonCopy?: (() => void) | undefined;
  /** Its last attempt at a local copy was refused. */
  hasRefusedCopy?: boolean;
}

const rowOf = (files: Files): string | undefined => files.get(LEDGER)?.content;

export class ModelDatabase {
  /** The script of the next lock is killed before it can release it. */
  killsNextHold = false;
  /** The logs are lost silently just after the next capture has found its own. */
  losesLogsInCapture = false;
  /** The restic snapshots that were read from a running member without a backup. */
  readonly unguarded = new Set<string>();
  /** The snapshots whose overlay was read after their log had been lost. */
  readonly withGap = new Set<string>();
  /** The disk fills up just after the next local copy has been made. */
  fillsDiskInCapture = false;
  /** The snapshots of a local copy that had been deleted. */
  readonly partial = new Set<string>();
  /** How often the data of a member with a kept log was copied. */
  bases = 0;
  #logs = 0;
  readonly #world: Surroundings;
  readonly #members = new Map<string, Member>();
  /** The row that each row was written after. Rows are unique, so this holds every history. */
  readonly #previous = new Map<string | undefined, string | undefined>();
  readonly #lastWritten = new WeakMap<Disk, Files>();
  readonly #strangers = new WeakSet<Disk>();

  constructor(world: Surroundings) {
    this.#world = world;
  }

  running(region: ModelCluster): Member[] {
    return region.runningPods().flatMap(({ metadata }) => this.#members.get(metadata.uid) ?? []);
  }

  member(region: ModelCluster, namespace: string, pod: string): Member | undefined {
    return this.running(region).find(
      ({ container }) => container.namespace === namespace && container.podName === pod,
    );
  }

  /** Whether a replica has a row that its primary never wrote. */
  hasDiverged({ region, container, disk }: Member): boolean {
    const [primary, own] = [this.member(region, container.namespace, PRIMARY), rowOf(disk.files)];
    if (primary === undefined) return false;
    let row = rowOf(primary.disk.files);
    while (row !== undefined && row !== own) row = this.#previous.get(row);
    return row !== own;
  }

  works(member: Member | undefined): boolean {
    if (member === undefined) return false;
    const { region, container, disk } = member;
    if (this.#strangers.has(disk) || this.#world.faults.has(`broken ${region.name} ${container.podName}`))
      return false;
    return (
      container.podName === PRIMARY ||
      (this.works(this.member(region, container.namespace, PRIMARY)) && !this.hasDiverged(member))
    );
  }

  /** A second primary may last for less than a second, so this is called whenever a member or a client starts. */
  noteClients(region: ModelCluster, isStarting = false): void {
    const isRunning = ({ metadata, status }: Pod): boolean =>
      metadata.labels?.['app'] === CLIENT && status.phase === 'Running';
    if (!isStarting && !region.api.all('Pod', 'login').some(isRunning)) return;
    for (const member of this.running(region)) member.hasMetClient ||= member.isRival;
  }

  /** Its operator labels every member that calls itself a primary, so without the chart's policy only the network keeps a client away. */
  admitsClients({ region: { api }, container: { namespace, podName } }: Member): boolean {
    const pod = api.get('Pod', namespace, podName);
    if (pod === undefined) return false;
    return admits(api, { ...pod, metadata: { ...pod.metadata, uid: 'client', labels: {} } }, pod, PORT);
  }

  noteCopy(disk: Disk, snapshot: string, startedAt: number, operation: MoverTask['operation']): void {
    if (operation.kind === 'Backup' && operation.from !== undefined) {
      if ((disk.localCopy?.size ?? 0) === 0) this.partial.add(snapshot);
      return;
    }
    const member = this.#world.regions
      .flatMap((region) => this.running(region))
      .find((one) => one.disk === disk);
    if (member !== undefined && ![...member.backups].some(({ since }) => since <= startedAt))
      this.unguarded.add(snapshot);
    if (operation.kind === 'BackupOverlay' && member?.log?.hasBase !== true) this.withGap.add(operation.base);
    if (member?.log === undefined || operation.kind !== 'Backup' || operation.logged?.base !== undefined)
      return;
    member.log.hasBase = true;
    this.bases += 1;
  }

  loseLogs(isSilent: boolean): void {
    for (const member of this.#members.values()) {
      if (!isSilent) member.log?.end();
      member.log = undefined;
    }
  }

  /** The program of a member. */
  run(region: ModelCluster, container: Container): void {
    const { namespace, podName } = container;
    const disk =
      container.disks.get(`/${BUSY_VOLUME}`) ?? this.#world.notModelled('a database without a PVC');
    const member = {
      region,
      container,
      disk,
      isLocked: false,
      isRival: false,
      firstRow: rowOf(disk.files),
      backups: new Set<{ readonly since: number }>(),
    };
    this.#members.set(region.api.get('Pod', namespace, podName)?.metadata.uid ?? '', member);
    if (disk.files.size > 0 && this.#lastWritten.get(disk) !== disk.files) this.#strangers.add(disk);
    member.isRival =
      this.#world.setup.election === 'operator' &&
      namespace === 'login' &&
      podName === REPLICA &&
      (this.#strangers.has(disk) || (this.#world.setup.clients === 'running' && disk.files.size > 0));
    if (this.#world.setup.clients === 'admitted') this.noteClients(region);
    if (this.#world.setup.clients === 'running' && member.isRival) this.#label(member);
    const whenWritable = (delay: number, work: () => void): void =>
      container.after(delay, () =>
        this.works(member) && !member.isLocked ? this.#write(member, work) : whenWritable(TICK_MILLIS, work),
      );
    const follow = (): void => {
      this.#catchUp(member);
      whenWritable(TICK_MILLIS, follow);
    };
    if (podName !== PRIMARY) return whenWritable(0, follow);
    this.#write(member, () => this.#world.truth.run(region, { ...container, after: whenWritable }));
    whenWritable(TICK_MILLIS, () => this.#label(member));
  }

  /** Puts a primary behind the Service `leader`, as soon as admission allows it. */
  #label(member: Member): void {
    const { region, container, isRival } = member;
    const pod = region.api.get('Pod', container.namespace, container.podName);
    if (pod === undefined || !reachesApiServer(region.api, pod)) return;
    if (container.podName !== PRIMARY && !isRival) return;
    try {
      region.api.patch(pod, { metadata: { labels: { role: 'leader' } } });
      member.hasMetClient ||= isRival && this.admitsClients(member);
    } catch (error) {
      if (!(error instanceof Refusal)) throw error;
      member.isUnlabelled = true;
      return container.after(TICK_MILLIS, () => this.#label(member));
    }
    member.isUnlabelled = false;
  }

  #catchUp({ region, container, disk }: Member): void {
    const ledger = this.member(region, container.namespace, PRIMARY)?.disk.files.get(LEDGER);
    if (ledger !== undefined) disk.files = new Map([[LEDGER, ledger]]);
  }

  /** A row arrives just before each lock, so that the order of the members' copies always matters. */
  #writeBeforeLock(member: Member): void {
    const { region, container } = member;
    const primary = this.member(region, container.namespace, PRIMARY);
    if (primary === undefined || primary.isLocked || member.isLocked || !this.works(member)) return;
    this.#write(primary, () => this.#world.truth.write(region, 'login', primary.disk, primary.disk.files));
    if (member !== primary) this.#write(member, () => this.#catchUp(member));
  }

  #write({ disk }: Member, work: () => void): void {
    const before = rowOf(disk.files);
    work();
    if (!this.#previous.has(rowOf(disk.files))) this.#previous.set(rowOf(disk.files), before);
    this.#lastWritten.set(disk, disk.files);
  }

  /** @returns undefined unless a member runs in the Pod */
  shellOf(region: ModelCluster, namespace: string, pod: string): ((command: Command) => void) | undefined {
    const member = this.member(region, namespace, pod);
    return member && ((command) => this.#execute(member, command));
  }

  #execute(member: Member, command: Command): void {
    const script = SCRIPTS.find((name) => command.arguments.some((text) => text.endsWith(textOf(name))));
    const end = (code: number, ...lines: readonly string[]): void => {
      for (const line of lines) command.print(line);
      command.exit(code);
    };
    switch (script) {
      case 'drain':
        return this.#drain(member, command);
      case 'follow':
        member.isRival = false;
        this.#strangers.delete(member.disk);
        return end(DONE);
      case 'health':
        if (member.isRival) return end(DONE, 'cluster rival', 'role primary');
        return end(
          Number(!this.works(member)),
          'cluster ledger',
          `role ${member.container.podName === PRIMARY ? 'primary' : 'replica'}`,
        );
      case 'fingerprint':
        return end(DONE, `${member.disk.files.size} files`);
      case 'afterStart':
        this.#strangers.delete(member.disk);
        return end(DONE);
      case 'unlock':
        member.isLocked = false;
        return end(DONE);
      case 'hold':
        return this.#hold(member, command);
      case 'paths':
        return end(DONE, `/${BUSY_VOLUME}`, 'antipode-local-copy');
      case 'backup':
        if (command.arguments.includes('Local')) return this.#copyLocally(member, command);
        return this.#backUp(member, command);
      case undefined:
        if (command.arguments.at(-1) === ':') return end(DONE);
        if (!command.arguments.includes(DETECT_SCRIPT))
          this.#world.notModelled('a command other than those of the profile');
        return end(DONE, 'process ledgerd');
    }
  }

  #drain(primary: Member, command: Command): void {
    primary.isLocked = true;
    primary.container.after(PAUSE_MILLIS, () => (primary.isLocked = false));
    const replica = this.member(primary.region, primary.container.namespace, REPLICA);
    if (replica !== undefined) this.#write(replica, () => this.#catchUp(replica));
    command.exit(DONE);
  }

  /** Like the profile of MySQL, it deletes its copy however it ends, and replaces an earlier one. */
  #copyLocally(member: Member, command: Command): void {
    const { disk, container } = member;
    const finish = (code: number, ...lines: readonly string[]): void => {
      for (const line of [...lines, `antipode-ended ${code}`]) command.print(line);
      command.exit(DONE);
    };
    const end = (code: number, ...lines: readonly string[]): void => {
      if (member.abandonCopy !== abandon) return;
      [member.abandonCopy, disk.localCopy] = [undefined, new Map()];
      finish(code, ...lines);
    };
    const abandon = (): void => end(1);
    const { faults } = this.#world;
    member.abandonCopy?.();
    member.hasRefusedCopy = faults.has('disk full') || faults.has('backups refused');
    if (member.hasRefusedCopy) return finish(1);
    this.#writeBeforeLock(member);
    [member.abandonCopy, disk.localCopy] = [abandon, disk.files];
    for (const line of [`copy /${BUSY_VOLUME}/.copy`, 'antipode-held']) command.print(line);
    command.onInput(() => container.after(0, () => end(DONE, 'antipode-released')));
    if (this.fillsDiskInCapture || faults.has('backups killed')) container.after(0, abandon);
    this.fillsDiskInCapture = false;
  }

  /** Unless `backups` is `logged`, its whole volume counts as its log. */
  #backUp(member: Member, command: Command): void {
    const backup = { since: this.#world.scheduler.now };
    const end = (code: number, ...lines: readonly string[]): void => {
      if (!member.backups.delete(backup)) return;
      for (const line of [...lines, `antipode-ended ${code}`]) command.print(line);
      command.exit(DONE);
    };
    member.backups.add(backup);
    if (this.#world.faults.has('backups refused')) return end(1);
    const isLogged = this.#world.setup.backups === 'logged';
    if (isLogged && command.arguments.includes('Log')) this.#keepLog(member, () => end(1));
    const { log } = member;
    if (isLogged && log === undefined) return end(1);
    if (log !== undefined) log.usedAt = backup.since;
    const paths = isLogged
      ? [`last /${BUSY_VOLUME}/${LEDGER}`, `logged /${BUSY_VOLUME}/tables`, `log ${log?.id} 0`]
      : [`last /${BUSY_VOLUME}`];
    for (const line of [...paths, 'antipode-held']) command.print(line);
    command.onInput(() =>
      member.container.after(0, () => {
        const isLost = member.log !== log;
        if (!isLost && command.arguments.includes('Log')) member.log = undefined;
        end(Number(isLost), 'antipode-released');
      }),
    );
    if (this.losesLogsInCapture && command.arguments.includes('Watch')) {
      this.losesLogsInCapture = false;
      this.loseLogs(true);
    }
    if (!this.#world.faults.has('backups killed')) return;
    member.container.after(TICK_MILLIS, () =>
      command.arguments.includes('Log') && log ? log.end() : end(KILLED),
    );
  }

  /** Like the profile of PostgreSQL, it replaces an earlier log, and ends when no copy needs it. */
  #keepLog(member: Member, endScript: () => void): void {
    const end = (): void => {
      if (member.log === log) member.log = undefined;
      endScript();
    };
    const log = { id: ++this.#logs, usedAt: this.#world.scheduler.now, hasBase: false, end };
    const expire = (): void => {
      const left = log.usedAt + LOG_IDLE_MILLIS - this.#world.scheduler.now;
      if (left > 0) member.container.after(left, expire);
      else end();
    };
    member.log?.end();
    member.log = log;
    expire();
  }

  /** Stands for the script together with profiles/hold.sh, whose first argument is the deadline. */
  #hold(member: Member, command: Command): void {
    // Locks are counted, so a later hold does not clear one that was left behind.
    const wasLocked = member.isLocked;
    let isOver = false;
    const end = (code: number, ...lines: readonly string[]): void => {
      if (isOver) return;
      isOver = true;
      if (code === DONE) member.isLocked &&= wasLocked;
      for (const line of [...lines, `antipode-ended ${code}`]) command.print(line);
      command.exit(DONE);
    };
    this.#writeBeforeLock(member);
    member.isLocked = true;
    command.print('antipode-held');
    command.onInput(() => member.container.after(0, () => end(DONE, 'antipode-released')));
    member.container.after(Number(command.arguments[4]) * 1000, () => end(DONE));
    if (this.killsNextHold) member.container.after(TICK_MILLIS, () => end(KILLED));
    this.killsNextHold = false;
  }
}
