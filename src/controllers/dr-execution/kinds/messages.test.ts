import { expect, it } from 'vitest';
import { anEnded, plan, report } from '../../../../test/support/report/execution.ts';
import { messagesOf } from './messages.ts';

it.each([
  ['seven seconds after the verdict', '2026-03-01T11:59:53.000Z', ['41s', '12s', '7s']],
  ['at once', '2026-03-01T11:59:59.800Z', ['41s', '12s']],
  ['without a verdict', undefined, ['41s', '12s']],
])('a failover that starts %s reports its loss, its time and any wait', (_, verdictAt, durations) => {
  const { spec, status } = anEnded();
  const execution = { namespace: 'dr', name: 'fire', spec };
  const end = { execution, plan: { ...plan, verdictAt }, steps: status.steps ?? [], report };

  const [, message] = messagesOf(plan, spec).success(end);

  expect(message.match(/\d+m?s/g)).toEqual(durations);
});
