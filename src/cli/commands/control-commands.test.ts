import { describe, expect, it } from 'vitest';
import { run, scenario } from '../../../test/support/cli/program.ts';
import { anObject } from '../../../test/support/objects.ts';
import { plan } from '../../../test/support/report/execution.ts';
import type { KubeObject } from '../../api/object.ts';

const step = { id: 'restore/Deployment.apps/shop/web', kind: 'Restore', phase: 'Running' };
const execution = (name: string, status: object, spec: object = {}): KubeObject =>
  anObject('DRExecution', `dr/${name}`, {
    apiVersion: 'antipode.dev/v1alpha1',
    spec: { scenario: 'shop', kind: 'Failover', ...spec },
    status,
  });
const running = execution('shop-1', { phase: 'Running', steps: [step] }, { control: { retry: 2 } });

const runWith = (args: readonly string[], ...executions: readonly KubeObject[]) =>
  run(args, { objective: [scenario(), ...executions] });

describe('execution control commands', () => {
  it.each([
    [['pause', 'shop'], { paused: true }],
    [['resume', 'shop-1'], { paused: false }],
    [['cancel', 'shop'], { cancelled: true }],
    [['retry', 'shop'], { retry: 3 }],
    [
      ['skip', 'shop', step.id, '--comment', 'not needed'],
      { skip: [{ step: step.id, comment: 'not needed' }] },
    ],
  ])('antipode %j', async (args, control) => {
    const { code, stderr, objective } = await runWith(args, execution('old', { phase: 'Failed' }), running);

    expect({ code, stderr }).toEqual({ code: 0, stderr: '' });
    expect(objective.patches).toEqual([{ spec: { control } }]);
  });

  it('approve applies only to an execution that requires approval', async () => {
    const waiting = execution('shop-2', { phase: 'Pending' }, { approval: 'Required' });

    expect((await runWith(['approve', 'shop'], waiting)).objective.patches).toEqual([
      { spec: { control: { approved: true } } },
    ]);
    expect(await runWith(['approve', 'shop'], running)).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('does not require approval'),
    });
  });

  it('switch-dns approves the DNS cutover', async () => {
    const command = 'switch-dns';
    const waiting = execution('shop-2', { phase: 'Running', plan: { ...plan, namesOnRequest: true } });

    const { code, stdout, stderr, objective } = await runWith([command, 'shop'], waiting);

    expect({ code, stderr }).toEqual({ code: 0, stderr: '' });
    expect(stdout).toContain('shop-2 will switch each DNS record');
    expect(objective.patches).toEqual([{ spec: { control: { moveNames: true } } }]);
  });

  it.each([
    [['pause', 'crm'], 'no running execution for dr/crm'],
    [['retry', 'old'], 'Start a new execution; it continues from the current state'],
    [['skip', 'shop', 'prepare', '--comment', 'x'], `Steps that can: ${step.id}`],
  ])('antipode %j fails with an explanation', async (args, message) => {
    const { code, stderr, objective } = await runWith(args, execution('old', { phase: 'Failed' }), running);

    expect(code).toBe(1);
    expect(stderr).toContain(message);
    expect(objective.patches).toEqual([]);
  });
});
