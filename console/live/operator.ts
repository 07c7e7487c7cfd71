/**
 * Tracks whether the operator is running. It polls for its evidence, because a watch that has stalled would
 * look like an operator that has stopped.
 */
import { z } from 'zod';
import { type Liveness, leasesToRead, livenessOf } from '../../src/domain/executions/liveness/liveness.ts';
import type { FollowDeps } from './list-watch.ts';
import { isAllowed } from './permissions.ts';
import { API, answered, type Fetch, timeOf, withTimeout } from './requests.ts';

const POLL_INTERVAL = 5000;
/** Scenarios are large, and show a stopped operator only after minutes. */
const SCENARIO_POLL_INTERVAL = 20_000;
const TIMEOUT = 10_000;
const FORBIDDEN = 403;
const LEASES = { group: 'coordination.k8s.io', resource: 'leases', verb: 'get' };
const UNKNOWN: Liveness = { state: 'Unknown', operators: [] };

const resource = z.looseObject({ metadata: z.looseObject({ name: z.string() }) });
type Resources = readonly z.infer<typeof resource>[];
const list = z.object({ items: z.array(resource) });

interface OperatorDeps extends Pick<FollowDeps, 'fetch' | 'sleep'> {
  /** For a user who may not list all namespaces. */
  readonly namespace: () => Promise<string | undefined>;
}

/** Reports the result of each poll until the signal is aborted. */
export async function monitorOperator(
  deps: OperatorDeps,
  signal: AbortSignal,
  report: (liveness: Liveness) => void,
): Promise<void> {
  const fetch = withTimeout(deps.fetch, TIMEOUT, signal);
  const readLease = leaseReader(fetch);
  let liveness = UNKNOWN;
  while (!signal.aborted) {
    let scenarios: Resources = [];
    try {
      const response = await fetch(`${API}/regionhealths`);
      const [now, regions = []] = [timeOf(response), await itemsOf(response)];
      if (regions.length === 0) scenarios = await readScenarios(fetch, deps.namespace);
      const leases = (await Promise.all(leasesToRead(regions).map(readLease))).flat();
      liveness = now === undefined ? UNKNOWN : livenessOf({ now, regions, scenarios, leases });
    } catch {
      // A failed check shows neither that the operator still runs, nor that it is back.
      if (liveness.state === 'Live') liveness = UNKNOWN;
    }
    report(liveness);
    await deps.sleep(scenarios.length === 0 ? POLL_INTERVAL : SCENARIO_POLL_INTERVAL, signal);
  }
}

/** @returns undefined if the user may not list them */
async function itemsOf(response: Response): Promise<Resources | undefined> {
  return response.status === FORBIDDEN
    ? undefined
    : list.parse(await (await answered(response)).json()).items;
}

async function readScenarios(fetch: Fetch, findNamespace: OperatorDeps['namespace']): Promise<Resources> {
  const all = await itemsOf(await fetch(`${API}/drscenarios`));
  const namespace = all === undefined ? await findNamespace() : undefined;
  if (namespace === undefined) return all ?? [];
  return (await itemsOf(await fetch(`${API}/namespaces/${namespace}/drscenarios`))) ?? [];
}

/** Most users may not read Leases. Checking that once keeps a denial for each poll out of the audit log. */
function leaseReader(fetch: Fetch): (lease: { namespace: string; name: string }) => Promise<Resources> {
  const allowed = new Map<string, boolean>();
  return async ({ namespace, name }) => {
    const path = `/api/kube/apis/${LEASES.group}/v1/namespaces/${namespace}/leases/${name}`;
    if (!allowed.has(path)) allowed.set(path, await isAllowed(fetch, { ...LEASES, namespace, name }));
    const response = allowed.get(path) === true ? await fetch(path) : undefined;
    return response?.ok === true ? [resource.parse(await response.json())] : [];
  };
}
