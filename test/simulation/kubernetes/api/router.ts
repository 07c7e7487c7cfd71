/** Turns HTTP requests into reads and writes. Anything that it does not implement throws NotModelled. */
import { NotModelled } from '../../kernel/scheduler.ts';
import { at, mergePatch } from '../json.ts';
import { type ApiObject, is, type Pod, Refusal } from '../objects.ts';
import type { Collections, Selection, WatchSink } from './collections.ts';
import { jsonPatch, type PatchOperation } from './json-patch.ts';
import { badRequest, invalid, notFound, statusText } from './refusals.ts';
import { checkPreconditions, type DeleteOptions, lingers, type Registry, type Write } from './registry.ts';
import { discoveryText, isAddOn, isReview, type ResourceType } from './resource-types.ts';
import type { Storage } from './storage.ts';

export interface HttpRequest {
  readonly method: string;
  /** With its query. */
  readonly path: string;
  /** By lower-case name. */
  readonly headers: Readonly<Record<string, string | undefined>>;
  readonly body?: string | undefined;
  readonly user: string;
}

export type HttpAnswer =
  | { readonly kind: 'response'; readonly status: number; readonly body: string }
  | { readonly kind: 'watch'; start(sink: WatchSink): () => void };

/** Returns nothing if the container has not started. */
export type LogReader = (pod: Pod, container: string) => readonly string[] | undefined;

interface Parts {
  readonly types: readonly ResourceType[];
  readonly storage: Storage;
  readonly registry: Registry;
  readonly collections: Collections;
  readonly readLog: LogReader;
}

interface Call extends Selection, Write {
  readonly request: HttpRequest;
  readonly name: string;
}

const RESOURCE_PATH =
  /^\/(?:api\/v1|apis\/([^/]+\/[^/]+))(?:\/namespaces\/([^/]+)(?=\/(?!status$)))?\/([^/]+)(?:\/([^/]+)(?:\/(.+))?)?$/;
const MAX_BODY_BYTES = 1.5 * 1024 * 1024;
const SELECTORS = ['labelSelector', 'fieldSelector'];
const WRITE_PARAMETERS = ['dryRun', 'fieldManager'];

const respond = (body: string, status = 200): HttpAnswer => ({ kind: 'response', status, body });

const notModelled = ({ method, path }: HttpRequest, part = 'the request'): NotModelled =>
  new NotModelled(`${part} ${method} ${path}`);

function allowParameters({ query, request }: Call, ...names: readonly string[]): void {
  for (const name of query.keys())
    if (!names.includes(name)) throw notModelled(request, `the parameter ${name} of`);
}

export class Router {
  readonly #parts: Parts;
  readonly #types: ReadonlyMap<string, ResourceType>;
  readonly #documents: ReadonlyMap<string, string>;

