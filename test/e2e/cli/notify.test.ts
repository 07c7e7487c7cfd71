/** `notify test` against a running operator with the chart's RBAC permissions, and simulated Slack and PagerDuty. */
import { execFile } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { OPERATOR_NAMESPACE } from '../../../hack/harness/install.ts';
import type { Lab } from '../../../hack/lab/types.ts';
import { TEST_ANNOTATION } from '../../../src/api/v1alpha1/notification-test.ts';
import {
  pagerDuty,
  ROUTING_KEY,
  type RunningService,
  SLACK_PATH,
  serve,
  slack,
} from '../../support/notify/services.ts';
import { getLab } from '../lab.ts';
import { type Antipode, aNamespace, apply, aScenario, installOn } from '../support/antipode.ts';
import { signingKey } from '../support/receiver.ts';

const NAMESPACE = 'notify-test';
const MAIN = join(import.meta.dirname, '..', '..', '..', 'src', 'cli', 'main.ts');
let lab: Lab;
let antipode: Antipode;
let directory: string;
let chat: RunningService;
let pager: RunningService;

const aSecret = (namespace: string, name: string, stringData: object) => ({
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: { namespace, name },
  stringData,
});
const receiver = (name: string, format: string) => ({ name, webhook: { format, connectionSecret: name } });

beforeAll(async () => {
  lab = await getLab();
  directory = await mkdtemp(join(tmpdir(), 'antipode-'));
  [chat, pager] = [await serve(slack), await serve(pagerDuty(new Map()))];
  antipode = await installOn(lab, {}, [`--notify=${JSON.stringify([receiver('pager', 'PagerDuty')])}`]);
  const notify = [receiver('chat', 'Slack'), receiver('no-role', 'Slack')];
  const [, ...permission] = signingKey(NAMESPACE, 'chat', Buffer.of());
  await apply(lab.objective, [
    aNamespace(NAMESPACE),
    aSecret(OPERATOR_NAMESPACE, 'pager', { url: pager.url, routingKey: ROUTING_KEY }),
    aSecret(NAMESPACE, 'chat', { url: `${chat.url}${SLACK_PATH}` }),
    ...permission,
    aScenario(lab, { namespace: NAMESPACE, name: 'shop', namespaces: ['notify-shop'], spec: { notify } }),
  ]);
  await writeFile(join(directory, 'kubeconfig'), await lab.objective.linkedKubeconfig(), { mode: 0o600 });
});

afterAll(async () => {
  await antipode?.remove();
  await Promise.all([chat?.close(), pager?.close()]);
  await lab.objective.kubectl(['-n', OPERATOR_NAMESPACE, 'delete', 'secret', 'pager', '--ignore-not-found']);
  await lab.objective.kubectl(['delete', 'namespace', NAMESPACE, '--wait=false']);
  await rm(directory, { recursive: true, force: true });
});

function notifyTest(...args: readonly string[]): Promise<{ code: unknown; stdout: string; stderr: string }> {
  const all = ['notify', 'test', ...args, '-o', 'json', '--kubeconfig', join(directory, 'kubeconfig')];
  return new Promise((resolve) => {
    execFile(process.execPath, [MAIN, ...all], (error, stdout, stderr) =>
      resolve({ code: error?.code ?? 0, stdout, stderr }),
    );
  });
}

test('the default receivers get a test message', async () => {
  const ended = await notifyTest();

  expect(ended).toMatchObject({ code: 0, stderr: '' });
  expect(JSON.parse(ended.stdout).answers).toMatchObject([{ receiver: 'pager', accepted: true }]);
  expect(pager.accepted).toMatchObject([{ event_action: 'trigger' }, { event_action: 'resolve' }]);
});

test("a scenario's receivers get a test message, and no credential or request is left behind", async () => {
  const { code, stdout } = await notifyTest('shop', '-n', NAMESPACE);

  expect(code).toBe(1);
  expect(JSON.parse(stdout).answers).toMatchObject([
    { receiver: 'chat', accepted: true },
    { receiver: 'no-role', accepted: false, answer: expect.stringContaining(`Secret ${NAMESPACE}/no-role`) },
  ]);
  expect(JSON.stringify(chat.accepted)).toContain(`Test message: ${NAMESPACE}/shop`);
  const stored = await lab.objective.kubectl(['get', 'drs,rh,cm,events', '-A', '-o', 'json']);
  expect(`${stored}${await antipode.log()}`).not.toContain('hunter2');
  expect(stored).not.toContain(TEST_ANNOTATION);
});
