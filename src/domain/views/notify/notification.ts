/** A notification: one event derived from a resource's status, with its text. `catalogue.ts` lists the events. */

import type { KubeObject } from '../../../api/object.ts';
import { distinctName } from '../../../api/ownership.ts';
import { truncate } from '../../../api/truncate.ts';
import type { NotifyEvent } from '../../../api/v1alpha1/dr-scenario-notify.ts';
import { kinds } from '../../../api/v1alpha1/kinds.ts';

export const OUTCOMES = ['Succeeded', 'Failed', 'RolledBack', 'Refused'] as const;

/** Stored in the ledger ConfigMap, so the member names must not change. */
export interface StatusNotification {
  /** The deduplication key, derived from the object, the event and its time. */
  readonly id: string;
  readonly event: NotifyEvent;
  /** The UID of the object that the notification is about. */
  readonly uid: string;
  /** The API path of that object. */
  readonly source: string;
  /** RFC 3339: when the state began or the event happened. */
  readonly since: string;
  /** RFC 3339: when the state ended. Equals `since` for a one-time event, and is undefined while a state lasts. */
  readonly until?: string | undefined;
  /** The name of a RegionHealth. For a scenario, this is its source region. */
  readonly region?: string | undefined;
  /** `namespace/name`. */
  readonly scenario?: string | undefined;
  /** How the execution ended. Only for `FailoverEnded`. */
  readonly outcome?: (typeof OUTCOMES)[number] | undefined;
  /** Notifications of one event are combined only if they have the same code here. */
  readonly cause?: string | undefined;
  /** What happened, since when, in a sentence or two. */
  readonly summary: string;
  /** What it means, and what to do. */
  readonly action: string;
}

/** The content of a message to a receiver: a notification, or a test message. */
export type Notice = Omit<StatusNotification, 'event' | 'uid'> & { readonly event: NotifyEvent | 'Test' };

/** Whether a move of the same scenario has succeeded since this one ended. */
export const isSuperseded = (
  ended: Pick<StatusNotification, 'event' | 'scenario' | 'since'>,
  all: readonly StatusNotification[],
): boolean =>
  ended.event === 'FailoverEnded' &&
  all.some(
    ({ outcome, scenario, since }) =>
      outcome === 'Succeeded' && scenario === ended.scenario && since > ended.since,
  );

/** Errors from clusters and stores can be long, but a summary must fit on a phone and many are stored in the ledger. */
const MAX_SUMMARY_LENGTH = 600;

type Content = Omit<StatusNotification, 'id' | 'uid' | 'source'> & {
  /** Distinguishes notifications that would otherwise have the same ID. */
  readonly occasion?: string | undefined;
};

export function createNotification(
  object: KubeObject,
  { occasion = '', ...content }: Content,
): StatusNotification {
  const { uid = '', name, namespace } = object.metadata;
  const { event, since } = content;
  const plural = kinds.find(({ kind }) => kind === object.kind)?.plural ?? object.kind;
  const namespacePath = namespace === undefined ? '' : `/namespaces/${namespace}`;
  return {
    ...content,
    id: distinctName(event, [uid, since, occasion], 63),
    uid,
    source: `/apis/${object.apiVersion}${namespacePath}/${plural}/${name}`,
    summary: truncate(content.summary, MAX_SUMMARY_LENGTH),
  };
}
