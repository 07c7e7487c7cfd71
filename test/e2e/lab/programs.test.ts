/** Tests running programs in the lab through the control socket, which every attached test uses. */
import { readFileSync } from 'node:fs';
import { basename } from 'node:path';
import { afterEach, beforeAll, expect, test } from 'vitest';
import type { Lab } from '../../../hack/lab/types.ts';
import { getLab } from '../lab.ts';

const NAME = 'lab-test-program';
/** Prints its environment, starts a child process and waits for it. */
const SCRIPT = 'echo "$GREETING from $HOME"; sleep 600 & echo "child $!"; wait';

const WAIT = { timeout: 60_000 };

let lab: Lab;
beforeAll(async () => {
  lab = await getLab();
});
afterEach(() => lab.program(NAME).kill());

const run = () => lab.run(NAME, ['/bin/sh', '-c', SCRIPT], { GREETING: 'hello' });

test('a program gets only its own environment, and its PID is returned', async () => {
  const { pid, logFile } = await run();

  await expect.poll(() => log(logFile), WAIT).toContain(`hello from ${lab.directory}\n`);
  expect(commandOf(pid)).toContain(SCRIPT);
  expect(environmentOf(pid).filter((name) => !['GREETING', 'HOME', 'PWD'].includes(name))).toEqual([]);
});

test('killing a program also kills its children, and it can be restarted', async () => {
  const first = await run();
  await expect.poll(() => childrenIn(first.logFile), WAIT).toHaveLength(1);
  const earlier = greetings(first.logFile);

  await lab.program(NAME).kill();

  const gone = [first.pid, ...childrenIn(first.logFile)];
  await expect.poll(() => gone.map(commandOf), WAIT).toEqual(['', '']);
  const second = await lab.program(NAME).start();
  expect(second.pid).not.toBe(first.pid);
  await expect.poll(() => greetings(first.logFile), WAIT).toBe(earlier + 1);
});

test('a running program is not started twice', async () => {
  const { pid } = await run();

  expect(await lab.program(NAME).start()).toMatchObject({ pid });
  await expect(run()).rejects.toThrow(`a program called ${NAME} is running already`);
});

test('a client of a cluster is restarted only when that cluster restarts', async () => {
  const { pid } = await lab.run(NAME, ['/bin/sh', '-c', SCRIPT, `--kubeconfig=${lab.source.kubeconfig}`]);
  await lab.source.start();
  expect(commandOf(pid)).toContain(SCRIPT);

  await lab.source.kill();
  await lab.source.start();

  expect(commandOf(pid)).toBe('');
  await expect(run()).rejects.toThrow('is running already');
});

test('a program that exits immediately causes an error with its output', async () => {
  const start = lab.run(NAME, [`/no/such/${basename(NAME)}`]);

  await expect(start).rejects.toThrow(/no such file/);
});

test('an unknown program name is rejected with the known names, and so is an invalid name', async () => {
  await run();

  await expect(lab.program('nobody').stop()).rejects.toThrow(/no program nobody: only .*lab-test-program/);
  await expect(lab.run('../escape', ['/bin/true'])).rejects.toThrow(/cannot be called/);
});

const log = (file: string): string => readFileSync(file, 'utf8');

const greetings = (file: string): number => log(file).split('hello').length - 1;

/** Returns the child PIDs logged since the last start. */
function childrenIn(file: string): readonly number[] {
  const last = log(file).split('hello').at(-1) ?? '';
  return [...last.matchAll(/child (\d+)/g)].map((match) => Number(match[1]));
}

function commandOf(pid: number): string {
  try {
    return readFileSync(`/proc/${pid}/cmdline`, 'utf8');
  } catch {
    return ''; // it has ended
  }
}

function environmentOf(pid: number): readonly string[] {
  const text = readFileSync(`/proc/${pid}/environ`, 'utf8');
  return text.split('\0').flatMap((entry) => (entry === '' ? [] : [entry.split('=')[0] ?? '']));
}
