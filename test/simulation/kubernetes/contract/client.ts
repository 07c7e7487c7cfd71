/** The HTTP client of the contract, which both the model and a real cluster must fulfil. */
import { expect } from 'vitest';
import { ANTIPODE_TYPES, BUILT_IN_TYPES, type ResourceType, SNAPSHOT_TYPES } from '../api/resource-types.ts';
import type { HttpRequest } from '../api/router.ts';
import type { ApiObject, ObjectName, ObjectOf } from '../objects.ts';
import { type Named, named } from './manifests.ts';

export interface Subject {
  /** For a watch, it resolves with all events once the server ends it. */
  send(request: Omit<HttpRequest, 'user'>): Promise<{ status: number; body: string }>;
  pause(millis: number): Promise<void>;
  /** A CSI driver, and a class of it that binds immediately and deletes released volumes. */
  readonly storage: {
    readonly driver: string;
    readonly storageClassName: string;
  };
}

/** By the sentence that each one checks. */
export type Clauses = Readonly<Record<string, (client: Client) => Promise<void>>>;

const TYPES = [...BUILT_IN_TYPES, ...SNAPSHOT_TYPES, ...ANTIPODE_TYPES];
const POLL_MILLIS = 200;
const POLLS = 300;

function typeOf(kind: string): ResourceType {
  const type = TYPES.find((one) => one.kind === kind);
  if (type === undefined) throw new Error(`unknown kind ${kind}`);
  return type;
}

const versioned = (object: ObjectName): object => ({ apiVersion: typeOf(object.kind).apiVersion, ...object });

/** Works in one namespace. A request that fails rejects with an Error that has the fields of its Status. */
export class Client {
  readonly subject: Subject;
  /** Also the name for cluster-scoped objects. */
  readonly namespace: string;
  readonly #clusterScoped: ObjectName[] = [];

  constructor(subject: Subject, namespace: string) {
    this.subject = subject;
    this.namespace = namespace;
  }

  /** Deletes the cluster-scoped objects that it created, including the namespace. */
  async cleanUp(): Promise<void> {
    for (const object of this.#clusterScoped) {
      const { status } = await this.subject.send({
        method: 'DELETE',
        path: this.#pathOf(object, ''),
        headers: {},
      });
      if (status !== 200 && status !== 404) throw new Error(`deleting a ${object.kind} returned ${status}`);
    }
  }

  path(kind: string, suffix = ''): string {
    const { apiVersion, group, isNamespaced, resource } = typeOf(kind);
    return `/${group ? 'apis' : 'api'}/${apiVersion}${isNamespaced ? `/namespaces/${this.namespace}` : ''}/${resource}${suffix}`;
  }

  async request<T = ApiObject>(
    method: string,
    path: string,
    content?: object,
    headers: object = {},
  ): Promise<T> {
    const { status, body } = await this.subject.send({
      method,
      path,
      body: content && JSON.stringify(content),
      headers: { 'user-agent': 'contract', 'content-type': 'application/json', ...headers },
    });
    if (status < 300) return JSON.parse(body) as T;
    throw Object.assign(new Error(body), body.startsWith('{') && JSON.parse(body), { code: status });
  }

  async create(object: Named, query = ''): Promise<ApiObject> {
    const created = await this.request('POST', this.path(object.kind, query), versioned(object));
    if (created.metadata.uid && created.metadata.namespace === undefined) this.#clusterScoped.push(created);
    return created;
  }

  get(object: ObjectName, suffix = ''): Promise<ApiObject> {
    return this.request('GET', this.#pathOf(object, suffix));
  }

  replace(object: ObjectName, suffix = ''): Promise<ApiObject> {
    return this.request('PUT', this.#pathOf(object, suffix), versioned(object));
  }

  /** An array is sent as a JSON patch, and an object as a merge patch. */
  patch(object: ObjectName, patch: object, suffix = ''): Promise<ApiObject> {
    return this.request('PATCH', this.#pathOf(object, suffix), patch, {
      'content-type': `application/${Array.isArray(patch) ? 'json' : 'merge'}-patch+json`,
    });
  }

  apply(object: Named, suffix = '?fieldManager=one', content = versioned(object)): Promise<ApiObject> {
    return this.request('PATCH', this.#pathOf(object, suffix), content, {
      'content-type': 'application/apply-patch+yaml',
    });
  }

  remove(object: ObjectName, options: object = {}): Promise<ApiObject> {
    return this.request('DELETE', this.#pathOf(object, ''), {
      apiVersion: 'v1',
      kind: 'DeleteOptions',
      ...options,
    });
  }

  list<Kind extends string>(
    kind: Kind,
    query: Record<string, string> = {},
  ): Promise<{ items: ObjectOf<Kind>[]; metadata: { resourceVersion: string; continue?: string } }> {
    return this.request('GET', this.path(kind, `?${new URLSearchParams(query).toString()}`));
  }

  async names(kind: string, query: Record<string, string> = {}): Promise<string[]> {
    return (await this.list(kind, query)).items.map(({ metadata }) => metadata.name);
  }

  async watch(kind: string, query: Record<string, string>): Promise<{ type: string; object: ApiObject }[]> {
    const path = this.path(
      kind,
      `?${new URLSearchParams({ watch: 'true', timeoutSeconds: '2', ...query }).toString()}`,
    );
    const { body } = await this.subject.send({ method: 'GET', path, headers: {} });
    return JSON.parse(`[${body.trim().replaceAll('\n', ',')}]`);
  }

  async eventually<T>(check: () => Promise<T>): Promise<T> {
    for (let poll = 1; ; poll += 1) {
      try {
        return await check();
      } catch (error) {
        if (poll === POLLS) throw error;
        await this.subject.pause(POLL_MILLIS);
      }
    }
  }

  until(object: ObjectName, expected: object): Promise<ApiObject> {
    return this.eventually(async () => {
      const current = await this.get(object);
      expectMatch(current, expected);
      return current;
    });
  }

  untilListed(kind: string, expected: readonly object[]): Promise<void> {
    return this.eventually(async () => expectMatch((await this.list(kind)).items, expected));
  }

  untilGone(object: ObjectName): Promise<void> {
    return this.eventually(() => expectRefusal(this.get(object), 404));
  }

  /** Gives the controllers time to do something that they must not do. */
  async stays(object: ObjectName, expected: object): Promise<void> {
    await this.subject.pause(1000);
    expectMatch(await this.get(object), expected);
  }

  #pathOf({ kind, metadata }: ObjectName, suffix: string): string {
    return this.path(kind, `/${metadata.name}${suffix}`);
  }
}

function expectMatch(actual: object, expected: object): void {
  expect(actual).toMatchObject(expected);
}

export async function expectClause(
  clause: Clauses[string],
  subject: Subject,
  namespace: string,
): Promise<void> {
  const client = new Client(subject, namespace);
  await client.create(named('Namespace', namespace));
  try {
    await client.until(named('ServiceAccount', 'default'), {});
    await clause(client);
  } finally {
    await client.cleanUp();
  }
}

export async function expectRefusal(
  request: Promise<unknown>,
  code: number,
  status: object = {},
): Promise<void> {
  const outcome = await request.catch((error: Error) => Object.assign({ message: error.message }, error));
  expect(outcome, JSON.stringify(outcome)).toMatchObject({ code, ...status });
}

export const saying = (text: string) => ({ message: expect.stringContaining(text) });

export const including = (item: object): unknown => expect.arrayContaining([expect.objectContaining(item)]);

export const TERMINATING = { metadata: { deletionTimestamp: expect.any(String) } };
