/** Combines notifications that say the same about several scenarios, for receivers that people read. Pure. */
import { firstFew } from '../../base/first-few.ts';
import type { StatusNotification } from './notification.ts';

export type Digest = readonly [StatusNotification, ...StatusNotification[]];

const namespaceOf = (scenario = ''): string => scenario.replace(/\/.*/, '');

/** Equal for notifications that may be combined. Those of different namespaces never are, so teams stay apart. */
export const topicOf = ({ id, event, outcome, region, scenario, cause }: StatusNotification): string =>
  scenario === undefined ? id : JSON.stringify([event, outcome, region, namespaceOf(scenario), cause]);

/** Keeps the order of each scenario's notifications. */
export function digestsOf(notifications: readonly StatusNotification[]): readonly Digest[] {
  const digests: [StatusNotification, ...StatusNotification[]][] = [];
  const byTopic = new Map<string, number>();
  const byScenario = new Map<string | undefined, number>();
  for (const news of notifications) {
    const topic = topicOf(news);
    let index = byTopic.get(topic) ?? -1;
    if (index > (byScenario.get(news.scenario) ?? -1)) digests[index]?.push(news);
    else index = digests.push([news]) - 1;
    byTopic.set(topic, index);
    byScenario.set(news.scenario, index);
  }
  return digests;
}

const MAX_NAMED = 20;

export function combined(digest: Digest): StatusNotification {
  const [first] = digest;
  if (digest.length === 1) return first;
  const namespace = namespaceOf(first.scenario);
  const names = firstFew(
    digest.flatMap(({ scenario }) => scenario ?? []),
    MAX_NAMED,
  );
  return {
    ...first,
    id: `${first.id}-${digest.length}`,
    scenario: `${namespace}/*`,
    summary: `${digest.length} scenarios, for example: ${first.summary}`,
    action: `This applies to ${names}. See the next step for all with: kubectl dr status -n ${namespace}\nFor ${first.scenario}: ${first.action}`,
  };
}