  constructor(parts: Parts) {
    const { types } = parts;
    this.#parts = parts;
    this.#types = new Map(types.map((type) => [`${type.apiVersion}/${type.resource}`, type]));
    this.#documents = new Map([
      ['/readyz', 'ok'],
      ['/version', JSON.stringify({ major: '1', minor: '35', gitVersion: 'v1.35.4' })],
      [
        '/.well-known/openid-configuration',
        JSON.stringify({ issuer: 'https://kubernetes.default.svc.cluster.local' }),
      ],
      ['/api', discoveryText(types.filter(({ group }) => group === ''))],
      ['/apis', discoveryText(types.filter(({ group }) => group !== ''))],
    ]);
  }

  handle(request: HttpRequest): HttpAnswer {
    const { method, headers, user } = request;
    const { accept = '', 'user-agent': agent = 'unknown' } = headers;
    const document = method === 'GET' ? this.#documents.get(request.path) : undefined;
    if (
      document !== undefined &&
      (!request.path.startsWith('/api') || accept.includes('as=APIGroupDiscoveryList'))
    )
      return respond(document);
    const [path = '', search] = request.path.split('?');
    const [, group] = /^\/apis\/([^/]+)$/.exec(path) ?? [];
    if (group !== undefined)
      return this.#parts.types.some((served) => served.group === group)
        ? respond(JSON.stringify({ kind: 'APIGroup', name: group }))
        : respond('404 page not found\n', 404);
    const [, apiVersion = 'v1', namespace = '', resource, name = '', subresource] =
      RESOURCE_PATH.exec(path) ?? [];
    const type = this.#types.get(`${apiVersion}/${resource}`);
    if (type === undefined && isAddOn(path.split('/')[2] ?? '')) return respond('404 page not found\n', 404);
    if (type === undefined || accept.includes('as=Table') || (namespace !== '' && !type.isNamespaced))
      throw notModelled(request);
    const query = new URLSearchParams(search);
    try {
      return this.#dispatch({
        request,
        type,
        namespace,
        name: decodeURIComponent(name),
        subresource,
        query,
        user,
        manager: query.get('fieldManager') ?? agent.replace(/\/.*/, ''),
        isDryRun: query.has('dryRun'),
        isMetadataOnly: accept.includes('as=PartialObjectMetadata'),
      });
    } catch (error) {
      if (!(error instanceof Refusal)) throw error;
      return respond(statusText(error), error.code);
    }
  }

  #dispatch(call: Call): HttpAnswer {
    const { request, type, name, subresource } = call;
    const { method } = request;
    if (method === 'POST' && name === '') return this.#create(call);
    if (method === 'GET' && name === '') return this.#list(call);
    if (method === 'GET' && subresource === 'log') return this.#log(call);
    const isServed =
      subresource === undefined ||
      (subresource === 'status' && type.hasStatus) ||
      (subresource === 'scale' && type.hasScale);
    if (name === '' || !isServed) throw notModelled(request);
    if (method === 'DELETE' && subresource === undefined) return this.#remove(call);
    if (method === 'PATCH' && request.headers['content-type'] === 'application/apply-patch+yaml')
      return this.#apply(call);
    if (method === 'PATCH' || method === 'PUT') return this.#update(call);
    if (method !== 'GET') throw notModelled(request);
    allowParameters(call);
    return this.#show(this.#existing(call), call);
  }

  #list(call: Call): HttpAnswer {
    const { collections } = this.#parts;
    if (['true', '1'].includes(call.query.get('watch') ?? '')) {
      allowParameters(
        call,
        ...SELECTORS,
        'watch',
        'resourceVersion',
        'allowWatchBookmarks',
        'timeoutSeconds',
      );
      return { kind: 'watch', start: collections.watch(call) };
    }
    allowParameters(call, ...SELECTORS, 'limit', 'continue');
    return respond(collections.list(call));
  }

  #log(call: Call): HttpAnswer {
    allowParameters(call, 'container', 'tailLines');
    const pod = this.#existing(call);
    if (!is('Pod', pod)) throw notModelled(call.request);
    const container = call.query.get('container') ?? pod.spec.containers[0]?.name ?? '';
    const lines = this.#parts.readLog(pod, container);
    if (lines === undefined)
      throw badRequest(`container "${container}" in pod "${call.name}" is waiting to start`);
    return respond(
      lines
        .slice(-Number(call.query.get('tailLines')))
        .map((line) => `${line}\n`)
        .join(''),
    );
  }

  #create(call: Call): HttpAnswer {
    allowParameters(call, ...WRITE_PARAMETERS);
    const body = bodyOf(call) as ApiObject;
    if (!isReview(call.type))
      return this.#show(this.#parts.registry.create(writablePart(body, call), call), call, 201);
    const status =
      call.type.kind === 'SelfSubjectReview'
        ? { userInfo: { username: call.user, groups: ['system:authenticated'] } }
        : { allowed: true };
    return respond(JSON.stringify({ ...body, metadata: { ...body.metadata }, status }), 201);
  }

  #apply(call: Call): HttpAnswer {
    allowParameters(call, ...WRITE_PARAMETERS, 'force');
    const { storage, registry } = this.#parts;
    const applied = writablePart(bodyOf(call) as ApiObject, call);
    if (!call.query.has('fieldManager'))
      throw invalid(applied, 'fieldManager', 'Required value: is required for apply patch');
    const old = call.subresource === undefined ? storage.latest(applied) : this.#existing(call);
    return this.#show(
      registry.apply(old, applied, call, call.query.get('force') === 'true'),
      call,
      old ? 200 : 201,
    );
  }

  #update(call: Call): HttpAnswer {
    allowParameters(call, ...WRITE_PARAMETERS);
    const old = this.#existing(call);
    const part = writablePart(edited(viewOf(old, call), call), call);
    let next = part;
    if (call.subresource === 'scale') next = mergePatch(old, part);
    else if (call.subresource === 'status')
      next = { ...mergePatch(old, { metadata: part.metadata }), status: part.status };
    else if (call.type.hasStatus) next = { ...part, status: old.status };
    return this.#show(this.#parts.registry.update(old, next, call), call);
  }

  #remove(call: Call): HttpAnswer {
    allowParameters(call, 'dryRun');
    const options = (call.request.body ? bodyOf(call) : {}) as DeleteOptions;
    // With a body, the options in the query are ignored.
    const write = call.request.body ? { ...call, isDryRun: 'dryRun' in options } : call;
    const object = this.#parts.registry.remove(this.#existing(call), options, write);
    if (lingers(object)) return this.#show(object, call);
    const details = { name: call.name, kind: call.type.resource, uid: object.metadata.uid };
    return respond(
      JSON.stringify({ kind: 'Status', apiVersion: 'v1', metadata: {}, status: 'Success', details }),
    );
  }

  #existing({ type, namespace, name }: Call): ApiObject {
    const object = this.#parts.storage.get(type.kind, namespace, name);
    if (object === undefined) throw notFound(type.resource, name);
    return object;
  }

  #show(object: ApiObject, call: Call, status = 200): HttpAnswer {
    return respond(this.#parts.collections.text(viewOf(object, call), call), status);
  }
}

