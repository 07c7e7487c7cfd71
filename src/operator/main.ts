/** Entry point of the operator: parses the command line and handles signals. The rest is in `operator.ts`. */

import { readFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname } from 'node:path';
import { getHeapStatistics } from 'node:v8';
import { pino } from 'pino';
import { decodeText } from '../api/text-file.ts';
import { proxyFromEnvironment } from '../domain/base/proxy.ts';
import { systemOutside } from '../outside/system-outside.ts';
import { systemClock } from '../system/clock.ts';
import { EXIT_GRACE_MILLIS, forceExit } from '../system/force-exit.ts';
import { inClusterConnection } from '../system/kube/client/in-cluster.ts';
import { type Connection, parseKubeconfig } from '../system/kube/client/kubeconfig.ts';
import { largeValues } from '../system/memory/large-values.ts';
import { scratchFile } from '../system/memory/scratch-file.ts';
import { createMemory, limitsFor } from '../system/memory/size-limits.ts';
import { describeError } from '../system/runtime/log.ts';
import { runMigration } from './empty-dir/migrate.ts';
import { runAgent, runOperator } from './operator.ts';
import { type Options, parseOptions } from './options.ts';

/**
 * Exit codes: 0 stopped by a signal, 1 could not continue (Kubernetes restarts it), 2 invalid command line, and 134 or
 * 139 (from SIGABRT) if a file operation never finishes.
 */
async function main(): Promise<number> {
  const parsed = parseOptions(process.argv.slice(2));
  if (parsed.kind === 'help') {
    process.stdout.write(parsed.text);
    return 0;
  }
  if (parsed.kind === 'invalid') {
    process.stderr.write(`antipode: ${parsed.message}; see --help\n`);
    return 2;
  }
  const { options } = parsed;
  const log = pino({ level: options.logLevel, base: null });
  const connection = await objectiveConnection(options);
  if (typeof connection === 'string') {
    log.error({}, connection);
    return 2;
  }
  const stop = new AbortController();
  for (const signal of ['SIGTERM', 'SIGINT'] as const) process.once(signal, () => stop.abort());
  const limits = limitsFor(getHeapStatistics().heap_size_limit);
  const memory = createMemory(largeValues(scratchFile(tmpdir()), log), limits);
  const proxyFor = proxyFromEnvironment(process.env);
  const outside = systemOutside(systemClock, Math.random, process.env);
  const ambient = { outside, clock: systemClock, random: Math.random, log, memory, proxyFor };
  if (options.migrateFrom !== undefined) return runMigration(options, connection, ambient, stop.signal);
  if (options.isFenceAgent) return runAgent(connection, ambient, stop.signal);
  const code = await runOperator(options, connection, ambient, stop.signal).then(
    () => (stop.signal.aborted ? 0 : 1),
    (error: unknown) => {
      log.fatal({}, describeError(error));
      return 1;
    },
  );
  // The timer is unreferenced, so it fires only if something else keeps the process alive.
  setTimeout(() => forceExit(code, process, log), EXIT_GRACE_MILLIS).unref();
  return code;
}

/** @returns the connection to the objective cluster, or an error message */
async function objectiveConnection({ kubeconfig }: Options): Promise<Connection | string> {
  if (kubeconfig === undefined) {
    const { KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: port } = process.env;
    return host === undefined || port === undefined
      ? 'not running in a Pod: pass --kubeconfig FILE'
      : inClusterConnection({ host, port }, '/var/run/secrets/kubernetes.io/serviceaccount');
  }
  try {
    const text = decodeText(await readFile(kubeconfig));
    const parsed = parseKubeconfig(text, { kind: 'file', directory: dirname(kubeconfig) }, systemClock.now());
    return parsed.kind === 'valid' ? parsed.connection : `--kubeconfig ${kubeconfig}: ${parsed.message}`;
  } catch (error) {
    return `--kubeconfig ${kubeconfig} cannot be read: ${describeError(error)}`;
  }
}

process.exitCode = await main();
