import { describe, expect, it } from 'vitest';
import { run } from '../../test/support/cli/program.ts';
import { anEnded } from '../../test/support/report/execution.ts';

const { object, spec, status } = anEnded();
const of = (changes: object = {}) => ({
  objective: [{ ...object, spec, status: { ...status, ...changes } }],
});

describe('antipode report', () => {
  it('prints what came of an execution', async () => {
    const { code, stdout } = await run(['report', 'fire'], of());

    expect(code).toBe(0);
    expect(stdout).toMatchInlineSnapshot(`
      "Failover of shop succeeded
        execution  dr/fire, ended 2026-03-01 12:00:13 UTC
        asked by   somebody with the program kubectl-create; which person is not recorded here, but in the audit log of the API server, if it has one
        why        fire in eu-west
        result     recovered in eu-north: lost 41s, took 12s
        lost       41s (objective 5m: met)
        took       12s (objective 10s: missed)
        warnings   1 warning

      Checks
        Passed  Recovery point dr-shop-20260301115920 was compared with its source
        Passed  Users are served: shop.example.com is served

      Data of volumes
        HasData  PersistentVolumeClaim/shop/db  as of 11:59:20

      What took the time
        7s  restore/Deployment.apps/shop/web

      To look at
        eu-west has NOT been fenced
      "
    `);
  });

  it('prints it as JSON, without what may be secret', async () => {
    const { stdout } = await run(['report', 'fire', '-o', 'json'], of());

    expect(JSON.parse(stdout)).toMatchObject({
      execution: { name: 'fire' },
      outcome: { phase: 'Succeeded' },
    });
    expect(stdout).not.toContain('hunter2');
  });

  it.each([
    ['fire', of({ phase: 'Running', progress: '3/9' }), /has not ended: 3\/9 steps/],
    ['nothing', of(), /no DRExecution dr\/nothing/],
  ])('exits with 1 where there is none: %s', async (name, world, message) => {
    const { code, stderr } = await run(['report', name], world);

    expect(code).toBe(1);
    expect(stderr).toMatch(message);
  });
});