function bodyOf({ request }: Call): unknown {
  const { body = '' } = request;
  if (body.length > MAX_BODY_BYTES) throw new Refusal(500, '', 'etcdserver: request is too large');
  if (!/^\s*[[{]/.test(body)) throw notModelled(request, 'a body that is not JSON in');
  return JSON.parse(body);
}

function edited(current: ApiObject, call: Call): ApiObject {
  const {
    method,
    headers: { 'content-type': format },
  } = call.request;
  if (method === 'PUT') {
    const object = bodyOf(call) as ApiObject;
    checkPreconditions(current, { uid: object.metadata.uid }, call);
    if (call.type.isCustom && !object.metadata.resourceVersion)
      throw invalid(current, 'metadata.resourceVersion', 'Invalid value: 0: must be specified for an update');
    return object;
  }
  if (format === 'application/merge-patch+json') return mergePatch(current, bodyOf(call));
  if (format === 'application/json-patch+json') return jsonPatch(current, bodyOf(call) as PatchOperation[]);
  throw notModelled(call.request, `the patch type ${format} of`);
}

function viewOf(object: ApiObject, { subresource, namespace }: Call): ApiObject {
  if (subresource !== 'scale') return object;
  const { name, uid, resourceVersion, creationTimestamp } = object.metadata;
  return {
    apiVersion: 'autoscaling/v1',
    kind: 'Scale',
    metadata: { name, namespace, uid, resourceVersion, creationTimestamp },
    spec: { replicas: at(object.spec, 'replicas') || undefined },
    status: { replicas: at(object.status, 'replicas') ?? 0 },
  };
}

/** The fields of a body that its URL may change, with the object's identity. */
function writablePart(body: ApiObject, { type, namespace, name, subresource }: Call): ApiObject {
  const { status, ...rest } = body;
  if (name !== '' && body.metadata.name !== name)
    throw badRequest('the name of the object does not match the name on the URL');
  if (type.isNamespaced && (body.metadata.namespace || namespace) !== namespace)
    throw badRequest('the namespace of the provided object does not match the namespace sent on the request');
  const identity = {
    apiVersion: type.apiVersion,
    kind: type.kind,
    metadata: { namespace: namespace || null },
  };
  if (subresource === undefined) return mergePatch(type.hasStatus ? rest : body, identity);
  const { uid, resourceVersion } = body.metadata;
  const content =
    subresource === 'status' ? { status } : { spec: { replicas: at(body.spec, 'replicas') ?? 0 } };
  return mergePatch<unknown>({ metadata: { name, uid, resourceVersion }, ...content }, identity) as ApiObject;
}
