import { dump } from 'js-yaml';
import { describe, expect, it } from 'vitest';
import { readScenarioFile } from './scenario-file.ts';

const scenario = (metadata: object, more: object = {}) => ({
  apiVersion: 'antipode.dev/v1alpha1',
  kind: 'DRScenario',
  metadata,
  spec: {
    source: { region: 'a' },
    recovery: { region: 'b' },
    objectives: { rpo: '5m', rto: '10m' },
    resources: { namespaces: ['shop'] },
  },
  ...more,
});
const read = (text: string, namespace?: string) =>
  readScenarioFile(text, { name: 'new.yaml', namespace, fallback: 'of-context' });

describe('the scenario in a file', () => {
  it('is found among other documents and in a List', () => {
    const config = dump({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'x' } });
    const list = dump({ apiVersion: 'v1', kind: 'List', items: [scenario({ name: 'shop' })] });

    expect(read(`${config}---\n${dump(scenario({ name: 'shop' }))}`)).toMatchObject({ kind: 'scenario' });
    expect(read(list)).toMatchObject({ kind: 'scenario' });
  });

  it.each([
    ['databases: {enabled: no}', { databases: { enabled: false } }],
    ['hooks:\n    # - name: flush', { hooks: [] }],
    ['keep: 3\n    keep: 5', { keep: 5 }],
    ['<<: {keep: 010}', { keep: 8 }],
    [
      'schedule: {exclusionWindows: [{from: 22:00, to: 23:30}]}',
      { schedule: { exclusionWindows: [{ from: '22:00' }] } },
    ],
  ])('has what kubectl makes of %j', (yaml, replication) => {
    const text = `${dump(scenario({ name: 'shop' }))}  replication:\n    ${yaml}\n`;

    expect(read(text)).toMatchObject({ spec: { replication } });
  });

  it('is reported missing with the kinds that the file has', () => {
    const text = dump(scenario({ name: 'shop' }, { kind: 'drscenario' }));

    expect(read(text)).toMatchObject({
      kind: 'invalid',
      message: expect.stringContaining('only drscenario'),
    });
  });

  it('takes its namespace from the file, else from --namespace, else from the context', () => {
    const namespaceOf = (text: string, namespace?: string) => {
      const found = read(text, namespace);
      return found.kind === 'scenario' ? found.object.metadata.namespace : found.message;
    };

    expect(namespaceOf(dump(scenario({ name: 'shop', namespace: 'own' })))).toBe('own');
    expect(namespaceOf(dump(scenario({ name: 'shop' })), 'given')).toBe('given');
    expect(namespaceOf(dump(scenario({ name: 'shop' })))).toBe('of-context');
  });

  it('is stripped of status and server-generated metadata', () => {
    const metadata = {
      name: 'shop',
      resourceVersion: '1',
      uid: 'u',
      managedFields: [],
      labels: { team: 'a' },
    };

    const found = read(dump(scenario(metadata, { status: { phase: 'Protected' } })));

    expect(found).toMatchObject({ kind: 'scenario' });
    expect(found.kind === 'scenario' && found.object.metadata).toEqual({
      name: 'shop',
      namespace: 'of-context',
      labels: { team: 'a' },
    });
    expect(found.kind === 'scenario' && Object.keys(found.object)).not.toContain('status');
  });

  it('has its defaults applied for comparison, and is left as written for the API server', () => {
    const found = read(dump(scenario({ name: 'shop' })));

    expect(found).toMatchObject({ spec: { failover: { mode: 'Manual' } } });
    expect(found.kind === 'scenario' && found.object['spec']).not.toHaveProperty('failover');
  });

  it.each<[string, string, string]>([
    [
      'more than one',
      [scenario({ name: 'a' }), scenario({ name: 'b' })].map((one) => dump(one)).join('---\n'),
      '2 DRScenarios',
    ],
    ['one without a name', dump(scenario({})), 'metadata.name: is missing'],
    ['an empty file', '', 'has no DRScenario'],
  ])('is refused when there is %s', (_, text, message) => {
    expect(read(text)).toMatchObject({ kind: 'invalid', message: expect.stringContaining(message) });
  });
});
