/** Lists objects page by page, to limit the memory that a response needs on the server and the client. */
import { arrayAt, textAt } from '../api/fields.ts';
import type { KubeObject } from '../api/object.ts';
import { type ApiRequest } from './api-request.ts';
import type { ListOptions, ObjectList, ResourceType } from './cluster.ts';
import { KubeError } from './errors.ts';
import { malformed } from './status-error.ts';
import type { Transport } from './transport.ts';
import { apiVersionOf, collectionPath, parseFields, query, toObject } from './wire.ts';

/** Objects per page of a list, as client-go. */
export const PAGE_SIZE = 500;
/** How often a list is restarted after its continue token expires. */
const MAX_LIST_RESTARTS = 3;

type Listing = ListOptions & Pick<ApiRequest, 'attempts'>;

const unchanged = (object: KubeObject): KubeObject => object;

/**
 * Returns all pages of a list as one consistent snapshot. The deadline applies to each page.
 * @param change applied to each object as it arrives, so the fields that it drops are not kept in memory
 * @throws KubeError
 */
export async function listAll(
  transport: Transport,
  type: ResourceType,
  options: Listing,
  pageSize: number,
  signal: AbortSignal,
  change: (object: KubeObject) => KubeObject = unchanged,
): Promise<ObjectList> {
  for (let restarts = 0; ; restarts += 1) {
    try {
      return await listOnce(transport, type, options, pageSize, signal, change);
    } catch (error) {
      // All pages share one resourceVersion. If it is compacted mid-list, only a new list is consistent.
      const expired = error instanceof KubeError && error.code === 'Gone';
      if (!expired || restarts >= MAX_LIST_RESTARTS) throw error;
    }
  }
}

async function listOnce(
  transport: Transport,
  type: ResourceType,
  { namespace, labelSelector, fieldSelector, keep, attempts }: Listing,
  pageSize: number,
  signal: AbortSignal,
  change: (object: KubeObject) => KubeObject,
): Promise<ObjectList> {
  const items: KubeObject[] = [];
  const context = { cluster: transport.cluster, verb: 'list', kind: type.kind };
  const fallback = { apiVersion: apiVersionOf(type), kind: type.kind };
  let next: string | undefined;
  for (;;) {
    const search = query({ labelSelector, fieldSelector, limit: pageSize, continue: next });
    const path = `${collectionPath(type, namespace)}${search}`;
    const page = await transport.call(
      { ...context, method: 'GET', path, repeat: 'repeatable', attempts },
      signal,
    );
    const document = page.kind === 'ok' ? parseFields(page.text) : undefined;
    const resourceVersion = textAt(document, 'metadata', 'resourceVersion');
    if (document === undefined || resourceVersion === undefined)
      throw malformed(context, 'the response is not a list');
    for (const item of arrayAt(document, 'items')) {
      const object = toObject(item, fallback);
      if (object === undefined) throw malformed(context, 'the list has an item that is not an object');
      if (keep === undefined || keep(object)) items.push(change(object));
    }
    next = textAt(document, 'metadata', 'continue');
    if (next === undefined || next === '') return { items, resourceVersion };
  }
}
