import { describe, expect, it } from 'vitest';
import { run, scenario } from '../../test/support/cli/program.ts';
import { anObject } from '../../test/support/objects.ts';
import type { KubeObject } from '../api/object.ts';

const step = { id: 'restore/Deployment.apps/shop/web', kind: 'Restore', phase: 'Running' };
const execution = (name: string, status: object, spec: object = {}): KubeObject =>
  anObject('DRExecution', `dr/${name}`, {
    apiVersion: 'antipode.dev/v1alpha1',
    spec: { scenario: 'shop', kind: 'Failover', ...spec },
    status,
  });
const running = execution('shop-1', { phase: 'Running', steps: [step] }, { control: { retry: 2 } });

const say = (args: readonly string[], ...executions: readonly KubeObject[]) =>
  run(args, { objective: [scenario(), ...executions] });

describe('people in control', () => {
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
    const { code, stderr, objective } = await say(args, execution('old', { phase: 'Failed' }), running);

    expect({ code, stderr }).toEqual({ code: 0, stderr: '' });
    expect(objective.patches).toEqual([{ spec: { control } }]);
  });

  it('approve lets an execution begin that waits for it, and no other', async () => {
    const waiting = execution('shop-2', { phase: 'Pending' }, { approval: 'Required' });

    expect((await say(['approve', 'shop'], waiting)).objective.patches).toEqual([
      { spec: { control: { approved: true } } },
    ]);
    expect(await say(['approve', 'shop'], running)).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('needs no approval'),
    });
  });

  it.each([
    [['pause', 'crm'], 'there is no execution of that name or scenario'],
    [['retry', 'old'], 'a new one goes on from what is there'],
    [['skip', 'shop', 'prepare', '--comment', 'x'], `these are: ${step.id}`],
  ])('antipode %j says what can be done instead', async (args, message) => {
    const { code, stderr, objective } = await say(args, execution('old', { phase: 'Failed' }), running);

    expect(code).toBe(1);
    expect(stderr).toContain(message);
    expect(objective.patches).toEqual([]);
  });
});
