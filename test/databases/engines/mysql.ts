/** MySQL and MariaDB as single servers, and the parts that their replicated setups share. */
import type { Container, ContainerSpec } from '../harness/container.ts';
import type { Engine, Variant } from '../harness/engine.ts';

export const PASSWORD = 'test-password';
export const PLAIN: Variant = { shell: 'dash', tls: false };

export const sqlCommand = (statements: string): string =>
  `MYSQL_PWD=${PASSWORD} mysql -uroot -N <<'END'\n${statements}\nEND`;
export const sql = (member: Container, statements: string) => member.run(sqlCommand(statements));

const INITIAL_SQL = `SET sql_log_bin = 0;
FLUSH PRIVILEGES;
ALTER USER root@localhost IDENTIFIED BY '${PASSWORD}';
CREATE USER app IDENTIFIED BY '${PASSWORD}';
GRANT ALL ON *.* TO app;
CREATE DATABASE app;
CREATE TABLE app.records (n BIGINT PRIMARY KEY);
`;
const COMMON = [
  'datadir=/data/db',
  'skip-name-resolve',
  'innodb_buffer_pool_size=32M',
  'innodb_use_native_aio=0',
];
const TLS = ['ssl_cert=/tls/tls.crt', 'ssl_key=/tls/tls.key', 'require_secure_transport=ON'];

export const INSTALL_MARIADB = `[ -d /data/db/mysql ] || {
  mariadb-install-db --skip-test-db --wsrep-on=OFF --skip-log-bin
  mariadbd --bootstrap --wsrep-on=OFF --skip-log-bin </etc/initial.sql
}`;

const FLAVOURS = {
  MariaDB: {
    programs: [],
    settings: ['innodb_log_file_size=8M', 'aria_pagecache_buffer_size=1M', 'key_buffer_size=1M'],
    command: `${INSTALL_MARIADB}\nexec mariadbd`,
  },
  MySQL: {
    // The profile prefers MariaDB's client, which every test container has, so /shadow hides it.
    programs: ['../shadow', 'mysql'],
    // The statistics of tables this small would be rewritten every ten seconds, which discards a file copy.
    settings: ['innodb_redo_log_capacity=8M', 'loose_mysqlx=OFF', 'innodb_stats_auto_recalc=OFF'],
    command: '[ -d /data/db ] || mysqld --initialize-insecure --init-file=/etc/initial.sql\nexec mysqld',
  },
};
type Flavour = keyof typeof FLAVOURS;

export function serverSpec(flavour: Flavour, { shell, tls }: Variant, own: readonly string[]): ContainerSpec {
  const { programs, settings, command } = FLAVOURS[flavour];
  return {
    name: 'db-0',
    shell,
    programs,
    command,
    ready: sqlCommand('SELECT COUNT(*) FROM app.records'),
    env: { MYSQL_ROOT_PASSWORD: PASSWORD },
    files: {
      '/shadow/bin/mariadb': '#!/bin/sh\nexec mysql "$@"\n',
      '/etc/initial.sql': INITIAL_SQL,
      '/etc/my.cnf': ['[mysqld]', ...COMMON, ...settings, ...(tls ? TLS : []), ...own, ''].join('\n'),
    },
  };
}

export const sqlClient = ({ tls }: Pick<Variant, 'tls'>): string => `
import os, pymysql
cursor = pymysql.connect(host='db-0', user='app', password='${PASSWORD}', database='app', autocommit=True,
    ssl=${tls ? "{'verify_mode': 'none'}" : 'None'}).cursor()
def write(n): cursor.execute('INSERT INTO records VALUES (%s)', n)
def read():
    cursor.execute('SELECT n FROM records')
    return [n for n, in cursor]
def fill(megabytes):
    cursor.execute('CREATE TABLE IF NOT EXISTS filler (id SERIAL PRIMARY KEY, data LONGBLOB)')
    for _ in range(megabytes * 4): cursor.execute('INSERT INTO filler (data) VALUES (UNHEX(%s))', os.urandom(1 << 18).hex())
def long_query(seconds): cursor.execute('SELECT SLEEP(%s) FROM records LIMIT 1', seconds)`;

export const mariadb: Engine = {
  name: 'MariaDB',
  profile: 'mysql',
  programs: ['mariadb'],
  modes: { Snapshot: 'online', Files: 'online' },
  client: sqlClient,
  start: async (site, variant, copies) => [
    await site.start({
      ...serverSpec('MariaDB', variant, ['innodb_flush_log_at_trx_commit=0']),
      volumes: copies?.[0],
    }),
  ],
};

/** It flushes its redo log at each commit, as by default. */
export const durableMariadb: Engine = {
  ...mariadb,
  start: async (site, variant, copies) => [
    await site.start({ ...serverSpec('MariaDB', variant, []), volumes: copies?.[0] }),
  ],
};

export const mysql: Engine = {
  ...mariadb,
  name: 'MySQL',
  modes: { Snapshot: 'online', Files: 'pauses' },
  // Without TLS, the client would need a library for RSA.
  client: () => sqlClient({ tls: true }),
  start: async (site, variant, copies) => [
    await site.start({ ...serverSpec('MySQL', variant, []), volumes: copies?.[0] }),
  ],
};

export const CLONE_SETTINGS = ['plugin_load_add=mysql_clone.so', 'skip_log_bin'];

export const mysqlWithClone: Engine = {
  ...mysql,
  name: 'MySQL with the clone plugin',
  modes: { Files: 'online' },
  start: async (site, variant, copies) => [
    await site.start({ ...serverSpec('MySQL', variant, CLONE_SETTINGS), volumes: copies?.[0] }),
  ],
};
