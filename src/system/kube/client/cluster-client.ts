/** Implements the Cluster interface by mapping object operations to API requests, which `transport.ts` sends. */

import { at } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { type Instant, instant } from '../../../domain/base/time.ts';
import type { Log } from '../../runtime/log.ts';
import { createSlots } from '../../runtime/slots.ts';
import type {
  ApplyOptions,
  Cluster,
  RawOptions,
  RemoveOptions,
  ResourceType,
  SubresourceRequest,
  Urgency,
} from '../cluster.ts';
import type { Key } from '../controller/reconciler.ts';
import { KubeError } from '../errors.ts';
import { startInformer } from '../watch/informer.ts';
import { DEFAULT_INFORMER_TIMING, type InformerTiming } from '../watch/informer-state.ts';
import { watchLog } from '../watch/watch-log.ts';
import type { ApiRequest } from './api-request.ts';
import { createDiscovery, type Discovery } from './discovery.ts';
import { attach, exec } from './exec.ts';
import type { Connection } from './kubeconfig.ts';
import { listAll, PAGE_SIZE } from './list.ts';
import { proxyToService } from './service-proxy.ts';
import { describeCall, malformed } from './status-error.ts';
import { createTransport, type Transport, type TransportOptions } from './transport.ts';
import { collectionPath, objectPath, parseResponseObject, query, withoutManagedFields } from './wire.ts';

export interface ClusterOptions extends Omit<TransportOptions, 'cluster'> {
  /** For logs, metrics and messages. */
  readonly name: string;
  readonly log: Log;
  /** Default {@link PAGE_SIZE}. */
  readonly pageSize?: number;
  readonly informerTiming?: InformerTiming;
  /** Converts every object that the server returns to an equal one that needs less memory. */
  readonly offload?: (object: KubeObject) => KubeObject;
}

/** A cluster whose credentials can be replaced while in use. */
export interface RenewableCluster extends Cluster {
  /**
   * Uses the credentials of `connection`, which must be for the same server, for all later requests.
   * Open watches continue until they end.
   */
  renew(connection: Connection): void;
}

interface Client {
  readonly options: ClusterOptions;
  readonly transport: Transport;
  readonly discovery: Discovery;
  readonly offload: (object: KubeObject) => KubeObject;
}

/**
 * Per kind. Applying a large status costs the API server much CPU time. If it shares that among dozens, all of them miss
 * their deadlines and are repeated.
 */
const STATUS_WRITES_AT_ONCE = 4;

/** Connects lazily: nothing is sent before the first call. */
export function createCluster(connection: Connection, options: ClusterOptions): RenewableCluster {
  const { name: cluster, pageSize = PAGE_SIZE, offload = (object) => object } = options;
  const transport = createTransport(connection, { ...options, cluster });
  const client: Client = { options, transport, offload, discovery: createDiscovery(transport) };
  const statusWrites = createSlots();
  const closed = new AbortController();
  const log = watchLog(options.log, options.clock);
  return {
    name: cluster,
    server: connection.host,
    discover: (signal, how) => client.discovery.preferred(signal, how ?? {}),
    typeFor: (object, signal) => client.discovery.typeFor(object, signal),
    get: (type, key, signal, how) => get(client, type, key, how ?? {}, signal),
    list: (type, selection, signal) => {
      const { transform = (object) => object } = selection;
      return listAll(transport, type, selection, pageSize, signal, (object) => transform(offload(object)));
    },
    apply: (object, applyOptions, signal) => {
      const write = (): Promise<KubeObject> => apply(client, object, applyOptions, signal);
      return applyOptions.subresource === 'status'
        ? statusWrites.run({ key: object.kind, limit: STATUS_WRITES_AT_ONCE }, signal, write)
        : write();
    },
    create: (object, signal, createOptions) => create(client, object, createOptions?.dryRun === true, signal),
    replace: (object, signal, how) => replace(client, object, how ?? {}, signal),
    mergePatch: (type, key, patch, signal) => mergePatch(client, type, key, patch, signal),
    remove: (type, key, signal, how) => remove(client, type, key, how ?? {}, signal),
    putSubresource: (type, key, request, signal) => putSubresource(client, type, key, request, signal),
    throttledResponses: () => transport.throttledResponses(),
    exec: (pod, request, signal) => exec({ ...options, transport }, pod, request, signal),
    attach: (pod, request, signal) => attach({ ...options, transport }, pod, request, signal),
    proxyToService: (request, signal) => proxyToService(transport, request, signal),
    time: (signal) => serverTime(transport, signal),
    raw: (path, signal, how) => raw(transport, path, signal, how),
    informer: (type, informerOptions, signal) => {
      const timing = options.informerTiming ?? DEFAULT_INFORMER_TIMING;
      // The informer does its own retries, and each attempt to reach a lost region costs a TLS handshake.
      const list = (listSignal: AbortSignal, change: (object: KubeObject) => KubeObject) =>
        listAll(transport, type, { ...informerOptions, attempts: 1 }, pageSize, listSignal, change);
      const until = { signal, closed: closed.signal };
      const { transform = withoutManagedFields } = informerOptions;
      const offloading = {
        ...informerOptions,
        transform: (object: KubeObject) => transform(offload(object)),
      };
      return startInformer({ ...options, log, transport, timing, list }, type, offloading, until);
    },
    renew: (renewed) => transport.renew(renewed),
    close: async () => {
      closed.abort(new Error('the client was closed'));
      await transport.close();
    },
  };
}

