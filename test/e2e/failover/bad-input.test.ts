/** Tests user errors and broken environments: each is reported clearly, and nothing that was protected is lost. */
import { mkdir, rename, rm, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { executionsOf, untilExecuted } from '../../../hack/harness/executions.ts';
import { waitFor } from '../../../hack/harness/wait.ts';
import type { Lab } from '../../../hack/lab/types.ts';
import { at, type Fields } from '../../../src/api/fields.ts';
import { getLab } from '../lab.ts';
import {
  type Antipode,
  aNamespace,
  apply,
  aScenario,
  conditionIn,
  installOn,
  untilScenario,
} from '../support/antipode.ts';
import { aQuota, namespaceWithQuota } from '../support/quota.ts';

const NAMESPACE = 'bad-input-dr';
let lab: Lab;
let antipode: Antipode;

beforeAll(async () => {
  lab = await getLab();
  antipode = await installOn(lab);
  await apply(lab.objective, [aNamespace(NAMESPACE)]);
});

afterAll(() => antipode?.remove());

const aConfigMap = (namespace: string, name: string, data: Fields = { a: 'b' }): Fields => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name, namespace },
  data,
});
const pointOf = (status: Fields): unknown => at(status, 'recoveryPoint', 'name');
const until = (name: string, what: string, accept: (status: Fields) => boolean, seconds?: number) =>
  untilScenario(lab, antipode, { namespace: NAMESPACE, name }, what, accept, seconds);
const declare = (name: string, namespaces: readonly string[], spec: Fields = {}) =>
  apply(lab.objective, [aScenario(lab, { namespace: NAMESPACE, name, namespaces, spec })]);

/** Creates a namespace with one ConfigMap in the source, and protects it with a scenario of the same name. */
async function protectedNamespace(name: string, spec: Fields = {}): Promise<Fields> {
  await apply(lab.source, [aNamespace(name), aConfigMap(name, 'settings')]);
  await declare(name, [name], spec);
  return until(name, 'Protected', ({ phase }) => phase === 'Protected');
}

function execute(scenario: string) {
  return apply(lab.objective, [
    {
      apiVersion: 'antipode.dev/v1alpha1',
      kind: 'DRExecution',
      metadata: { name: `${scenario}-go`, namespace: NAMESPACE },
      spec: { scenario, kind: 'Failover' },
    },
  ]);
}

const ended = (scenario: string) => untilExecuted(lab.objective, { namespace: NAMESPACE, scenario }, 180);

/** Waits for a step message that contains `part`, and returns it. */
const stepMessage = (scenario: string, part: string) =>
  waitFor({ what: `a step of ${scenario} to report "${part}"`, seconds: 120 }, async () => {
    const [execution] = await executionsOf(lab.objective, { namespace: NAMESPACE, scenario });
    return execution?.status.steps
      ?.map(({ message }) => message ?? '')
      .find((message) => message.includes(part));
  });

