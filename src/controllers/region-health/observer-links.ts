/**
 * Reads what the observers of a region say, each with the kubeconfig in its Secret and within a
 * deadline. Whatever keeps one from being read is a reading that says what to do, not an exception.
 */
import { fieldsAt, textAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { decodeText } from '../../api/text-file.ts';
import { regionHealthKind } from '../../api/v1alpha1/region-health.ts';
import { type ObserverRef, sharedView } from '../../api/v1alpha1/region-health-quorum.ts';
import type { Reading } from '../../domain/health/hearing.ts';
import type { Clock, Millis } from '../../domain/time.ts';
import type { Cluster } from '../../kube/cluster.ts';
import { DeadlineExceededError, withinDeadline } from '../../kube/deadline.ts';
import { KubeError, type KubeErrorCode } from '../../kube/errors.ts';
import { type Connection, parseKubeconfig } from '../../kube/kubeconfig.ts';
import { secretReader } from '../../kube/secrets.ts';
import { resourceOf } from '../resources.ts';

export interface ObserverLinks {
  /** By name of the observer. Links of the region to others are closed. One call a region at a time. */
  read(
    region: string,
    observers: readonly ObserverRef[],
    patience: Millis,
    signal: AbortSignal,
  ): Promise<ReadonlyMap<string, Reading>>;
  /** Closes the links of a region, or all. */
  close(region?: string): Promise<void>;
}

export interface ObserverLinksDeps {
  readonly objective: Pick<Cluster, 'get'>;
  /** The operator's: the only one whose Secrets are read. */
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

export function createObserverLinks(deps: ObserverLinksDeps): ObserverLinks {
  const links = new Set<Link>();
  return {
    async read(region, observers, patience, signal) {
      const names = new Set(observers.map(({ name }) => name));
      await closeWhere(links, (link) => link.region === region && !names.has(link.observer));
      const readOne = async (observer: ObserverRef): Promise<[string, Reading]> => {
        const reading = await withinDeadline(deps.clock, patience, signal, async (bounded) => {
          const client = await clientOf(region, observer, links, deps, bounded);
          if (typeof client === 'string') return none(client);
          return viewIn(await client.get(resourceOf(regionHealthKind), { name: region }, bounded), region);
        }).catch(explain);
        return [observer.name, reading];
      };
      return new Map(await Promise.all(observers.map(readOne)));
    },
    close: (region) => closeWhere(links, (link) => region === undefined || link.region === region),
  };
}

async function closeWhere(links: Set<Link>, isOver: (link: Link) => boolean): Promise<void> {
  const over = [...links].filter(isOver);
  for (const link of over) links.delete(link);
  await Promise.all(over.map(({ client }) => client.close()));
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
  const isIts = (link: Link): boolean => link.region === region && link.observer === name;
  await closeWhere(links, (link) => isIts(link) && link.encoded !== encoded);
  const secret = `Secret ${namespace}/${secretName}`;
  if (data === undefined)
    return `${secret} does not exist: create it with the kubeconfig under the key ${key}`;
  if (encoded === undefined)
    return `${secret} has no key ${key}: put the kubeconfig under it, or set key in spec.quorum.observers`;
  const known = [...links].find(isIts);
  if (known !== undefined) return known.client;
  const parsed = parseKubeconfig(decodeText(Buffer.from(encoded, 'base64')), { kind: 'secret' }, clock.now());
  if (parsed.kind !== 'valid') return `replace the kubeconfig in ${secret}: ${parsed.message}`;
  const client = connect(parsed.connection, `observer/${name}`);
  links.add({ region, observer: name, encoded, client });
  return client;
}

/** Nothing but the view is looked at: all else may be of any version, and its verdict may be an echo of ours. */
function viewIn(object: KubeObject | undefined, region: string): Reading {
  if (object === undefined) return none(`it has no RegionHealth ${region}: apply the same manifest there`);
  const view = fieldsAt(object, 'status', 'view');
  if (view === undefined)
    return none(
      'it shares no view: see that the chart runs there with part=observer, and accepts the RegionHealth',
    );
  const parsed = sharedView.safeParse(view);
  if (parsed.success) return { kind: 'view', view: parsed.data };
  const field = ['status', 'view', ...(parsed.error.issues[0]?.path ?? [])].join('.');
  return none(`its ${field} is not understood: upgrade this operator to the version of the observer`);
}

const NO_ANSWER = 'its API server does not answer: check that cluster, and the network between';
const PROBLEMS: Readonly<Partial<Record<KubeErrorCode, string>>> = {
  Unreachable: NO_ANSWER,
  Unauthorized: 'its API server refuses the credentials: make a new kubeconfig and replace it in the Secret',
  Forbidden: 'the kubeconfig may not get RegionHealths: use the reader account that part=observer makes',
};

function explain(error: unknown): Reading {
  if (error instanceof DeadlineExceededError) return none(NO_ANSWER);
  if (error instanceof KubeError)
    return none(PROBLEMS[error.code] ?? `check its kubeconfig: ${error.message}`);
  throw error;
}

const none = (problem: string): Reading => ({ kind: 'none', problem });