async function get(
  { transport, offload }: Client,
  type: ResourceType,
  key: Key,
  { isUrgent }: Urgency,
  signal: AbortSignal,
): Promise<KubeObject | undefined> {
  const request = { verb: 'get', method: 'GET', path: objectPath(type, key), ...subject(type, key) } as const;
  const response = await transport.call({ ...request, repeat: 'repeatable', isUrgent }, signal);
  return response.kind === 'ok' ? offload(objectFrom(transport, request, response.text)) : undefined;
}

async function apply(
  client: Client,
  object: KubeObject,
  { fieldManager, force, dryRun, subresource, isUrgent }: ApplyOptions,
  signal: AbortSignal,
): Promise<KubeObject> {
  const type = await typeOf(client, 'apply', object, signal);
  const search = query({ fieldManager, force: force === true, dryRun: dryRun === true ? 'All' : undefined });
  const path = `${objectPath(type, keyOf(type, object, client))}${subresource === undefined ? '' : `/${subresource}`}${search}`;
  const body = withoutManagedFields(subresource === 'scale' ? asScale(object) : object);
  return send(
    client,
    {
      verb: 'apply',
      method: 'PATCH',
      path,
      ...subject(type, object.metadata),
      // JSON is YAML; this content type is the one that means server-side apply.
      body: { contentType: 'application/apply-patch+yaml', text: JSON.stringify(body) },
      repeat: 'repeatable',
      isUrgent,
    },
    signal,
  );
}

/** The scale subresource of every kind takes a Scale object. */
function asScale(object: KubeObject): KubeObject {
  const { name, namespace } = object.metadata;
  return {
    apiVersion: 'autoscaling/v1',
    kind: 'Scale',
    metadata: namespace === undefined ? { name } : { name, namespace },
    spec: { replicas: at(object, 'spec', 'replicas') },
  };
}

async function create(
  client: Client,
  object: KubeObject,
  dryRun: boolean,
  signal: AbortSignal,
): Promise<KubeObject> {
  const type = await typeOf(client, 'create', object, signal);
  return send(
    client,
    {
      verb: 'create',
      method: 'POST',
      path: `${collectionPath(type, keyOf(type, object, client).namespace)}${query({ dryRun: dryRun ? 'All' : undefined })}`,
      ...subject(type, object.metadata),
      body: { contentType: 'application/json', text: JSON.stringify(object) },
      repeat: 'once',
    },
    signal,
  );
}

async function replace(
  client: Client,
  object: KubeObject,
  { isUrgent }: Urgency,
  signal: AbortSignal,
): Promise<KubeObject> {
  const type = await typeOf(client, 'replace', object, signal);
  return send(
    client,
    {
      verb: 'replace',
      method: 'PUT',
      path: objectPath(type, keyOf(type, object, client)),
      ...subject(type, object.metadata),
      body: { contentType: 'application/json', text: JSON.stringify(object) },
      // If resent after a lost response, the update would conflict with itself.
      repeat: 'once',
      isUrgent,
    },
    signal,
  );
}

function mergePatch(
  client: Client,
  type: ResourceType,
  key: Key,
  patch: object,
  signal: AbortSignal,
): Promise<KubeObject> {
  return send(
    client,
    {
      verb: 'patch',
      method: 'PATCH',
      path: objectPath(type, key),
      ...subject(type, key),
      body: { contentType: 'application/merge-patch+json', text: JSON.stringify(patch) },
      repeat: 'repeatable',
    },
    signal,
  );
}

async function putSubresource(
  { transport }: Client,
  type: ResourceType,
  key: Key,
  { subresource, body, timeout, isRelease }: SubresourceRequest,
  signal: AbortSignal,
): Promise<void> {
  await transport.call(
    {
      verb: 'update',
      method: 'PUT',
      path: `${objectPath(type, key)}/${subresource}`,
      ...subject(type, key),
      accept: '*/*',
      body: { contentType: 'application/json', text: JSON.stringify(body) },
      repeat: 'repeatable',
      isRelease,
      ...(timeout === undefined ? {} : { deadline: timeout }),
    },
    signal,
  );
}

