/** Three members of MariaDB with Galera, under entrypoints that decide to bootstrap as common charts do. */
import { waitFor } from '../../../hack/harness/wait.ts';
import { parseHealth } from '../../../src/domain/data/databases/health.ts';
import { script } from '../harness/capture.ts';
import type { Container, ContainerSpec, Volumes } from '../harness/container.ts';
import type { Engine, Variant } from '../harness/engine.ts';
import type { Site } from '../harness/site.ts';
import { INSTALL_MARIADB, mariadb, PASSWORD, serverSpec, sql, sqlCommand } from './mysql.ts';

const IS_SAFE = "grep -q 'safe_to_bootstrap: 1' /data/db/grastate.dat";

/** How a member with data starts. */
export const ENTRYPOINTS = {
  'bootstraps if it is safe, as CloudPirates': `if ${IS_SAFE}; then exec mariadbd --wsrep-new-cluster; fi; exec mariadbd`,
  'bootstraps if no peer resolves, as Bitnami': `
    if getent hosts db-{0,1,2} | grep -vw $HOSTNAME; then exec mariadbd; fi
    ${IS_SAFE}
    exec mariadbd --wsrep-cluster-address=gcomm://`,
  'never bootstraps': 'exec mariadbd',
};

function memberSpec(ordinal: number, variant: Variant, command: string): ContainerSpec {
  const settings = [
    'wsrep_on=ON',
    'wsrep_provider=/usr/lib/galera/libgalera_smm.so',
    'wsrep_provider_options="gcache.size=4M;gcache.page_size=4M;evs.suspect_timeout=PT15S;evs.inactive_timeout=PT30S"',
    'wsrep_cluster_address=gcomm://db-0,db-1,db-2',
    `wsrep_node_address=db-${ordinal}`,
    'wsrep_sst_method=mariabackup',
    `wsrep_sst_auth=root:${PASSWORD}`,
    'binlog_format=ROW',
    'innodb_flush_log_at_trx_commit=0',
  ];
  return {
    ...serverSpec('MariaDB', variant, settings),
    name: `db-${ordinal}`,
    command,
    ready: `{ ${sqlCommand("SHOW STATUS LIKE 'wsrep_local_state_comment'")}\n} | grep -w Synced`,
  };
}

/** Like a kubelet, this restarts a server that `afterStart` ends. */
async function startMember(site: Site, spec: ContainerSpec): Promise<Container> {
  const ready = `{ ${sqlCommand("SHOW STATUS LIKE 'wsrep%'")}\n} | grep -wE 'Synced|Disconnected'`;
  const member = await site.start({ ...spec, ready });
  const status = await sql(member, "SHOW STATUS LIKE 'wsrep_cluster_status'");
  return status.includes('Disconnected') ? rejoin(member, spec) : member;
}

export async function rejoin(member: Container, spec: ContainerSpec): Promise<Container> {
  const { output } = await script(member, 'mysql', 'afterStart', { mode: 'Copy' });
  await waitFor(
    { what: `the end of ${member.name} ${output}`, seconds: 60, every: 200 },
    async () => !member.isRunning || undefined,
  );
  return member.site.start(spec);
}

interface Restore {
  readonly copies: readonly Volumes[];
  readonly mode: 'Copy' | 'Stopped';
  readonly entrypoint: string;
}

/** Runs both rounds of `beforeStart`, then starts the seed before the others. Without positions, the seed is db-0. */
export async function restoreGalera(site: Site, variant: Variant, { copies, mode, entrypoint }: Restore) {
  const specs = copies.map((volumes, ordinal) => ({ ...memberSpec(ordinal, variant, entrypoint), volumes }));
  const beforeStart = async (
    spec: ContainerSpec,
    seed: 'ask' | 'yes' | 'no',
    peers: readonly string[] = [],
  ) => {
    const idle = await site.start({
      ...spec,
      name: 'placeholder',
      command: 'exec sleep infinity',
      ready: ':',
    });
    const { ok, lines, output } = await script(idle, 'mysql', 'beforeStart', {
      mode,
      seed,
      peers,
      pod: spec.name,
    });
    await idle.stop();
    if (!ok) throw new Error(output);
    return lines;
  };
  const answers = await Promise.all(specs.map((spec) => beforeStart(spec, 'ask')));
  const peers = answers.map((lines, ordinal) => `db-${ordinal} ${lines.at(-1) ?? ''}`);
  const positions = answers.map((lines) => Number(parseHealth(lines, true).position ?? -1));
  if (mode === 'Stopped' && positions.includes(-1))
    throw new Error(`a position is missing: ${peers.join(', ')}`);
  const seed = specs.splice(positions.indexOf(Math.max(...positions)), 1);
  for (const spec of specs) await beforeStart(spec, 'no', peers);
  for (const spec of seed) await beforeStart(spec, 'yes', peers);
  const members: Container[] = [];
  for (const wave of [seed, specs])
    members.push(...(await Promise.all(wave.map((spec) => startMember(site, spec)))));
  return members.toSorted((a, b) => a.name.localeCompare(b.name));
}

export const galera: Engine = {
  ...mariadb,
  name: 'Galera',
  modes: { Snapshot: 'online', Files: 'pauses' },
  async start(site, variant, copies) {
    const entrypoint = ENTRYPOINTS['bootstraps if it is safe, as CloudPirates'];
    if (copies !== undefined) return restoreGalera(site, variant, { copies, mode: 'Copy', entrypoint });
    const join = 'mkdir -p /data/db; exec mariadbd';
    return [
      await site.start(memberSpec(0, variant, `${INSTALL_MARIADB}\nexec mariadbd --wsrep-new-cluster`)),
      await site.start(memberSpec(1, variant, join)),
      await site.start(memberSpec(2, variant, join)),
    ];
  },
};
