/** Protects copies of the demo shop with one scenario each, and times their failovers. */
import type { Shop } from '../../hack/harness/shop.ts';
import { waitFor } from '../../hack/harness/wait.ts';
import type { Lab } from '../../hack/lab/types.ts';
import { type Fields, fieldsAt, textAt } from '../../src/api/fields.ts';
import type { KubeObject } from '../../src/api/object.ts';
import { drExecutionKind } from '../../src/api/v1alpha1/dr-execution.ts';
import { drScenarioKind } from '../../src/api/v1alpha1/dr-scenario.ts';
import type { KindDefinition } from '../../src/api/v1alpha1/kind-definition.ts';
import { resourceOf } from '../../src/controllers/resources.ts';
import { isEndPhase } from '../../src/domain/records/journal/ended.ts';
import { connect } from '../e2e/connect.ts';
import { aNamespace, apply, aScenario, conditionIn, isProtected } from '../e2e/support/antipode.ts';

const namespace = 'region-dr';

export const nameOf = ({ namespaces: [front] }: Shop): string => front;
export const secondsAt = (text: string | undefined): number => Date.parse(text ?? '') / 1000;
/** The timeout for a stage that involves these shops. */
export const timeoutSeconds = (shops: readonly Shop[]): number => 180 + 15 * shops.length;

export interface Protection {
  readonly mode: 'Manual' | 'Automatic';
  /** Whether each shop has a DNS record, and its volume data must be replicated. Default: false. */
  readonly isComplete?: boolean;
}

/** The last shop has the highest priority. Also waits for the preflight checks, which would skew the measurement. */
export async function protect(
  lab: Lab,
  shops: readonly Shop[],
  { mode, isComplete = false }: Protection,
): Promise<void> {
  const common = {
    objectives: { rpo: '1h', rto: '1h' },
    failover: { mode },
    ...(!isComplete && { replication: { volumes: { strategy: 'Exclude' } } }),
  };
  const scenarios = shops.map((shop, priority) =>
    aScenario(lab, {
      namespace,
      name: nameOf(shop),
      namespaces: shop.namespaces,
      spec: { ...common, priority, ...(isComplete && { dns: dnsOf(lab, shop) }) },
    }),
  );
  await apply(lab.objective, [aNamespace(namespace), ...scenarios]);
  const reason = mode === 'Manual' ? 'ManualMode' : 'Armed';
  await untilAll(
    lab,
    drScenarioKind,
    shops,
    'protected',
    (status) =>
      isProtected(status) &&
      conditionIn(status, 'AutomaticFailover')?.reason === reason &&
      textAt(status, 'feasibility', 'dryRunAt') !== undefined,
  );
}

function dnsOf(lab: Lab, shop: Shop): Fields {
  const web = { service: { namespace: nameOf(shop), name: 'web' } };
  return {
    records: [{ hostname: `${nameOf(shop)}.${lab.dns.zone}`, source: web, recovery: web }],
    authoritativeServers: [lab.dns.server],
  };
}

/** Watches until each shop's scenario or execution has an accepted status. @returns them in the order of `shops` */
export async function untilAll(
  lab: Lab,
  kind: KindDefinition,
  shops: readonly Shop[],
  what: string,
  accept: (status: Fields) => boolean,
): Promise<readonly KubeObject[]> {
  const client = await connect(lab.objective);
  const stop = new AbortController();
  const watch = client.informer(resourceOf(kind), { namespace }, stop.signal);
  try {
    return await waitFor(
      { what: `each ${kind.kind} to be ${what}`, seconds: timeoutSeconds(shops) },
      async () => {
        const accepted = watch.list().filter((object) => accept(fieldsAt(object, 'status') ?? {}));
        const byShop = new Map(
          accepted.map((one) => [textAt(one, 'spec', 'scenario') ?? one.metadata.name, one]),
        );
        const found = shops.flatMap((shop) => byShop.get(nameOf(shop)) ?? []);
        if (found.length < shops.length) throw new Error(`${found.length} of ${shops.length} so far`);
        return found;
      },
    );
  } finally {
    stop.abort();
    await client.close();
  }
}

/** Creates a manual failover. @returns the time in Unix seconds */
export async function startFailover(lab: Lab, shop: Shop): Promise<number> {
  const scenario = nameOf(shop);
  const [metadata, spec] = [
    { namespace, name: scenario },
    { scenario, kind: 'Failover' },
  ];
  await apply(lab.objective, [{ apiVersion: 'antipode.dev/v1alpha1', kind: 'DRExecution', metadata, spec }]);
  return Date.now() / 1000;
}

/** @returns the end of each shop's failover, in Unix seconds. @throws if one has failed */
export async function untilRecovered(lab: Lab, shops: readonly Shop[]): Promise<readonly number[]> {
  const ended = await untilAll(lab, drExecutionKind, shops, 'finished', (status) =>
    isEndPhase(textAt(status, 'phase')),
  );
  const failed = ended.find((one) => textAt(one, 'status', 'phase') !== 'Succeeded');
  if (failed !== undefined)
    throw new Error(`${failed.metadata.name}: ${textAt(failed, 'status', 'message')}`);
  return ended.map((one) => secondsAt(textAt(one, 'status', 'finishedAt')));
}
