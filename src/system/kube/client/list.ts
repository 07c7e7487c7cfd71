/**
 * Lists objects page by page, to limit the memory and the time that a response needs. Servers page only by count, so
 * the count is adapted to the size of the objects.
 */
import { arrayAt, type Fields, numberAt, parseJson, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import type { ListOptions, ObjectList, ResourceType } from '../cluster.ts';
import { retryingOn } from '../errors.ts';
import { type ApiRequest, getRequest } from './api-request.ts';
import { malformed } from './status-error.ts';
import type { Transport } from './transport.ts';
import { apiVersionOf, collectionPath, parseFields, query, toObject } from './wire.ts';

/** Objects per page of a list, as client-go. */
export const PAGE_SIZE = 500;
/** A page that grows beyond this size is abandoned and requested again with fewer objects. */
export const MAX_PAGE_BYTES = 32 * 1024 * 1024;
/** How often a list is restarted after its continue token expires. */
const MAX_LIST_RESTARTS = 3;

type Listing = ListOptions & Pick<ApiRequest, 'attempts'> & { readonly pageSize: number };

/**
 * Returns all pages of a list as one consistent snapshot. The deadline applies to each page.
 * `transform` is applied to each object as it arrives, so the fields that it drops are not kept in memory.
 * @throws KubeError
 */
export const listAll: typeof listOnce = (...args) =>
  // All pages share one resourceVersion. If it is compacted mid-list, only a new list is consistent.
  retryingOn('Gone', 1 + MAX_LIST_RESTARTS, () => listOnce(...args));

async function listOnce(
  transport: Transport,
  type: ResourceType,
  options: Listing,
  signal: AbortSignal,
): Promise<ObjectList> {
  const { namespace, labelSelector, fieldSelector, keep, transform, attempts, isUrgent, pageSize } = options;
  const items: KubeObject[] = [];
  const context = { cluster: transport.cluster, verb: 'list', kind: type.kind };
  const fallback = { apiVersion: apiVersionOf(type), kind: type.kind };
  const accept = (item: unknown): KubeObject | undefined => {
    const object = toObject(item, fallback);
    if (object === undefined) throw malformed(context, 'the list has an item that is not an object');
    return keep === undefined || keep(object) ? (transform?.(object) ?? object) : undefined;
  };
  let next: string | undefined;
  let limit = pageSize;
  let count = 0;
  for (;;) {
    const search = query({ labelSelector, fieldSelector, limit, continue: next });
    const path = `${collectionPath(type, namespace)}${search}`;
    const request = getRequest(path, { ...context, attempts, isUrgent });
    const page = await readPage(transport, request, limit, accept, signal);
    // Aim for half the maximum, so that somewhat larger objects still fit.
    const fitting = Math.floor((page.count * MAX_PAGE_BYTES) / 2 / Math.max(1, page.bytes));
    if (page.count > 0) limit = Math.max(1, Math.min(pageSize, fitting));
    if (page.isAbandoned) continue;
    const resourceVersion = textAt(page.document, 'metadata', 'resourceVersion');
    if (resourceVersion === undefined) throw malformed(context, 'the response is not a list');
    for (const object of page.items) items.push(object);
    count += page.count;
    next = textAt(page.document, 'metadata', 'continue');
    if (next === undefined || next === '') return { items, resourceVersion };
    const remaining = numberAt(page.document, 'metadata', 'remainingItemCount');
    if (remaining !== undefined) options.onEstimate?.(count + remaining);
  }
}

interface Page {
  /** The accepted items. */
  readonly items: KubeObject[];
  /** The number and size of all items that were read. */
  count: number;
  bytes: number;
  isAbandoned: boolean;
  /** The list's own fields; undefined if the response is incomplete or not JSON. */
  document?: Fields | undefined;
  failure?: { readonly error: unknown };
}

const emptyPage = (): Page => ({ items: [], count: 0, bytes: 0, isAbandoned: false });

/** @throws KubeError, and whatever `accept` throws */
async function readPage(
  transport: Transport,
  request: ApiRequest,
  limit: number,
  accept: (item: unknown) => KubeObject | undefined,
  signal: AbortSignal,
): Promise<Page> {
  let page = emptyPage();
  const add = (item: unknown): void => {
    page.count += 1;
    const object = accept(item);
    if (object !== undefined) page.items.push(object);
  };
  const onItem = (json: string): boolean => {
    try {
      add(parseJson(json));
    } catch (error) {
      // It is thrown after the call, because the transport would retry it as a network error.
      page.failure = { error };
      return false;
    }
    page.bytes += json.length;
    // A server that ignores the limit soon exceeds it, and its list is then read to the end.
    page.isAbandoned = page.bytes > MAX_PAGE_BYTES && page.count < limit;
    return !page.isAbandoned;
  };
  const read = (body: AsyncIterable<Buffer>): Promise<string> => {
    page = emptyPage();
    return readList(body, onItem);
  };
  const response = await transport.call({ ...request, read }, signal);
  if (page.failure !== undefined) throw page.failure.error;
  if (response.kind !== 'ok') return page;
  page.document = parseFields(response.text);
  page.bytes += response.text.length;
  for (const item of arrayAt(page.document, 'items')) add(item);
  return page;
}

/** A body up to this size is not split. */
export const MAX_UNSPLIT_BYTES = 1024 * 1024;

const [QUOTE, BACKSLASH, COMMA] = [0x22, 0x5c, 0x2c];
const [OPEN_OBJECT, CLOSE_OBJECT, OPEN_ARRAY, CLOSE_ARRAY] = [0x7b, 0x7d, 0x5b, 0x5d];
/** The nesting depth between the elements of `items`: inside the list and inside the array. */
const ITEMS_DEPTH = 2;

/**
 * Reads the body of a list without holding it in memory. Items are cut out of a large body as they arrive. A small
 * body is returned whole, because one call to JSON.parse is faster.
 * @param onItem receives the JSON of each item that is cut out, and returns false to stop reading
 * @returns the list as JSON, without the items that were cut out; incomplete if reading was stopped
 */
export async function readList(
  body: AsyncIterable<Buffer>,
  onItem: (json: string) => boolean,
  maxUnsplit = MAX_UNSPLIT_BYTES,
): Promise<string> {
  const pending: Buffer[] = [];
  const splitter = new ItemSplitter();
  let bytes = 0;
  for await (const chunk of body) {
    pending.push(chunk);
    bytes += chunk.length;
    if (bytes <= maxUnsplit) continue;
    for (const piece of pending.splice(0)) if (!splitter.push(piece).every(onItem)) return '';
  }
  return Buffer.concat([...splitter.envelope, ...pending]).toString();
}

/** Finds the boundaries of items by tracking strings and nesting. JSON.parse validates the pieces later. */
class ItemSplitter {
  /** Everything outside the `items` array. */
  readonly envelope: Buffer[] = [];
  #item: Buffer[] = [];
  #depth = 0;
  #isInItems = false;
  #isInString = false;
  #isEscaped = false;

  /** Returns the items that end in this chunk. */
  push(chunk: Buffer): readonly string[] {
    const items: string[] = [];
    let start = 0;
    for (let index = 0; index < chunk.length; index += 1) {
      const byte = chunk[index];
      if (this.#isInString) {
        this.#isInString = this.#isEscaped || byte !== QUOTE;
        this.#isEscaped = !this.#isEscaped && byte === BACKSLASH;
        continue;
      }
      const endsItem =
        this.#isInItems && this.#depth === ITEMS_DEPTH && (byte === COMMA || byte === CLOSE_ARRAY);
      if (endsItem) {
        const json = Buffer.concat([...this.#item, chunk.subarray(start, index)]).toString();
        if (json.trim() !== '') items.push(json);
        this.#item = [];
        this.#isInItems = byte === COMMA;
        start = this.#isInItems ? index + 1 : index;
      }
      if (byte === QUOTE) this.#isInString = true;
      else if (byte === OPEN_OBJECT || byte === OPEN_ARRAY) this.#depth += 1;
      else if (byte === CLOSE_OBJECT || byte === CLOSE_ARRAY) this.#depth -= 1;
      if (byte === OPEN_ARRAY && this.#depth === ITEMS_DEPTH) {
        this.envelope.push(chunk.subarray(start, index + 1));
        start = index + 1;
        this.#isInItems = /"items"\s*:\s*\[$/.test(Buffer.concat(this.envelope).toString());
      }
    }
    (this.#isInItems ? this.#item : this.envelope).push(chunk.subarray(start));
    return items;
  }
}
