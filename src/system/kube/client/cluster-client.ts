/** Implements the Cluster interface by mapping object operations to API requests, which `transport.ts` sends. */

import { definedFields } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { fromRfc3339 } from '../../../domain/base/time.ts';
import type { Log } from '../../runtime/log.ts';
import { createSlots } from '../../runtime/slots.ts';
import type { Cluster, ListOptions, RemoveOptions, ResourceType } from '../cluster.ts';
import { type Key, keyText } from '../controller/reconciler.ts';
import { KubeError } from '../errors.ts';
import { unlessCode } from '../requests.ts';
import { DEFAULT_INFORMER_TIMING, type InformerTiming, startInformer } from '../watch/informer.ts';
import { watchLog } from '../watch/watch-log.ts';
import { type ApiRequest, getRequest } from './api-request.ts';
import { createDiscovery } from './discovery.ts';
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

/**
 * Per kind. Applying a large status costs the API server much CPU time. If it shares that among dozens, all of them miss
 * their deadlines and are repeated.
 */
const STATUS_WRITES_AT_ONCE = 4;

/** Connects lazily: nothing is sent before the first call. */
export function createCluster(connection: Connection, options: ClusterOptions): RenewableCluster {
  const { name: cluster, pageSize = PAGE_SIZE, offload = (object) => object } = options;
  const transport = createTransport(connection, { ...options, cluster });
  const discovery = createDiscovery(transport);
  const statusWrites = createSlots();
  const closed = new AbortController();
  const log = watchLog(options.log, options.clock);
  const objectFrom = (request: ApiRequest, text: string): KubeObject => {
    const object = parseResponseObject(text);
    if (object !== undefined) return offload(object);
    throw malformed({ cluster, ...request }, 'the response is not a Kubernetes object');
  };

  /** Sends an object and reads the object that comes back. */
  const send = async (request: ApiRequest, signal: AbortSignal): Promise<KubeObject> => {
    const response = await transport.call(request, signal);
    if (response.kind === 'ok') return objectFrom(request, response.text);
    const message = `${describeCall({ cluster, ...request })}: it does not exist`;
    throw new KubeError('NotFound', message, { cluster, status: 404 });
  };

  const typeOf = async (verb: string, object: KubeObject, signal: AbortSignal): Promise<ResourceType> => {
    const { apiVersion, kind, metadata } = object;
    const { namespace, name } = metadata;
    const type = await discovery.typeFor(object, signal);
    if (type === undefined) {
      const message = `${describeCall({ cluster, verb, kind, name })}: the cluster does not serve ${kind} of ${apiVersion}`;
      throw new KubeError('NotFound', message, { cluster });
    }
    // It would otherwise be sent to a path that means something else.
    if (type.namespaced && namespace === undefined)
      throw new KubeError('Invalid', `${cluster}: ${type.kind} ${name} needs a namespace`, { cluster });
    return type;
  };

  const offloading = <Options extends ListOptions>({ transform = (object) => object, ...rest }: Options) => ({
    ...rest,
    transform: (object: KubeObject) => transform(offload(object)),
  });

  const apply: Cluster['apply'] = async (object, how, signal) => {
    const { fieldManager, force = false, dryRun, subresource, isUrgent } = how;
    const type = await typeOf('apply', object, signal);
    const suffix = `${subresource === undefined ? '' : `/${subresource}`}${query({ fieldManager, force, dryRun: dryRunOf(dryRun) })}`;
    // JSON is YAML; this content type is the one that means server-side apply.
    const body = bodyOf(withoutManagedFields(object), 'application/apply-patch+yaml');
    return send({ ...requestFor('apply', 'PATCH', type, object.metadata, suffix), body, isUrgent }, signal);
  };

  return {
    name: cluster,
    server: connection.host,
    arn: connection.arn,
    ...discovery,
    get: async (type, key, signal, { isUrgent } = {}) => {
      const request = { ...requestFor('get', 'GET', type, key), isUrgent };
      const response = await transport.call(request, signal);
      return response.kind === 'ok' ? objectFrom(request, response.text) : undefined;
    },
    list: (type, selection, signal) =>
      listAll(transport, type, { ...offloading(selection), pageSize }, signal),
    apply: (object, how, signal) => {
      const write = (): Promise<KubeObject> => apply(object, how, signal);
      return how.subresource === 'status'
        ? statusWrites.run({ key: object.kind, limit: STATUS_WRITES_AT_ONCE }, signal, write)
        : write();
    },
    create: async (object, signal, how) => {
      const type = await typeOf('create', object, signal);
      const path = collectionPath(type, object.metadata.namespace) + query({ dryRun: dryRunOf(how?.dryRun) });
      const request = requestFor('create', 'POST', type, object.metadata);
      return send({ ...request, path, body: bodyOf(object), repeat: 'once' }, signal);
    },
    replace: async (object, signal, { isUrgent } = {}) => {
      const request = requestFor('replace', 'PUT', await typeOf('replace', object, signal), object.metadata);
      // If resent after a lost response, the update would conflict with itself.
      return send({ ...request, body: bodyOf(object), repeat: 'once', isUrgent }, signal);
    },
    mergePatch: (type, key, patch, signal) => {
      const body = bodyOf(patch, 'application/merge-patch+json');
      return send({ ...requestFor('patch', 'PATCH', type, key), body }, signal);
    },
    remove: (type, key, signal, how) => remove(transport, type, key, how ?? {}, signal),
    putSubresource: async (type, key, { subresource, body, timeout, isRelease }, signal) => {
      const request = requestFor('update', 'PUT', type, key, `/${subresource}`);
      const details = {
        accept: '*/*',
        isRelease,
        body: bodyOf(body),
        ...definedFields({ deadline: timeout }),
      };
      await transport.call({ ...request, ...details }, signal);
    },
    throttledResponses: () => transport.throttledResponses(),
    exec: (pod, request, signal) => exec({ ...options, transport }, pod, request, signal),
    attach: (pod, request, signal) => attach({ ...options, transport }, pod, request, signal),
    proxyToService: (request, signal) => proxyToService(transport, request, signal),
    // Every response has a Date header, whatever its status.
    time: async (signal) => {
      const { date = '' } = await transport.pass(getRequest('/version', { repeat: 'once' }), 1, signal);
      return fromRfc3339(date);
    },
    raw: async (path, signal, how) => {
      const answer = await transport.call(getRequest(path, { accept: '*/*', ...how }), signal);
      if (answer.kind === 'ok') return answer.text;
      const message = `${cluster}: cannot get ${path}: no such object`;
      throw new KubeError('NotFound', message, { cluster, status: 404 });
    },
    informer: (type, informerOptions, signal) => {
      const timing = options.informerTiming ?? DEFAULT_INFORMER_TIMING;
      // The informer does its own retries, and each attempt to reach a lost region costs a TLS handshake.
      const list = (listSignal: AbortSignal, transform: (object: KubeObject) => KubeObject) =>
        listAll(transport, type, { ...informerOptions, attempts: 1, pageSize, transform }, listSignal);
      const { transform = withoutManagedFields } = informerOptions;
      const watched = offloading({ ...informerOptions, transform });
      const until = { signal, closed: closed.signal };
      return startInformer({ ...options, log, transport, timing, list }, type, watched, until);
    },
    renew: (renewed) => transport.renew(renewed),
    close: async () => {
      closed.abort(new Error('the client was closed'));
      await transport.close();
    },
  };
}

