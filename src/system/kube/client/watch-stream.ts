/** Parses the byte stream of a watch, which has one JSON event per line. */
import { numberAt, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { parseFields, toObject } from './wire.ts';

export type WatchEvent =
  | { readonly kind: 'changed'; readonly object: KubeObject }
  | { readonly kind: 'deleted'; readonly object: KubeObject }
  /** Nothing changed up to this resourceVersion. */
  | { readonly kind: 'bookmark'; readonly resourceVersion: string }
  /** The server ends the watch. `gone`: the resourceVersion is too old, list again. */
  | { readonly kind: 'error'; readonly gone: boolean; readonly status: number }
  | { readonly kind: 'unreadable' };

/** The events of one watch, until its bytes end. @throws what reading throws */
export async function* watchEvents(bytes: AsyncIterable<Uint8Array>): AsyncGenerator<WatchEvent> {
  const decoder = new TextDecoder();
  let rest = '';
  for await (const chunk of bytes) {
    // Only the new text is split, because a large event arrives in many chunks.
    const [first = '', ...others] = decoder.decode(chunk, { stream: true }).split('\n');
    const lines = [rest + first, ...others];
    rest = lines.pop() ?? '';
    for (const line of lines) if (line.trim() !== '') yield parseEvent(line);
  }
  // An incomplete last line is dropped. The next watch resumes before that event.
}

function parseEvent(line: string): WatchEvent {
  const event = parseFields(line);
  const type = textAt(event, 'type');
  if (event === undefined || type === undefined) return { kind: 'unreadable' };
  if (type === 'ERROR') {
    const [status, reason] = [numberAt(event, 'object', 'code') ?? 0, textAt(event, 'object', 'reason')];
    return { kind: 'error', status, gone: status === 410 || reason === 'Expired' || reason === 'Gone' };
  }
  if (type === 'BOOKMARK') {
    const resourceVersion = textAt(event, 'object', 'metadata', 'resourceVersion');
    return resourceVersion === undefined ? { kind: 'unreadable' } : { kind: 'bookmark', resourceVersion };
  }
  const object = toObject(event['object']);
  if (object === undefined) return { kind: 'unreadable' };
  return { kind: type === 'DELETED' ? 'deleted' : 'changed', object };
}
