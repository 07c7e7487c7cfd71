import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { run } from '../../../test/support/cli/program.ts';
import { RELEASED, releasedObjects } from '../../../test/support/released.ts';
import { anEnded } from '../../../test/support/report/execution.ts';
import { aPublishedReport, aReportConfigMap } from '../../../test/support/report/published.ts';

const { object, spec, status } = anEnded();
const withStatus = (changes: object = {}) => ({
  objective: [{ ...object, spec, status: { ...status, ...changes } }],
});

describe('antipode report', () => {
  it('prints the outcome of an execution', async () => {
    const { code, stdout } = await run(['report', 'fire'], withStatus());

    expect(code).toBe(0);
    expect(stdout).toMatchInlineSnapshot(`
      "Failover of shop succeeded
        execution  dr/fire, ended 2026-03-01 12:00:13 UTC
        requester  an unrecorded user of kubectl-create; see the API server's audit log
        reason     fire in eu-west
        result     recovered in eu-north: lost 41s, took 12s
        lost       41s (objective 5m: met)
        took       12s (objective 10s: missed)
        warnings   1 warning

      Checks
        Passed  Recovery point dr-shop-20260301115920 was compared with its source
        Passed  Pods are ready: shop.example.com is served

      Volume data
        HasData  PersistentVolumeClaim/shop/db  as of 11:59:20

      Critical path
        7s  restore/Deployment.apps/shop/web

      Warnings
        eu-west has NOT been fenced
      "
    `);
  });

  it('prints JSON, with secrets redacted', async () => {
    const { stdout } = await run(['report', 'fire', '-o', 'json'], withStatus());

    expect(JSON.parse(stdout)).toMatchObject({
      execution: { name: 'fire' },
      outcome: { phase: 'Succeeded' },
    });
    expect(stdout).not.toContain('hunter2');
  });

  it.each([
    ['fire', withStatus({ phase: 'Running', progress: '3/9' }), /has not finished: 3\/9 steps/],
    ['nothing', withStatus(), /no DRExecution dr\/nothing/],
  ])('exits with 1 if there is no report: %s', async (name, world, message) => {
    const { code, stderr } = await run(['report', name], world);

    expect(code).toBe(1);
    expect(stderr).toMatch(message);
  });
});

describe('antipode report --download', () => {
  const stored = { state: 'Written', json: 'reports/fire.json', html: 'reports/fire.html' };
  const { evidence, configMap, files: signed } = aPublishedReport();
  const other = aPublishedReport();
  const execution = withStatus({ evidence });
  const published = { objective: [...execution.objective, configMap] };
  const args = ['report', 'fire', '--download', 'out'];

  it('saves both files, and names the key that verified them', async () => {
    const { code, stdout, files } = await run(args, published);

    expect(code).toBe(0);
    expect(files).toMatchObject({ 'out/fire.json': signed.json, 'out/fire.html': signed.html });
    expect(stdout).toContain(evidence.keyId);
  });

  it('saves nothing if the report was replaced', async () => {
    const { code, stderr, files } = await run(args, { objective: [...execution.objective, other.configMap] });

    expect(code).toBe(1);
    expect(stderr).toMatch(/was replaced.*reports\/fire\.json/);
    expect(Object.keys(files).filter((path) => path.startsWith('out/'))).toEqual([]);
  });

  it.each([
    ['is another key', args, other.publicKey, 1, evidence.keyId],
    ['is not a key', args, 'text', 1, 'key.pem is not a public key'],
    ['is given without --download', ['report', 'fire'], other.publicKey, 2, '--key needs --download'],
  ])('fails if --key %s', async (_, command, pem, code, message) => {
    expect(
      await run([...command, '--key', 'key.pem'], { ...published, files: { 'key.pem': pem } }),
    ).toMatchObject({ code, stderr: expect.stringContaining(message) });
  });

  it('saves a report of release be941917 unchanged, but only with its public key', async () => {
    const name = 'compat-be941917-32232';
    const read = (file: string) => readFileSync(join(RELEASED, 'be941917', file), 'utf8');
    const json = read(`bucket/antipode/reports/dr.compat-be941917/${name}-126c0e16.json`);
    const world = {
      objective: [
        ...(await releasedObjects('be941917', 'drexecution.yaml')),
        aReportConfigMap(json, `antipode-report-${name}-126c0e16`),
      ],
      files: { 'public.pem': read('report-public.pem') },
    };
    const download = ['report', name, '--download', 'out'];

    const withoutKey = await run(download, world);
    const { files } = await run([...download, '--key', 'public.pem'], world);
    const verified = await run(['report', 'verify', `out/${name}.json`, '--key', 'public.pem'], { files });

    expect(withoutKey).toMatchObject({ code: 1, stderr: expect.stringContaining('--key public.pem') });
    expect(files).toMatchObject({
      [`out/${name}.json`]: json,
      [`out/${name}.html`]: expect.stringContaining(name),
    });
    expect(verified.code).toBe(0);
  });

  it('prints the paths as JSON', async () => {
    const { stdout } = await run([...args, '-o', 'json'], published);

    expect(JSON.parse(stdout)).toEqual({ json: 'out/fire.json', html: 'out/fire.html' });
  });

  it.each([
    ['the execution is running', withStatus({ phase: 'Running' }), /has not finished/],
    ['the report was not published', withStatus({ evidence: stored }), /not published.*reports\/fire\.json/],
    [
      'the report is too large',
      withStatus({ evidence: { ...stored, message: 'it is too large' } }),
      /too large.*reports\/fire\.json/,
    ],
    ['the ConfigMap was deleted', execution, /antipode-report-fire has been deleted/],
    [
      'the user lacks permission',
      { ...published, options: { forbidden: ['ConfigMap'] } },
      /"get" on ConfigMap antipode-report-fire in namespace dr/,
    ],
    [
      'the file exists',
      { ...published, files: { 'out/fire.json': 'mine' } },
      /out\/fire\.json could not be created: EEXIST/,
    ],
  ])('exits with 1 if %s', async (_, world, message) => {
    const { code, stderr, files } = await run(args, world);

    expect(code).toBe(1);
    expect(stderr).toMatch(message);
    expect(files).not.toHaveProperty(['out/fire.html']);
  });
});
