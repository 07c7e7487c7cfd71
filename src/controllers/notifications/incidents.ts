/** Triggers and resolves the alerts of one receiver such as PagerDuty, and records them in the ledger. */
import type { IncidentFormat } from '../../domain/views/notify/formats.ts';
import { type IncidentChange, incidentChanges, withChanges } from '../../domain/views/notify/incidents.ts';
import type { Notice } from '../../domain/views/notify/notification.ts';
import type { Subscription } from '../../domain/views/notify/subscriptions.ts';
import { jsonMessage } from '../../reporting/notify/messages.ts';
import type { Posted } from '../../reporting/notify/post.ts';
import { done, keyText, type Next } from '../../system/kube/controller/reconciler.ts';
import { currentNotifications } from './audience.ts';
import type { Connection } from './connect.ts';
import { BATCH_SIZE, type WebhookDeps } from './webhook.ts';

/** @returns the cause if any change was not delivered */
export async function deliverIncidents(
  subscription: Subscription,
  format: IncidentFormat,
  { watched, ledger, connect, clock }: WebhookDeps,
  signal: AbortSignal,
): Promise<Next | string> {
  const { key, accepts } = subscription;
  const { incidents } = await ledger.read(signal);
  const subjects = new Set(
    [...watched.regions(), ...watched.scenarios()].map(({ metadata }) => keyText(metadata)),
  );
  const facts = { current: currentNotifications(watched), accepts, subjects };
  const changes = incidentChanges(facts, incidents[key] ?? {}, clock.now());
  if (changes.length === 0) return done;
  const connection = await connect(subscription, signal);
  if (connection.kind === 'unusable') return connection.message;
  const record = (some: readonly IncidentChange[], stage: 'intended' | 'accepted') =>
    ledger.change((records) => {
      const own = withChanges(records.incidents[key] ?? {}, some, stage);
      return { ...records, incidents: { ...records.incidents, [key]: own } };
    }, signal);
  let failure: Exclude<Posted, { kind: 'taken' }> | undefined;
  for (let first = 0; first < changes.length && failure?.kind !== 'away'; first += BATCH_SIZE) {
    const batch = changes.slice(first, first + BATCH_SIZE);
    await record(batch, 'intended');
    const accepted: IncidentChange[] = [];
    for (const change of batch) {
      const posted = await postIncident(format, change.key, change.trigger, connection, signal);
      if (posted.kind === 'taken') accepted.push(change);
      else failure = posted;
      if (posted.kind === 'away') break;
    }
    await record(accepted, 'accepted');
  }
  return failure?.message ?? done;
}

/** @param trigger undefined resolves the alert */
export const postIncident = (
  { bodyOf }: IncidentFormat,
  dedupKey: string,
  trigger: Notice | undefined,
  { url, routingKey = '', post }: Connection,
  signal: AbortSignal,
): Promise<Posted> => post(jsonMessage(url, bodyOf(routingKey, dedupKey, trigger)), signal);