/** A repeatable request for one object. @param suffix follows the object's path */
function requestFor(
  verb: string,
  method: ApiRequest['method'],
  type: ResourceType,
  key: Key,
  suffix = '',
): ApiRequest {
  const name = type.namespaced ? keyText(key) : key.name;
  return { verb, method, path: objectPath(type, key) + suffix, kind: type.kind, name, repeat: 'repeatable' };
}

const bodyOf = (value: object, contentType = 'application/json') => ({
  contentType,
  text: JSON.stringify(value),
});

const dryRunOf = (isDryRun: boolean | undefined) => (isDryRun === true ? 'All' : undefined);

async function remove(
  transport: Transport,
  type: ResourceType,
  key: Key,
  { uid, resourceVersion, propagation, gracePeriodSeconds, dryRun }: RemoveOptions,
  signal: AbortSignal,
): Promise<boolean> {
  const body = bodyOf({
    apiVersion: 'v1',
    kind: 'DeleteOptions',
    propagationPolicy: propagation ?? 'Background',
    preconditions: { uid, resourceVersion },
    gracePeriodSeconds,
    // The API server reads the query only if there is no body, which a proxy may drop. A dry run is therefore in both.
    ...(dryRun === true && { dryRun: ['All'] }),
  });
  const request = requestFor('delete', 'DELETE', type, key, query({ dryRun: dryRunOf(dryRun) }));
  const call = transport.call({ ...request, body }, signal);
  // With a precondition, a conflict means that the object was recreated or changed.
  const hasPreconditions = uid !== undefined || resourceVersion !== undefined;
  return (await (hasPreconditions ? unlessCode(call, 'Conflict', undefined) : call))?.kind === 'ok';
}