describe('a scenario', () => {
  it('with an unknown region is rejected, and the message lists the known regions and the fix', async () => {
    await declare('unknown-region', ['default'], { recovery: { region: 'atlantis' } });
    const status = await until(
      'unknown-region',
      'evaluated',
      (seen) => conditionIn(seen, 'Accepted') !== undefined,
    );
    expect(conditionIn(status, 'Accepted')).toMatchObject({
      status: 'False',
      reason: 'RegionNotFound',
      message: expect.stringMatching(/atlantis.*known: eu-north, eu-west.*correct the name/),
    });
  });

  it('keeps its accepted spec and stays protected after an invalid edit', async () => {
    const before = await protectedNamespace('bad-edit');
    await declare('bad-edit', ['bad-edit'], { recovery: { region: 'atlantis' } });
    const rejected = await until(
      'bad-edit',
      'rejected',
      (seen) => conditionIn(seen, 'Accepted')?.status === 'False',
    );
    expect(conditionIn(rejected, 'Accepted')?.message).toContain('generation 1 remains in effect');
    expect(rejected['acceptedSpec']).toEqual(before['acceptedSpec']);
    await apply(lab.source, [aConfigMap('bad-edit', 'settings', { a: 'changed' })]);
    await until(
      'bad-edit',
      'captured again',
      (seen) => pointOf(seen) !== pointOf(before) && seen['phase'] === 'Protected',
    );
  });

  it('keeps its accepted spec while a new edge names a missing object, and accepts the edge once the object exists', async () => {
    const name = 'bad-edge-edit';
    const before = await protectedNamespace(name);
    const edges = [{ before: `ConfigMap/${name}/settings`, after: `ConfigMap/${name}/late` }];
    await declare(name, [name], { dependencies: { edges } });
    const verdicts: unknown[] = [];
    const isRefused = (seen: Fields) => conditionIn(seen, 'Accepted')?.reason === 'UnknownDependency';
    const rejected = await until(name, 'rejected', isRefused);
    expect(conditionIn(rejected, 'Accepted')?.message).toContain('generation 1 remains in effect');
    await apply(lab.source, [aConfigMap(name, 'settings', { a: 'changed' })]);
    const after = await until(name, 'captured again', (seen) => {
      verdicts.push(conditionIn(seen, 'Accepted')?.status);
      return pointOf(seen) !== pointOf(before) && seen['phase'] === 'Protected';
    });
    expect(new Set(verdicts)).toEqual(new Set(['False']));
    expect(after['acceptedSpec']).toEqual(before['acceptedSpec']);
    await apply(lab.source, [aConfigMap(name, 'late')]);
    const taken = await until(name, 'accepted', (seen) => conditionIn(seen, 'Accepted')?.status === 'True');
    expect(at(taken, 'acceptedSpec', 'dependencies', 'edges')).toEqual(edges);
  });

  it('ignores an edge whose object was deleted in the source, with a warning', async () => {
    const name = 'gone-edge';
    await apply(lab.source, [aNamespace(name), aConfigMap(name, 'settings'), aConfigMap(name, 'early')]);
    const edges = [{ before: `ConfigMap/${name}/early`, after: `ConfigMap/${name}/settings` }];
    await declare(name, [name], { dependencies: { edges } });
    const before = await until(name, 'Protected', ({ phase }) => phase === 'Protected');
    await lab.source.kubectl(['-n', name, 'delete', 'configmap', 'early']);
    const after = await until(
      name,
      'captured without the deleted object',
      (seen) => pointOf(seen) !== pointOf(before),
    );
    expect(JSON.stringify(at(after, 'graph', 'warnings'))).toContain(`ConfigMap/${name}/early`);
    expect(conditionIn(after, 'Accepted')?.status).toBe('True');
  });

  it('reports which of its namespaces is missing in the source', async () => {
    await declare('no-namespace', ['never-made']);
    const status = await until(
      'no-namespace',
      'evaluated',
      (seen) => conditionIn(seen, 'Replicated')?.status === 'False',
    );
    expect(conditionIn(status, 'Replicated')).toMatchObject({
      reason: 'NothingSelected',
      message: expect.stringContaining('never-made'),
    });
  });

  it('reports which edge names an unknown object', async () => {
    await apply(lab.source, [aNamespace('bad-edge'), aConfigMap('bad-edge', 'settings')]);
    const edges = [{ before: 'ConfigMap/bad-edge/settings', after: 'Deployment/bad-edge/typo' }];
    await declare('bad-edge', ['bad-edge'], { dependencies: { edges } });
    const status = await until(
      'bad-edge',
      'evaluated',
      (seen) => conditionIn(seen, 'Accepted')?.status === 'False',
    );
    expect(conditionIn(status, 'Accepted')).toMatchObject({
      reason: 'UnknownDependency',
      message: expect.stringContaining('Deployment/bad-edge/typo'),
    });
  });

  it('above the size limit is refused with its size and the fix, while another stays protected', async () => {
    const before = await protectedNamespace('modest');
    // Values below 8 KiB stay in memory, so 70 MB exceed the limit. Large values would need more than 1 GiB.
    const data = Object.fromEntries(Array.from({ length: 125 }, (_, key) => [`k${key}`, 'x'.repeat(8000)]));
    const items = Array.from({ length: 70 }, (_, index) => aConfigMap('oversized', `c${index}`, data));
    await apply(lab.source, [aNamespace('oversized')]);
    onTestFinished(async () => {
      await lab.source.kubectl(['delete', 'namespace', 'oversized', '--wait=false']);
    });
    await lab.source.kubectl(['create', '--validate=false', '-f', '-'], {
      input: items.map((item) => JSON.stringify(item)).join('\n'),
    });
    await declare('oversized', ['oversized']);

    const refused = await until(
      'oversized',
      'refused',
      (seen) => conditionIn(seen, 'Replicated')?.reason === 'CaptureFailed',
    );
    expect(conditionIn(refused, 'Replicated')?.message).toMatch(
      /estimated [\d.]+ MiB.*limit of [\d.]+ MiB.*ConfigMap in namespace oversized.*excludeKinds/,
    );
    expect(pointOf(refused)).toBeUndefined();
    await apply(lab.source, [aConfigMap('modest', 'settings', { a: 'changed' })]);
    await until(
      'modest',
      'captured again',
      (seen) => pointOf(seen) !== pointOf(before) && seen['phase'] === 'Protected',
    );
  });
});

