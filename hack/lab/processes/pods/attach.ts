/** The kubelet's `attach` endpoint, for containers with `stdin` and `stdinOnce`. */
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { createWriteStream, openSync, readFileSync, statSync, watch } from 'node:fs';
import { createServer } from 'node:https';
import { join } from 'node:path';
import type { Writable } from 'node:stream';
import { type WebSocket, WebSocketServer } from 'ws';
import { z } from 'zod';
import { EXEC_PROTOCOL } from '../../../../src/system/kube/client/exec.ts';
import { createAuthority, issueServer } from '../../pki/certificate.ts';
import type { Component } from '../component.ts';
import { LOOPBACK } from '../ports.ts';

const DAY = 86_400_000;
const STDOUT = Buffer.of(1);

interface Attachable {
  readonly component: Component;
  readonly stdin: Writable;
}

export interface AttachServer {
  readonly port: number;
  /** @param launch starts the container with this prefix to its command, and names it `namespace/pod/container` */
  withStdin(directory: string, launch: (prefix: readonly string[]) => Component): Component;
}

/** It serves for the lifetime of this process. API servers do not verify its certificate. */
export async function serveAttach(): Promise<AttachServer> {
  const validity = { notBefore: Date.now() - DAY, notAfter: Date.now() + DAY };
  const names = { names: ['localhost'], addresses: [LOOPBACK] };
  const { certificate, key } = issueServer(
    createAuthority('kubelet', validity),
    { commonName: 'kubelet' },
    names,
    validity,
  );
  const containers = new Map<string, Attachable>();
  const server = createServer({ cert: certificate, key }, (_request, response) =>
    response.writeHead(404, { connection: 'close' }).end(),
  );
  const webSockets = new WebSocketServer({ noServer: true, handleProtocols: () => EXEC_PROTOCOL });
  server.on('upgrade', (request, socket, head) => {
    socket.on('error', () => socket.destroy());
    const container = containers.get(/^\/attach\/([^?]+)/.exec(request.url ?? '')?.[1] ?? '');
    if (container?.component.running !== true)
      socket.end('HTTP/1.1 500 Internal Server Error\r\ncontent-length: 0\r\n\r\n');
    else webSockets.handleUpgrade(request, socket, head, (webSocket) => relay(webSocket, container));
  });
  await once(server.listen(0, LOOPBACK).unref(), 'listening');
  return {
    port: z.object({ port: z.number() }).parse(server.address()).port,
    withStdin: (directory, launch) => {
      // The process's own standard input is its tether.
      const path = join(directory, 'stdin');
      execFileSync('mkfifo', [path]);
      const component = launch(['/bin/sh', '-c', 'exec "$@" < "$0"', path]);
      const stdin = createWriteStream(path, { fd: openSync(path, 'r+') });
      containers.set(component.name, { component, stdin });
      void component.ended.finally(() => {
        stdin.end();
        if (containers.get(component.name)?.component === component) containers.delete(component.name);
      });
      return component;
    },
  };
}

function relay(webSocket: WebSocket, { component: { logPath, ended }, stdin }: Attachable): void {
  let sent = statSync(logPath).size;
  const flush = (): void => {
    const added = readFileSync(logPath).subarray(sent);
    sent += added.length;
    webSocket.send(Buffer.concat([STDOUT, added]));
  };
  const watcher = watch(logPath, flush);
  webSocket.on('message', (data) => Buffer.isBuffer(data) && stdin.writable && stdin.write(data.subarray(1)));
  webSocket.on('error', () => webSocket.terminate());
  webSocket.on('close', () => stdin.end());
  void ended.finally(() => {
    watcher.close();
    flush();
    webSocket.close();
  });
}
