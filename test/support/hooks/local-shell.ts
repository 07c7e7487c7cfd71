/** Runs exec requests as local processes, so that tests exercise the real shell scripts. */
import { spawn } from 'node:child_process';
import { ExecReader } from '../../../src/system/kube/client/exec.ts';
import type { Exec } from './region.ts';

/** An aborted request closes the standard input, as a lost connection does. */
export const localShell =
  (variables: Readonly<Record<string, string>> = {}): Exec =>
  (_pod, { command: [program = '', ...args], onLine, input }, signal) =>
    new Promise((resolve, reject) => {
      const reader = new ExecReader(undefined, onLine);
      const child = spawn(program, args, { env: { PATH: process.env['PATH'], ...variables } });
      child.stdout.on('data', (data: Buffer) => reader.push(Buffer.concat([Buffer.of(1), data])));
      child.stderr.on('data', (data: Buffer) => reader.push(Buffer.concat([Buffer.of(2), data])));
      // The command may have ended before its input is written.
      child.stdin.on('error', () => undefined);
      void input?.then((text) => child.stdin.write(text));
      const disconnect = () => child.stdin.end();
      signal.addEventListener('abort', disconnect);
      child.on('error', reject).on('close', (code) => {
        signal.removeEventListener('abort', disconnect);
        resolve({ kind: 'exited', code: code ?? 1, output: reader.output });
      });
    });