async function remove(
  { transport }: Client,
  type: ResourceType,
  key: Key,
  { uid, resourceVersion, propagation, gracePeriodSeconds, dryRun }: RemoveOptions,
  signal: AbortSignal,
): Promise<boolean> {
  const options = {
    apiVersion: 'v1',
    kind: 'DeleteOptions',
    propagationPolicy: propagation ?? 'Background',
    preconditions: { uid, resourceVersion },
    gracePeriodSeconds,
    // The API server reads the query only if there is no body, which a proxy may drop. A dry run is therefore in both.
    ...(dryRun === true && { dryRun: ['All'] }),
  };
  try {
    const response = await transport.call(
      {
        verb: 'delete',
        method: 'DELETE',
        path: `${objectPath(type, key)}${query({ dryRun: options.dryRun?.[0] })}`,
        ...subject(type, key),
        body: { contentType: 'application/json', text: JSON.stringify(options) },
        repeat: 'repeatable',
      },
      signal,
    );
    return response.kind === 'ok';
  } catch (error) {
    // A precondition failed: the object was recreated or changed.
    const hasPreconditions = uid !== undefined || resourceVersion !== undefined;
    if (hasPreconditions && error instanceof KubeError && error.code === 'Conflict') return false;
    throw error;
  }
}

/** Sends an object and reads the object that comes back. */
async function send(
  { transport, offload }: Client,
  request: ApiRequest,
  signal: AbortSignal,
): Promise<KubeObject> {
  const response = await transport.call(request, signal);
  if (response.kind === 'ok') return offload(objectFrom(transport, request, response.text));
  const { cluster } = transport;
  throw new KubeError('NotFound', `${describeCall({ cluster, ...request })}: it does not exist`, {
    cluster,
    status: 404,
  });
}

function objectFrom(
  { cluster }: Transport,
  request: { readonly verb: string; readonly kind: string; readonly name: string } | ApiRequest,
  text: string,
): KubeObject {
  const object = parseResponseObject(text);
  if (object === undefined)
    throw malformed({ cluster, ...request }, 'the response is not a Kubernetes object');
  return object;
}

async function typeOf(
  { discovery, transport: { cluster } }: Client,
  verb: string,
  object: KubeObject,
  signal: AbortSignal,
): Promise<ResourceType> {
  const type = await discovery.typeFor(object, signal);
  if (type !== undefined) return type;
  const { apiVersion, kind, metadata } = object;
  const context = describeCall({ cluster, verb, kind, name: metadata.name });
  throw new KubeError('NotFound', `${context}: the cluster does not serve ${kind} of ${apiVersion}`, {
    cluster,
  });
}

/** A namespaced object without a namespace would otherwise be sent to a path that means something else. */
function keyOf(type: ResourceType, object: KubeObject, { transport: { cluster } }: Client): Key {
  const { namespace, name } = object.metadata;
  if (!type.namespaced) return { name };
  if (namespace !== undefined) return { namespace, name };
  throw new KubeError('Invalid', `${cluster}: ${type.kind} ${name} needs a namespace`, { cluster });
}

/** Kind and name for messages. */
function subject(type: ResourceType, key: Key): { readonly kind: string; readonly name: string } {
  const name = key.namespace === undefined || !type.namespaced ? key.name : `${key.namespace}/${key.name}`;
  return { kind: type.kind, name };
}

/** @throws KubeError */
async function raw(
  transport: Transport,
  path: string,
  signal: AbortSignal,
  options: RawOptions = {},
): Promise<string> {
  const answer = await transport.call(
    { verb: 'get', method: 'GET', path, kind: path, accept: '*/*', repeat: 'repeatable', ...options },
    signal,
  );
  if (answer.kind === 'ok') return answer.text;
  const { cluster } = transport;
  throw new KubeError('NotFound', `${cluster}: cannot get ${path}: no such object`, { cluster, status: 404 });
}

/** Reads the Date header, which every response has whatever its status. @throws KubeError if there is no response */
async function serverTime(transport: Transport, signal: AbortSignal): Promise<Instant | undefined> {
  const path = '/version';
  const request = { verb: 'get', method: 'GET', path, kind: path, repeat: 'once' } as const;
  const { date = '' } = await transport.pass(request, 1, signal);
  const moment = Date.parse(date);
  return Number.isNaN(moment) ? undefined : instant(moment);
}
