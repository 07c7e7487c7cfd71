/**
 * Reads each observer's view of a region, using the kubeconfig in its Secret and a timeout. A failed read is returned
 * as a problem with a remedy, not thrown.
 */
import { fieldsAt, textAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { decodeText } from '../../api/text-file.ts';
import { type ObserverRef, sharedView } from '../../api/v1alpha1/region-health-quorum.ts';
import type { Clock, Millis } from '../../domain/base/time.ts';
import type { ObserverReading } from '../../domain/executions/health/eligible-voters.ts';
import { type Connection, parseKubeconfig } from '../../system/kube/client/kubeconfig.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { KubeError, type KubeErrorCode } from '../../system/kube/errors.ts';
import { secretReader } from '../../system/kube/requests.ts';
import { REGIONS } from '../../system/kube/resource-types.ts';
import { DeadlineExceededError, withinDeadline } from '../../system/runtime/deadline.ts';

export type ObserverLinks = ReturnType<typeof createObserverLinks>;

export interface ObserverLinksDeps {
  readonly objective: Pick<Cluster, 'get'>;
  /** The operator's namespace. Secrets are never read from any other. */
  readonly namespace: string;
  readonly clock: Clock;
  readonly connect: (connection: Connection, name: string) => Client;
}

type Client = Pick<Cluster, 'get' | 'close'>;

interface Link {
  readonly region: string;
  readonly observer: string;
  /** The kubeconfig as it is in the Secret. */
  readonly encoded: string;
  readonly client: Client;
}

export function createObserverLinks(deps: ObserverLinksDeps) {
  const links = new Set<Link>();
  return {
    /** Returns readings by observer name and closes links to unlisted observers. Not concurrent for one region. */
    async read(region: string, observers: readonly ObserverRef[], timeout: Millis, signal: AbortSignal) {
      const names = new Set(observers.map(({ name }) => name));
      await closeWhere(links, (link) => link.region === region && !names.has(link.observer));
      const readOne = async (observer: ObserverRef): Promise<[string, ObserverReading]> => {
        const reading = await withinDeadline(deps.clock, timeout, signal, async (bounded) => {
          const client = await clientOf(region, observer, links, deps, bounded);
          if (typeof client === 'string') return none(client);
          return viewIn(await client.get(REGIONS, { name: region }, bounded), region);
        }).catch(explain);
        return [observer.name, reading];
      };
      return new Map(await Promise.all(observers.map(readOne)));
    },
    /** Closes the links of a region, or all. */
    close: (region?: string) => closeWhere(links, (link) => region === undefined || link.region === region),
  };
}

async function closeWhere(links: Set<Link>, shouldClose: (link: Link) => boolean): Promise<void> {
  const closing = [...links].filter(shouldClose);
  for (const link of closing) links.delete(link);
  await Promise.all(closing.map(({ client }) => client.close()));
}

/** @returns the client, or why there is none */
async function clientOf(
  region: string,
  { name, secretName, key }: ObserverRef,
  links: Set<Link>,
  { objective, namespace, clock, connect }: ObserverLinksDeps,
  signal: AbortSignal,
): Promise<Client | string> {
  const data = await secretReader(objective, namespace)(secretName, signal);
  const encoded = textAt(data, key);
  const isThisLink = (link: Link): boolean => link.region === region && link.observer === name;
  await closeWhere(links, (link) => isThisLink(link) && link.encoded !== encoded);
  const secret = `Secret ${namespace}/${secretName}`;
  if (data === undefined)
    return `${secret} does not exist: create it with the kubeconfig under the key ${key}`;
  if (encoded === undefined)
    return `${secret} has no key ${key}: put the kubeconfig under it, or set key in spec.quorum.observers`;
  const known = [...links].find(isThisLink);
  if (known !== undefined) return known.client;
  const parsed = parseKubeconfig(decodeText(Buffer.from(encoded, 'base64')), { kind: 'secret' }, clock.now());
  if (parsed.kind !== 'valid') return `replace the kubeconfig in ${secret}: ${parsed.message}`;
  const client = connect(parsed.connection, `observer/${name}`);
  links.add({ region, observer: name, encoded, client });
  return client;
}

/** Reads only `status.view`. Other fields may be from any version, and the verdict may echo this cluster's. */
function viewIn(object: KubeObject | undefined, region: string): ObserverReading {
  if (object === undefined) return none(`it has no RegionHealth ${region}: apply the same manifest there`);
  const view = fieldsAt(object, 'status', 'view');
  if (view === undefined)
    return none(
      'it publishes no view: check that the chart is installed there with part=observer and that the RegionHealth is accepted',
    );
  const parsed = sharedView.safeParse(view);
  if (parsed.success) return { kind: 'view', view: parsed.data };
  const field = ['status', 'view', ...(parsed.error.issues[0]?.path ?? [])].join('.');
  return none(`its ${field} cannot be parsed: upgrade this operator to the observer's version`);
}

const UNREACHABLE = 'its API server is unreachable: check that cluster and the network path to it';
const PROBLEMS: Readonly<Partial<Record<KubeErrorCode, string>>> = {
  Unreachable: UNREACHABLE,
  Unauthorized: 'its API server rejects the credentials: create a new kubeconfig and update the Secret',
  Forbidden:
    'the kubeconfig has no permission to get RegionHealths: use the reader ServiceAccount that part=observer creates',
};

function explain(error: unknown): ObserverReading {
  if (error instanceof DeadlineExceededError) return none(UNREACHABLE);
  if (error instanceof KubeError)
    return none(PROBLEMS[error.code] ?? `check its kubeconfig: ${error.message}`);
  throw error;
}

const none = (problem: string): ObserverReading => ({ kind: 'none', problem });
