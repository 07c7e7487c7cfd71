/**
 * Runs a command in a container of a Pod and waits for it to exit. client-node's `exec` is not used because it reports
 * no status when the connection breaks, and no reason when the server refuses the request.
 */

import { arrayAt, numberAt, textAt } from '../../../api/fields.ts';
import type { Clock } from '../../../domain/base/time.ts';
import type { NamespacedName } from '../../../domain/records/scenario/replicator-subjects.ts';
import { DeadlineExceededError, orAborted, withDeadline } from '../../runtime/deadline.ts';
import { deferred } from '../../runtime/disposal.ts';
import type { Attachment, AttachRequest, ExecEnd, ExecRequest, ExecResult } from '../cluster.ts';
import { KubeError } from '../errors.ts';
import { PODS } from '../resource-types.ts';
import type { ApiRequest } from './api-request.ts';
import type { MessageSocket } from './connection-pool.ts';
import { type CallContext, describeCall, errorFromFailure, malformed } from './status-error.ts';
import type { Transport, TransportOptions } from './transport.ts';
import { objectPath, parseFields, query } from './wire.ts';

const NORMAL_CLOSURE = 1000;

interface ExecDeps {
  readonly transport: Pick<Transport, 'cluster' | 'webSocket'>;
  readonly clock: Clock;
}

/** See Cluster.exec. */
export async function exec(
  deps: ExecDeps,
  pod: NamespacedName,
  request: ExecRequest,
  signal: AbortSignal,
): Promise<ExecResult> {
  const reader = new ExecReader(request.maxOutputBytes, request.onLine);
  const { cluster } = deps.transport;
  const context = { cluster, verb: 'exec', kind: 'Pod', name: `${pod.namespace}/${pod.name}` };
  let isOpen = false;
  try {
    await withDeadline(deps.clock, request.timeout, signal, async (bounded) => {
      const handshake = { ...handshakeOf(context, pathOf(pod, request)), isRelease: request.isRelease };
      const socket = await deps.transport.webSocket(handshake, EXEC_PROTOCOL, bounded);
      isOpen = true;
      // A socket that has closed by then discards the message.
      void request.input?.then((text) => socket.send(stdinMessage(text)));
      await readUntilExit(socket, reader, context, bounded);
    });
  } catch (error) {
    signal.throwIfAborted();
    if (!(error instanceof DeadlineExceededError)) throw error;
    // The command keeps running: the protocol cannot stop it.
    if (isOpen) return { kind: 'timed-out', output: reader.output };
    throw errorFromFailure(error, context);
  }
  if (reader.end !== undefined) return { ...reader.end, output: reader.output };
  const message = `${describeCall(context)}: the connection closed before the command finished`;
  throw new KubeError('Unreachable', message, { cluster });
}

const MAX_LINE_BYTES = 16 * 1024;

/** See Cluster.attach. */
export async function attach(
  { transport, beforeWrite }: Pick<ExecDeps, 'transport'> & Pick<TransportOptions, 'beforeWrite'>,
  { namespace, name }: NamespacedName,
  { container, onLine }: AttachRequest,
  signal: AbortSignal,
): Promise<Attachment> {
  const context = { cluster: transport.cluster, verb: 'attach', kind: 'Pod', name: `${namespace}/${name}` };
  const path = `${objectPath(PODS, { namespace, name })}/attach${query({ container, stdin: true, stdout: true })}`;
  const handshake = handshakeOf(context, path);
  const socket = await transport.webSocket(handshake, EXEC_PROTOCOL, signal);
  const reader = new ExecReader(undefined, onLine, MAX_LINE_BYTES);
  return {
    send: (line) => {
      beforeWrite?.(handshake);
      socket.send(stdinMessage(`${line}\n`));
    },
    closed: Promise.allSettled([readUntilExit(socket, reader, context, signal)]),
  };
}

/** The API server forwards the request to the container runtime, which returns 406 for any other Accept header. */
const handshakeOf = (context: CallContext, path: string): ApiRequest => ({
  ...context,
  method: 'GET',
  path,
  accept: '*/*',
  repeat: 'once',
});

function pathOf({ namespace, name }: NamespacedName, { container, command, input }: ExecRequest): string {
  const search = new URLSearchParams({ container, stdout: 'true', stderr: 'true' });
  if (input !== undefined) search.set('stdin', 'true');
  for (const part of command) search.append('command', part);
  // URLSearchParams encodes a space as `+`, which Go servers accept in a query.
  return `${objectPath(PODS, { namespace, name })}/exec?${search.toString()}`;
}

/**
 * Reads until the command exits or the connection closes. `reader.end` tells which happened.
 * @throws KubeError if the server violates the WebSocket protocol; the signal's reason
 */
