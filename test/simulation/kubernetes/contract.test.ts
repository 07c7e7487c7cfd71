/** Runs the contract on the model. test/e2e/lab/kubernetes-contract.test.ts runs it on a real cluster. */
import { test } from 'vitest';
import { dice } from '../kernel/random.ts';
import { newProcess, Scheduler } from '../kernel/scheduler.ts';
import { ModelCluster } from './cluster.ts';
import { expectClause, type Subject } from './contract/client.ts';
import { CONTRACT } from './contract/contract.ts';
import { CSI_DRIVER } from './storage-system.ts';

function modelOn(scheduler: Scheduler, seed: string): Subject {
  const { api } = new ModelCluster({
    name: 'west',
    scheduler,
    dice: dice(seed),
    hasAntipodeCrds: true,
    hasSnapshots: true,
    bindingMode: 'Immediate',
    address: '192.0.2.1',
    // As in the lab, the Pods of Jobs succeed.
    program: (container) => container.podName.startsWith('task-') && container.exit(0),
  });
  api.dropWatches();
  const client = newProcess('client');
  return {
    storage: { driver: CSI_DRIVER, storageClassName: 'disk' },
    pause: (millis) => scheduler.pause(millis),
    send: (request) =>
      new Promise((resolve) => {
        const answer = api.handle({ ...request, user: 'admin' });
        const reply = (status: number, body: string) =>
          scheduler.after(5, () => resolve({ status, body }), client);
        const lines: string[] = [];
        if (answer.kind === 'response') reply(answer.status, answer.body);
        else answer.start({ send: (line) => lines.push(line), end: () => reply(200, lines.join('')) });
      }),
  };
}

test.each(CONTRACT)('%s', async (name, clause) => {
  const scheduler = new Scheduler();
  await scheduler.run(() => expectClause(clause, modelOn(scheduler, name), 'contract'));
});
