/** Builds the subscriptions: each scenario's own receivers, and the operator's default receivers for the rest. Pure. */
import type { KubeObject } from '../../../api/object.ts';
import { notify, type Receiver } from '../../../api/v1alpha1/dr-scenario-notify.ts';
import { type TestRequest, testRequestOf } from '../../../api/v1alpha1/notification-test.ts';
import { storedScenario } from '../../../api/v1alpha1/stored.ts';
import { alike } from '../../base/alike.ts';
import { elapsed, fromRfc3339, type Instant, minutes, toRfc3339 } from '../../base/time.ts';
import { formatOf } from './formats.ts';
import type { Notice, StatusNotification } from './notification.ts';

export interface Subscription {
  /** `pager` for a default receiver, `dr/shop/pager` for a scenario's. Stored in the ledger. */
  readonly key: string;
  readonly receiver: Receiver;
  /** Undefined for a default receiver. */
  readonly scenario: KubeObject | undefined;
  readonly accepts: (news: StatusNotification) => boolean;
}

export interface NotifyAccess {
  /** Whether a scenario may use this receiver of its own. */
  readonly isAllowed: (own: Pick<Subscription, 'scenario' | 'receiver'>) => boolean;
  /** Whether the scenarios of a namespace may use the default receivers. */
  readonly admits: (namespace: string) => boolean;
}

export function subscriptionsOf(
  scenarios: readonly KubeObject[],
  defaultReceivers: readonly Receiver[],
  { isAllowed, admits }: NotifyAccess = { isAllowed: () => true, admits: () => true },
): readonly Subscription[] {
  const own = new Set<string>();
  const scenarioSubscriptions = scenarios.flatMap((scenario): readonly Subscription[] => {
    const { spec } = storedScenario(scenario);
    if (spec?.notify === undefined) return [];
    const parsed = notify.safeParse(spec.notify);
    if (!parsed.success) return [];
    const { namespace = '', name } = scenario.metadata;
    const text = `${namespace}/${name}`;
    // A scenario whose own receivers are all refused must not fail in silence.
    if (parsed.data.length === 0 || parsed.data.some((receiver) => isAllowed({ scenario, receiver })))
      own.add(text);
    const regions = [spec.source?.region, spec.recovery?.region];
    const concerns = (news: StatusNotification): boolean =>
      news.scenario === undefined ? regions.includes(news.region) : news.scenario === text;
    return parsed.data.map((receiver) => ({
      key: `${text}/${receiver.name}`,
      receiver,
      scenario,
      accepts: (news) => wants(receiver, news) && concerns(news),
    }));
  });
  // A scenario that has lost its access is no longer protected, which must not go unnoticed.
  const accepted = new Set(
    scenarios
      .filter((one) => storedScenario(one).status?.acceptedGeneration !== undefined)
      .map(({ metadata }) => metadata.uid),
  );
  const isDefault = ({ scenario, uid }: StatusNotification): boolean =>
    scenario === undefined ||
    (!own.has(scenario) && (accepted.has(uid) || admits(scenario.slice(0, scenario.indexOf('/')))));
  const defaultSubscriptions = defaultReceivers.map(
    (receiver): Subscription => ({
      key: receiver.name,
      receiver,
      scenario: undefined,
      accepts: (news) => wants(receiver, news) && isDefault(news),
    }),
  );
  return [...defaultSubscriptions, ...scenarioSubscriptions];
}

const wants = ({ events }: Receiver, { event }: StatusNotification): boolean =>
  events?.includes(event) ?? true;

/**
 * Groups the subscriptions that are delivered together, by the first of them. The scenarios of a namespace often name
 * the same chat receiver, for example through a policy's template.
 */
export const channelsOf = (subscriptions: readonly Subscription[]) =>
  alike(subscriptions, ({ key, receiver, scenario }) =>
    formatOf(receiver).delivery === 'chat' ? [scenario?.metadata.namespace, receiver] : [key],
  );

// Decides whether a test message is due, who receives it and what it contains.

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
