import { gzipSync } from 'node:zlib';
import { describe, expect, it } from 'vitest';
import { run } from '../../test/support/cli/program.ts';
import { anObject } from '../../test/support/objects.ts';
import { anEnded } from '../../test/support/report/execution.ts';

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
        Passed  Users are served: shop.example.com is served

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
  const execution = withStatus({ evidence: { ...stored, configMap: 'antipode-report-fire' } });
  const pack = (text: string): string => gzipSync(text).toString('base64');
  const configMap = anObject('ConfigMap', 'dr/antipode-report-fire', {
    binaryData: { 'report.json.gz': pack('{"signed":1}'), 'report.html.gz': pack('<p>report</p>') },
  });
  const published = { objective: [...execution.objective, configMap] };
  const args = ['report', 'fire', '--download', 'out'];

  it('saves both files, and prints the command that verifies the signature', async () => {
    const { code, stdout, files } = await run(args, published);

    expect(code).toBe(0);
    expect(files).toMatchObject({ 'out/fire.json': '{"signed":1}', 'out/fire.html': '<p>report</p>' });
    expect(stdout).toContain('antipode report verify out/fire.json');
  });

  it('prints the paths as JSON', async () => {
    const { stdout } = await run([...args, '-o', 'json'], published);

    expect(JSON.parse(stdout)).toEqual({ json: 'out/fire.json', html: 'out/fire.html' });
  });

  it.each([
    ['the execution is running', withStatus({ phase: 'Running' }), /has not finished/],
    [
      'an earlier release wrote the report',
      withStatus({ evidence: stored }),
      /earlier release.*reports\/fire\.json/,
    ],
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
