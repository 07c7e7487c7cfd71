/** Decides whether a test message is due, who receives it and what it contains. Pure. */
import type { KubeObject } from '../../../api/object.ts';
import type { Receiver } from '../../../api/v1alpha1/dr-scenario-notify.ts';
import { type TestRequest, testRequestOf } from '../../../api/v1alpha1/notification-test.ts';
import { storedScenario } from '../../../api/v1alpha1/stored.ts';
import { elapsed, fromRfc3339, type Instant, minutes, toRfc3339 } from '../../base/time.ts';
import type { Notice } from './notification.ts';
import { type Subscription, subscriptionsOf } from './subscriptions.ts';

/** An annotation that was left behind or restored from a backup must not page anyone. Allows for clock skew. */
const MAX_REQUEST_AGE = minutes(15);

/** Returns the newest request on these objects, unless it has expired. */
export const pendingTest = (objects: readonly KubeObject[], now: Instant): TestRequest | undefined =>
  objects
    .flatMap((object) => testRequestOf(object) ?? [])
    .filter(({ at }) => Math.abs(elapsed(fromRfc3339(at) ?? now, now)) <= MAX_REQUEST_AGE)
    .toSorted((a, b) => a.at.localeCompare(b.at))
    .at(-1);

/** Returns the receivers of a scenario's events, regardless of their `events` and `order`. */
export function testedSubscriptions(
  { receiver: name }: TestRequest,
  scenario: KubeObject | undefined,
  defaultReceivers: readonly Receiver[],
): readonly Subscription[] {
  const all =
    scenario === undefined || storedScenario(scenario).spec?.notify === undefined
      ? subscriptionsOf([], defaultReceivers)
      : subscriptionsOf([scenario], []);
  return all.filter(({ receiver }) => name === undefined || receiver.name === name);
}

export function testNotice({ id }: TestRequest, object: KubeObject | undefined, now: Instant): Notice {
  const { namespace, name } = object?.metadata ?? {};
  const scenario = object && `${namespace}/${name}`;
  return {
    id: `Test-${id}`,
    event: 'Test',
    source: `/apis/antipode.dev/v1alpha1${object === undefined ? '' : `/namespaces/${namespace}/drscenarios/${name}`}`,
    since: toRfc3339(now),
    scenario,
    summary: `This is a test message from Antipode${scenario === undefined ? '' : ` for scenario ${scenario}`}.`,
    action: 'No action is needed. It was requested with: kubectl dr notify test',
  };
}
