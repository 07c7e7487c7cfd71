/** The `exec` and `attach` subresources: a WebSocket to a command in a Pod, with the faults of other requests. */
import { EventEmitter } from 'node:events';
import type { HttpRequest, Upgrade } from '../../../src/system/kube/client/connection-pool.ts';
import { onAbort } from '../../../src/system/runtime/deadline.ts';
import type { ModelCluster } from '../kubernetes/cluster.ts';
import { type Client, flakyFault, latency, socketError } from './client.ts';
import type { Command, Surroundings } from './surroundings.ts';

const [STDOUT, STATUS] = [1, 3];

const statusOf = (code: number): object =>
  code === 0
    ? { status: 'Success' }
    : { reason: 'NonZeroExitCode', details: { causes: [{ reason: 'ExitCode', message: String(code) }] } };

export function openExec(
  world: Surroundings,
  client: Client,
  cluster: ModelCluster,
  { path, signal }: HttpRequest,
): Promise<Upgrade> {
  const { scheduler, faults } = world;
  const [, namespace = '', pod = '', verb, query] =
    /\/namespaces\/([^/]+)\/pods\/([^/]+)\/(exec|attach)\?(.*)/.exec(path) ??
    world.notModelled(`the WebSocket ${path}`);
  const write = `${cluster.name}:POST:pods/${verb}`;
  const [events, delay] = [new EventEmitter(), latency(client)];
  let hasGap = false;
  // A stream never continues after lost data. A command's later input stands for a retransmission.
  const isCut = (): boolean =>
    (hasGap = (hasGap && verb === 'attach') || faults.has(`partition ${cluster.name}`));
  const reply = (run: () => void): void => void (isCut() || scheduler.after(delay, run, client.process));
  const unread: Buffer[] = [];
  const deliver = (): void => {
    if (events.listenerCount('message') > 0)
      for (const message of unread.splice(0)) events.emit('message', message);
  };
  const emit = (channel: number, text: string): void => {
    if (isCut()) return;
    unread.push(Buffer.concat([Buffer.of(channel), Buffer.from(text)]));
    reply(deliver);
  };
  const input = (line?: string): void =>
    void (isCut() || scheduler.after(delay, () => events.emit('input', line)));
  const send = (message: Buffer): void => input(message.subarray(1).toString().trimEnd());
  const socket = Object.assign(events, {
    resume: deliver,
    send,
    close: () => input(),
    terminate: () => input(),
  });
  const attached = (): (() => void) | undefined => {
    const stdin = cluster.attach(namespace, pod, (line) =>
      line === undefined ? emit(STATUS, JSON.stringify(statusOf(0))) : emit(STDOUT, `${line}\n`),
    );
    return stdin && (() => void events.on('input', stdin));
  };
  const program = (): ((command: Command) => void) | undefined =>
    verb === 'attach' ? attached() : world.database.shellOf(cluster, namespace, pod);
  client.onSend?.(write);
  return new Promise((resolve, reject) => {
    onAbort(signal, () => reject(signal.reason));
    scheduler.after(delay, () => {
      if (isCut()) return;
      if (cluster.isDown) return reply(() => reject(socketError('ECONNREFUSED')));
      if (verb === 'exec' ? faults.has('exec denied') : world.setup.movers === 'unattached')
        return reply(() => resolve({ kind: 'refused', status: 403, text: `pods "${pod}" is forbidden:` }));
      const fault =
        client.onArrival?.(write) ?? (faults.has(`flaky ${cluster.name}`) ? flakyFault(client) : undefined);
      const run = fault === 'reject' ? undefined : program();
      if (run === undefined)
        return reply(() => resolve({ kind: 'refused', status: 500, text: 'container not found' }));
      reply(() =>
        fault === 'lose-response' ? reject(socketError('ECONNRESET')) : resolve({ kind: 'open', socket }),
      );
      run({
        arguments: new URLSearchParams(query).getAll('command'),
        print: (line) => emit(STDOUT, `${line}\n`),
        exit: (code) => emit(STATUS, JSON.stringify(statusOf(code))),
        onInput: (listener) => void events.once('input', listener),
      });
    });
  });
}
