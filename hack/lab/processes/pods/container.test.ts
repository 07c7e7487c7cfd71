import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { commandOf, environmentOf, withoutNetwork } from './container.ts';
import { podSchema } from './pod.ts';

function container(fields: object) {
  const [parsed] = podSchema.parse({
    metadata: { name: 'probe', namespace: 'shop', uid: 'u' },
    spec: { containers: [{ name: 'ask', ...fields }] },
  }).spec.containers;
  if (parsed === undefined) throw new Error('no container');
  return parsed;
}

test('node resolves to the Node.js that runs the lab', () => {
  const command = commandOf(container({ command: ['node', '-e'], args: ['1 + 1'] }));

  expect(command).toEqual([process.execPath, '-e', '1 + 1']);
  expect(() => commandOf(container({ image: 'node' }))).toThrow(/needs a command/);
});

test('a container gets only its own variables and the API server address', () => {
  const environment = environmentOf(container({ env: [{ name: 'QUESTION', value: 'ready?' }] }), 21_002);

  const { PATH, ...rest } = environment;
  expect(PATH).toContain('/usr/bin');
  expect(rest).toEqual({
    HOME: undefined,
    KUBERNETES_SERVICE_HOST: '127.0.0.1',
    KUBERNETES_SERVICE_PORT: '21002',
    QUESTION: 'ready?',
  });
});

test('a value that only a kubelet could look up is refused, not left empty', () => {
  const secret = container({
    env: [{ name: 'PASSWORD', valueFrom: { secretKeyRef: { name: 's', key: 'k' } } }],
  });

  expect(() => environmentOf(secret, 21_002)).toThrow(
    /only literal environment values and cannot resolve PASSWORD/,
  );
});

test('reports why network isolation is unavailable', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'unshare-'));
  writeFileSync(join(directory, 'unshare'), '#!/bin/sh\necho Operation not permitted >&2; exit 1\n', {
    mode: 0o700,
  });
  vi.stubEnv('PATH', `${directory}:${process.env['PATH']}`);
  onTestFinished(() => {
    vi.unstubAllEnvs();
    rmSync(directory, { recursive: true });
  });

  await expect(withoutNetwork(['node'])).rejects.toThrow(
    /cannot isolate a process from the network: Operation not permitted.*apparmor_restrict_unprivileged_userns=0/,
  );
});
