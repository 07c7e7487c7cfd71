/**
 * Parses the per-object results and the list of restored resources that Velero writes to the bucket as human-readable
 * text.
 */

import { gunzipSync } from 'node:zlib';
import { at, type Fields, fieldsAt, parseJson, textsAt } from '../../../api/fields.ts';
import { groupOf, type ObjectRef, refKey } from '../../../api/object.ts';
import { emptyIfOversized } from '../../../system/store/limits.ts';
import type { Store } from '../../../system/store/store.ts';
import { extraKey } from '../../points/layout.ts';
import { redact } from './velero-log.ts';

/** One error or warning. */
export interface ResultMessage {
  /** The plural name with its group, such as `deployments.apps`; undefined if the message names no kind. */
  readonly resource: string | undefined;
  readonly namespace: string | undefined;
  readonly name: string | undefined;
  readonly text: string;
}

const MAX_UNPACKED_BYTES = 128 * 2 ** 20;

/** Parses a gzipped JSON file. Returns undefined if it is invalid or too large. */
export function unpackJson(packed: Uint8Array): unknown {
  try {
    return parseJson(gunzipSync(packed, { maxOutputLength: MAX_UNPACKED_BYTES }).toString('utf8'));
  } catch {
    return undefined;
  }
}

/** @param results as in `<backup>-results.gz` or `restore-<restore>-results.gz` */
export function readResults(results: unknown): Record<'errors' | 'warnings', readonly ResultMessage[]> {
  return { errors: parseMessages(at(results, 'errors')), warnings: parseMessages(at(results, 'warnings')) };
}

function parseMessages(part: unknown): readonly ResultMessage[] {
  const byNamespace: Fields = fieldsAt(part, 'namespaces') ?? {};
  return [
    ...[...textsAt(part, 'velero'), ...textsAt(part, 'cluster')].map((text) => parseMessage(text, undefined)),
    ...Object.keys(byNamespace).flatMap((namespace) =>
      textsAt(byNamespace, namespace).map((text) => parseMessage(text, namespace)),
    ),
  ];
}

/** The format of backup results, which Velero builds from the fields of a log line. Each part is optional. */
const LOG_LINE =
  /^ ?(?:resource: \/(?<resource>\S+))?(?: ?name: \/(?<name>\S+))?(?: ?message: \/(?<message>.*?))?(?: error: \/(?<error>.*))?$/s;
/** The format of restore results: `error restoring deployments.apps/shop/web: …`. The namespace is optional. */
const RESOURCE_ID =
  /(?:^|[ "])(?<resource>[a-z0-9]+(?:\.[a-z0-9.-]+)?)\/(?<first>[^/\s:"]+)(?:\/(?<second>[^/\s:"]+))?"?: /;

/** Identifies the object in the error of a backup item action, whose log line may not name it. */
const ACTION_ITEM =
  /\(groupResource=(?<resource>[^\s,]+), namespace=(?<namespace>[^\s,]*), name=(?<name>[^\s)]+)\)/;

function parseMessage(text: string, namespace: string | undefined): ResultMessage {
  const line = LOG_LINE.exec(text)?.groups;
  if (line !== undefined && (line['message'] ?? line['error']) !== undefined) {
    const item = ACTION_ITEM.exec(line['error'] ?? '')?.groups;
    return {
      resource: line['resource'] ?? item?.['resource'],
      namespace: namespace ?? (item?.['namespace'] || undefined),
      name: line['name'] ?? item?.['name'],
      text: redact([line['message'], line['error']].filter(Boolean).join(': '), MAX_MESSAGE_LENGTH),
    };
  }
  const id = RESOURCE_ID.exec(text)?.groups;
  return {
    resource: id?.['resource'],
    namespace: namespace ?? (id?.['second'] === undefined ? undefined : id['first']),
    name: id?.['second'] ?? id?.['first'],
    text: redact(text, MAX_MESSAGE_LENGTH),
  };
}

const MAX_MESSAGE_LENGTH = 400;

export type RestoredAs = 'created' | 'updated' | 'failed' | 'skipped';

const ENTRY = /^(?:(?<namespace>[^/]+)\/)?(?<name>[^/]+)\((?<action>created|updated|failed|skipped)\)$/;

/**
 * Returns the restore action for each object, by refKey.
 * @param list as in `restore-<restore>-resource-list.json.gz`: `{"apps/v1/Deployment": ["shop/web(created)"]}`
 */
export function readRestored(list: unknown): ReadonlyMap<string, RestoredAs> {
  const restored = new Map<string, RestoredAs>();
  for (const type of Object.keys(fieldsAt(list) ?? {})) {
    const slash = type.lastIndexOf('/');
    const group = groupOf(type.slice(0, slash));
    for (const entry of textsAt(list, type)) {
      const { namespace, name, action } = ENTRY.exec(entry)?.groups ?? {};
      if (name === undefined || !isAction(action)) continue;
      const ref: ObjectRef = { group, kind: type.slice(slash + 1), name };
      restored.set(refKey(namespace === undefined ? ref : { ...ref, namespace }), action);
    }
  }
  return restored;
}

const isAction = (text: string | undefined): text is RestoredAs =>
  text === 'created' || text === 'updated' || text === 'failed' || text === 'skipped';

/**
 * Returns Velero's messages about one object.
 * @param resource plural name with group
 */
export function messagesAbout(
  all: readonly ResultMessage[],
  { resource, namespace, name }: { resource: string; namespace: string | undefined; name: string },
): readonly string[] {
  return all
    .filter((message) => message.name === name && message.namespace === namespace)
    .filter((message) => message.resource === undefined || message.resource === resource)
    .map(({ text }) => text);
}

// Reads the files that Velero stores next to the archive of a backup.

/** Returns the parsed content of an optional gzipped JSON file, or undefined if it is missing. @throws StoreError */
export const readBackupFile = (store: Store, name: string, file: string, signal: AbortSignal) =>
  readPacked(store, extraKey(name, file), signal);

/** Like {@link readBackupFile}, for any key. @throws StoreError */
export async function readPacked(
  store: Pick<Store, 'get'>,
  key: string,
  signal: AbortSignal,
): Promise<unknown> {
  const packed = await emptyIfOversized(store.get(key, signal));
  return packed && unpackJson(packed);
}
