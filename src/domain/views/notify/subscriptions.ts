/** Builds the subscriptions: each scenario's own receivers, and the operator's default receivers for the rest. Pure. */

import type { KubeObject } from '../../../api/object.ts';
import { notify, type Receiver } from '../../../api/v1alpha1/dr-scenario-notify.ts';
import { storedScenario } from '../../../api/v1alpha1/stored.ts';
import { alike } from '../../base/alike.ts';
import { formatOf } from './formats.ts';
import type { StatusNotification } from './notification.ts';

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