async function readUntilExit(
  socket: MessageSocket,
  reader: ExecReader,
  context: CallContext,
  signal: AbortSignal,
): Promise<void> {
  const finished = new Promise<void>((resolve, reject) => {
    socket.on('message', (data) => {
      if (reader.end !== undefined || !Buffer.isBuffer(data)) return;
      reader.push(data);
      if (reader.end === undefined) return;
      socket.close(NORMAL_CLOSURE);
      resolve();
    });
    // `ws` emits 'error' for invalid frames. A broken connection only emits 'close'.
    socket.on('error', (error) => reject(malformed(context, error.message)));
    socket.on('close', () => resolve());
  });
  socket.resume();
  using _ = deferred(() => socket.terminate());
  await orAborted(finished, signal);
}

// Parses the WebSocket messages of a Pod's `exec` subresource. Each message starts with a channel number, and the
// last message on the error channel is a Status that reports how the command ended.
//
// The client requests `v4.channel.k8s.io`. Version 5 only adds a way to close stdin, which is never used here, and
// servers before 1.30 do not support it.

export const EXEC_PROTOCOL = 'v4.channel.k8s.io';

const STDIN = 0;
const STDOUT = 1;
const STDERR = 2;
const STATUS = 3;

/** How many bytes of output are kept. The tail is kept because it usually explains a failure. */
export const MAX_OUTPUT_BYTES = 1024;

const stdinMessage = (text: string): Buffer => Buffer.concat([Buffer.of(STDIN), Buffer.from(text)]);

/** Collects the output and exit status from exec messages. */
export class ExecReader {
  #stdout: Buffer = Buffer.alloc(0);
  #stderr: Buffer = Buffer.alloc(0);
  /** Undefined while the program runs. */
  end: ExecEnd | undefined;
  readonly #limit: number;
  readonly #lineLimit: number;
  readonly #onLine: ((line: string) => void) | undefined;
  /** The unfinished line, with one character for each byte, because a message may end inside a character. */
  #line = '';

  constructor(limit = MAX_OUTPUT_BYTES, onLine?: (line: string) => void, lineLimit = MAX_OUTPUT_BYTES) {
    this.#lineLimit = lineLimit;
    this.#onLine = onLine;
    this.#limit = limit;
  }

  /** The tail of stderr, or of stdout if stderr is empty. */
  get output(): string {
    const bytes = this.#stderr.length > 0 ? this.#stderr : this.#stdout;
    const text = toSingleLine(bytes);
    return bytes.length < this.#limit ? text : text.replace(/^\S{1,80} /, '… ');
  }

  #emitLines(bytes: string): void {
    if (this.#onLine === undefined) return;
    const lines = (this.#line + bytes).split('\n').map((line) => line.slice(0, this.#lineLimit));
    this.#line = lines.pop() ?? '';
    for (const line of lines) this.#onLine(Buffer.from(line, 'latin1').toString('utf8'));
  }

  push(message: Buffer): void {
    const content = message.subarray(1);
    const channel = message.length === 0 ? STDIN : message.readUInt8(0);
    switch (channel) {
      case STDOUT:
        this.#emitLines(content.toString('latin1'));
        this.#stdout = tail(this.#stdout, content, this.#limit);
        break;
      case STDERR:
        this.#stderr = tail(this.#stderr, content, this.#limit);
        break;
      case STATUS:
        // Servers open every channel with an empty message.
        if (content.length > 0) this.end = endOf(content.toString('utf8'));
        if (this.end !== undefined && this.#line !== '') this.#emitLines('\n');
        break;
    }
  }
}

function tail(before: Buffer, more: Buffer, limit: number): Buffer {
  return Buffer.concat([before, more]).subarray(-limit);
}

/** Drops a truncated character at the start, and replaces control characters with spaces. */
function toSingleLine(bytes: Buffer): string {
  return bytes
    .toString('utf8')
    .replace(/^\uFFFD+/, '')
    .replaceAll(/[\p{Cc}\s]+/gu, ' ')
    .trim();
}

function endOf(text: string): ExecEnd {
  const status = parseFields(text);
  if (textAt(status, 'status') === 'Success') return { kind: 'exited', code: 0 };
  const message = textAt(status, 'message') ?? 'the server gave no reason';
  if (textAt(status, 'reason') !== 'NonZeroExitCode') return { kind: 'not-started', message };
  const cause = arrayAt(status, 'details', 'causes').find((entry) => textAt(entry, 'reason') === 'ExitCode');
  const code = Number(textAt(cause, 'message') ?? numberAt(cause, 'message') ?? Number.NaN);
  return Number.isInteger(code) ? { kind: 'exited', code } : { kind: 'not-started', message };
}
