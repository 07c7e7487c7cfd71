/**
 * Discovers the kinds that a cluster serves, with the two requests of aggregated discovery. The result is cached until
 * a refresh, or until a lookup misses, because the kind may belong to a newly installed CRD. For an add-on that is not
 * installed, one small request shows that.
 */
import { arrayAt, type Fields, textAt, textsAt } from '../../../api/fields.ts';
import { groupOf } from '../../../api/object.ts';
import { orError } from '../../runtime/deadline.ts';
import type { Cluster, FailedApi, ResourceType } from '../cluster.ts';
import { isKubeError, KubeError } from '../errors.ts';
import { getRequest } from './api-request.ts';
import { malformed } from './status-error.ts';
import type { Transport } from './transport.ts';
import { parseFields } from './wire.ts';

const AGGREGATED = 'application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList';

const DISCOVERY = { verb: 'discover', kind: 'API types' };

type TypeQuery = Parameters<Cluster['typeFor']>[0];

/** What one discovery found. */
interface Discovered {
  readonly types: readonly ResourceType[];
  readonly failed: readonly FailedApi[];
}

export function createDiscovery(transport: Transport): Pick<Cluster, 'discover' | 'typeFor'> {
  let cached: Discovered | undefined;
  const refresh = async (signal: AbortSignal): Promise<Discovered> => {
    cached = await discoverAll(transport, signal);
    return cached;
  };
  return {
    discover: async (signal, options = {}) => {
      const { types, failed } =
        options.refresh === true || cached === undefined ? await refresh(signal) : cached;
      for (const api of failed) options.onFailed?.(api);
      return preferredOnly(types);
    },
    typeFor: async (query, signal) => {
      const known = cached === undefined ? undefined : find(cached.types, query);
      if (known !== undefined) return known;
      const group = groupIn(query);
      const wasAbsent =
        group !== undefined && group !== '' && cached?.types.every((type) => type.group !== group) === true;
      if (wasAbsent && (await isGroupAbsent(transport, group, signal))) return undefined;
      return find((await refresh(signal)).types, query);
    },
  };
}

const groupIn = ({ apiVersion, group }: TypeQuery): string | undefined =>
  apiVersion === undefined ? group : groupOf(apiVersion);

/** After any other response, such as a proxy's denial, the full discovery decides. @throws KubeError without one */
async function isGroupAbsent(transport: Transport, group: string, signal: AbortSignal): Promise<boolean> {
  const request = fetchDocument(transport, `/apis/${encodeURIComponent(group)}`, 'application/json', signal);
  const answer = await orError(request, KubeError);
  if (isKubeError(answer, 'Unreachable')) throw answer;
  return isKubeError(answer, 'NotFound');
}

/** All types in all versions: groups and versions in the server's order of preference. */
async function discoverAll(transport: Transport, signal: AbortSignal): Promise<Discovered> {
  const documents = await Promise.all(
    ['/api', '/apis'].map((path) => fetchDocument(transport, path, AGGREGATED, signal)),
  );
  // Any other document would read as a cluster without kinds.
  if (documents.some((document) => textAt(document, 'kind') !== 'APIGroupDiscoveryList'))
    throw malformed(
      { cluster: transport.cluster, ...DISCOVERY },
      'aggregated discovery is missing: use Kubernetes 1.31 or later, and let proxies pass the Accept header',
    );
  return { types: documents.flatMap(typesIn), failed: documents.flatMap(staleApis) };
}

async function fetchDocument(transport: Transport, path: string, accept: string, signal: AbortSignal) {
  const answer = await transport.call(getRequest(path, { ...DISCOVERY, accept }), signal);
  const document = answer.kind === 'ok' ? parseFields(answer.text) : undefined;
  if (document !== undefined) return document;
  throw malformed(
    { cluster: transport.cluster, ...DISCOVERY },
    `${path} did not return a Kubernetes discovery document`,
  );
}

const versionsIn = (document: Fields) =>
  arrayAt(document, 'items').flatMap((item) => {
    const group = textAt(item, 'metadata', 'name') ?? '';
    return arrayAt(item, 'versions').map((served) => ({
      group,
      version: textAt(served, 'version') ?? '',
      served,
    }));
  });

/** Returns the versions whose extension API server is unreachable. Their discovery data is outdated or empty. */
function staleApis(document: Fields): FailedApi[] {
  const message = 'the API server cannot reach the extension server for this API';
  return versionsIn(document).flatMap(({ served, ...api }) =>
    textAt(served, 'freshness') === 'Stale' ? { ...api, message } : [],
  );
}

const typesIn = (document: Fields): ResourceType[] =>
  versionsIn(document).flatMap(({ served, ...api }) =>
    arrayAt(served, 'resources').flatMap((entry) => {
      const kind = textAt(entry, 'responseKind', 'kind') ?? '';
      const resource = textAt(entry, 'resource') ?? '';
      const namespaced = textAt(entry, 'scope') === 'Namespaced';
      const verbs = textsAt(entry, 'verbs');
      const names = [textAt(entry, 'singularResource') ?? '', ...textsAt(entry, 'shortNames')].filter(
        Boolean,
      );
      // An entry without a kind is one that only has subresources.
      return kind === '' || resource === '' || verbs.length === 0
        ? []
        : { ...api, resource, kind, namespaced, verbs, names };
    }),
  );

function preferredOnly(types: readonly ResourceType[]): ResourceType[] {
  const first = new Map<string, ResourceType>();
  for (const type of types) first.getOrInsert(`${type.resource}.${type.group}`, type);
  return [...first.values()];
}

function find(types: readonly ResourceType[], query: TypeQuery): ResourceType | undefined {
  const { apiVersion, kind } = query;
  const group = groupIn(query);
  const version = apiVersion === undefined ? undefined : apiVersion.slice(apiVersion.indexOf('/') + 1);
  return types.find(
    (type) =>
      type.kind === kind &&
      (group === undefined || type.group === group) &&
      (version === undefined || type.version === version),
  );
}