describe('a store', () => {
  it('that is not a directory fails the capture with its path, and the last recovery point is kept', async () => {
    const path = join(antipode.storeDir, '..', 'own-store');
    // A symlink can be replaced atomically. Otherwise a capture could recreate the directory in between.
    const [directory, file, link] = [`${path}-directory`, `${path}-file`, `${path}-link`];
    await mkdir(directory);
    await writeFile(file, 'in the way');
    await symlink(directory, path);
    const before = await protectedNamespace('lost-store', {
      replication: { store: { filesystem: { path } } },
    });
    await symlink(file, link);
    await rename(link, path);
    const failed = await until(
      'lost-store',
      'failing',
      (seen) => conditionIn(seen, 'Replicated')?.status === 'False',
    );
    expect(conditionIn(failed, 'Replicated')?.message).toContain(path);
    expect(pointOf(failed)).toBe(pointOf(before));
    await rm(path);
    await until(
      'lost-store',
      'capturing again',
      (seen) => conditionIn(seen, 'Replicated')?.status === 'True',
    );
  });
});

describe('a failover', () => {
  it('reports an existing object that Antipode did not create, and leaves it untouched', async () => {
    await protectedNamespace('foreign');
    await apply(lab.recovery, [aNamespace('foreign'), aConfigMap('foreign', 'settings', { mine: 'yes' })]);
    await execute('foreign');
    const { status } = await ended('foreign');
    expect(status.phase).toBe('Failed');
    expect(JSON.stringify(status)).toContain('ConfigMap/foreign/settings');
    const kept: { data: Fields } = JSON.parse(
      await lab.recovery.kubectl(['-n', 'foreign', 'get', 'configmap', 'settings', '-o', 'json']),
    );
    expect(kept.data).toEqual({ mine: 'yes' });
  });

  it('reports an exhausted quota, waits, and continues once the quota is raised', async () => {
    await protectedNamespace('full');
    const quota = { namespace: 'full', name: 'tight', resource: 'configmaps' } as const;
    await namespaceWithQuota(lab.recovery, { ...quota, most: 1 });
    await execute('full');
    expect(await stepMessage('full', 'quota')).toMatch(/ConfigMap\/full\/settings.*tight/s);
    await apply(lab.recovery, [aQuota({ ...quota, most: 10 })]);
    expect((await ended('full')).status.phase).toBe('Succeeded');
  });

  it('into a namespace that is being deleted waits until it is gone', async () => {
    await protectedNamespace('terminating');
    const held = {
      ...aConfigMap('terminating', 'held'),
      metadata: { name: 'held', namespace: 'terminating', finalizers: ['test.example.com/hold'] },
    };
    await apply(lab.recovery, [aNamespace('terminating'), held]);
    await lab.recovery.kubectl(['delete', 'namespace', 'terminating', '--wait=false']);
    await execute('terminating');
    expect(await stepMessage('terminating', 'being deleted')).toContain('terminating');
    await lab.recovery.kubectl([
      '-n',
      'terminating',
      'patch',
      'configmap',
      'held',
      '--type=merge',
      '-p',
      '{"metadata":{"finalizers":null}}',
    ]);
    expect((await ended('terminating')).status.phase).toBe('Succeeded');
  });

  it('of a scenario that does not exist is refused', async () => {
    await execute('nothing-of-that-name');
    const { status } = await ended('nothing-of-that-name');
    expect(status).toMatchObject({
      phase: 'Refused',
      message: expect.stringContaining('nothing-of-that-name'),
    });
  });

  it('warns that a source that is still running is only fenced afterwards', async () => {
    await protectedNamespace('unfenced');
    await execute('unfenced');
    const { status } = await ended('unfenced');
    expect(status.phase).toBe('Succeeded');
    expect(status.report?.warnings.join('\n')).toContain('will be fenced');
  });

  it('fails at the DNS step if another external-dns owns the record, and names that owner', async () => {
    const hostname = 'held.dr.test';
    await lab.dns.seedForeignRecord(hostname, '127.9.9.9', 'somebody-else');
    await protectedNamespace('held', {
      dns: {
        records: [{ hostname, source: { addresses: ['127.1.1.1'] }, recovery: { addresses: ['127.2.1.1'] } }],
        authoritativeServers: [lab.dns.server],
        timeout: '15s',
      },
    });
    await execute('held');
    const { status } = await ended('held');
    expect(status.phase).toBe('Failed');
    expect(status.steps?.find(({ kind }) => kind === 'DNS')?.message).toContain('somebody-else');
  });
});
