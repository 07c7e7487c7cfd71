/**
 * Sends the test messages that `kubectl dr notify test` requests, with the same connections and formats as real
 * notifications, and publishes the answers. Response bodies are not published: a scenario's author could otherwise
 * read from any address that the operator reaches.
 */

import type { KubeObject } from '../../api/object.ts';
import {
  TEST_RESULT_KEY,
  type TestAnswer,
  type TestRequest,
  type TestResult,
  testRequestOf,
  testResultKey,
  testResultOf,
} from '../../api/v1alpha1/notification-test.ts';
import { alertOf } from '../../domain/views/notify/alertmanager-alerts.ts';
import { formatOf } from '../../domain/views/notify/formats.ts';
import type { Notice } from '../../domain/views/notify/notification.ts';
import {
  pendingTest,
  type Subscription,
  testedSubscriptions,
  testNotice,
} from '../../domain/views/notify/subscriptions.ts';
import { postToReplicas } from '../../reporting/notify/messages.ts';
import type { Posted } from '../../reporting/notify/post.ts';
import type { AddressesOf } from '../../system/dns/resolver.ts';
import { done, keyText, type Next } from '../../system/kube/controller/reconciler.ts';
import { CONFIG_MAPS } from '../../system/kube/resource-types.ts';
import type { Deps, Watched } from '../deps.ts';
import { applyConfigMap, ownerReference } from '../resources.ts';
import { isAdmittedAnywhere, type NotifyOptions } from './audience.ts';
import type { Connect } from './connect.ts';
import { postIncident } from './incidents.ts';
import { postNotice } from './webhook.ts';

export interface TestDeps extends Deps<'watched' | 'objective' | 'namespace' | 'clock'> {
  readonly notify: NotifyOptions;
  readonly connect: Connect;
  readonly addressesOf: AddressesOf;
}

/** The queue key for the default receivers, and the prefix for scenarios. No subscription key has a colon. */
const TEST_KEY = 'test:';

export const isTestKey = (key: string): boolean => key.startsWith(TEST_KEY);

const testKeyOf = ({ metadata }: KubeObject): string =>
  metadata.namespace === undefined ? TEST_KEY : `${TEST_KEY}${keyText(metadata)}`;

const annotated = (watched: Watched): readonly KubeObject[] =>
  [...watched.regions(), ...watched.scenarios()].filter((object) => testRequestOf(object) !== undefined);

/** Returns the queue keys of the requested tests. */
export const requestedTests = (watched: Watched): readonly string[] => annotated(watched).map(testKeyOf);

/** @throws KubeError */
export async function sendTest(key: string, deps: TestDeps, signal: AbortSignal): Promise<Next> {
  const objects = annotated(deps.watched).filter((object) => testKeyOf(object) === key);
  const request = pendingTest(objects, deps.clock.now());
  if (request === undefined) return done;
  const scenario = key === TEST_KEY ? undefined : objects[0];
  const place = testResultKey(scenario?.metadata, deps.namespace);
  const before = testResultOf(await deps.objective.get(CONFIG_MAPS, place, signal));
  if (before?.id === request.id && before.answers !== undefined) return done;
  const metadata = { ...place, ...(scenario && { ownerReferences: [ownerReference(scenario)] }) };
  const publish = (result: TestResult) =>
    applyConfigMap(deps.objective, { metadata, data: { [TEST_RESULT_KEY]: JSON.stringify(result) } }, signal);
  // If the result cannot be written, fail before sending. Otherwise every retry would page someone.
  await publish({ id: request.id });
  await publish({ id: request.id, answers: await answersTo(request, scenario, deps, signal) });
  return done;
}

function answersTo(
  request: TestRequest,
  scenario: KubeObject | undefined,
  deps: TestDeps,
  signal: AbortSignal,
): Promise<TestAnswer[]> {
  const notice = testNotice(request, scenario, deps.clock.now());
  const namespace = scenario?.metadata.namespace ?? deps.namespace;
  const isDenied =
    scenario !== undefined &&
    !isAdmittedAnywhere(deps.watched.regions(), { namespace, policy: deps.notify.access });
  const denial: Posted = {
    kind: 'away',
    message: `nothing was sent, because no region allows scenarios in ${namespace}: see the scenario's Accepted condition`,
  };
  return Promise.all(
    testedSubscriptions(request, scenario, deps.notify.receivers).map(async (subscription) => {
      const answers = isDenied ? [denial] : await postTest(notice, subscription, deps, signal);
      return {
        receiver: subscription.receiver.name,
        format: formatOf(subscription.receiver).name,
        accepted: answers.every(({ kind }) => kind === 'taken'),
        answer: answers
          .map((posted) =>
            posted.kind === 'taken' ? `responded with status ${posted.status}` : posted.message,
          )
          .join('; '),
      };
    }),
  );
}

async function postTest(
  notice: Notice,
  subscription: Subscription,
  { connect, addressesOf, clock }: TestDeps,
  signal: AbortSignal,
): Promise<readonly Posted[]> {
  const { receiver } = subscription;
  const connection = await connect(subscription, signal);
  if (connection.kind === 'unusable') return [{ kind: 'away', message: connection.message }];
  const format = formatOf(receiver);
  if (format.delivery === 'alerts')
    return postToReplicas([alertOf(notice, clock.now())], connection, addressesOf, signal);
  if (format.delivery !== 'incidents')
    return [await postNotice(format, notice, receiver, connection, clock.now(), signal)];
  const dedupKey = `antipode-${notice.id}`;
  const triggered = await postIncident(format, dedupKey, notice, connection, signal);
  if (triggered.kind !== 'taken') return [triggered];
  const resolved = await postIncident(format, dedupKey, undefined, connection, signal);
  if (resolved.kind === 'taken') return [resolved];
  const message = `the test alert was triggered but not resolved: ${resolved.message}; resolve it in ${format.name}`;
  return [{ ...resolved, message }];
}
