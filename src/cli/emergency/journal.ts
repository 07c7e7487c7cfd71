/**
 * Keeps the journal of an emergency recovery in the recovery cluster, so that the command can be run again after an
 * interruption, also from another machine. It is a Secret, because the plan has the transforms and hooks.
 */

import { gunzipSync, gzipSync } from 'node:zlib';
import { z } from 'zod';
import { parseJson, textAt } from '../../api/fields.ts';
import { boundedName, SCENARIO_LABEL, scenarioLabel } from '../../api/ownership.ts';
import { drExecutionSpec, drExecutionStatus } from '../../api/v1alpha1/dr-execution.ts';
import { drScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import type { ScenarioName } from '../../replication/scenario.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { createIfAbsent } from '../../system/kube/create-if-absent.ts';
import { NAMESPACES, SECRETS } from '../../system/kube/resource-types.ts';

const successor = z.object({ namespace: z.string(), name: z.string(), spec: drScenarioSpec });
/** The scenario that protects the application where it was recovered. */
export type Successor = z.infer<typeof successor>;

const entry = z.object({
  name: z.string(),
  spec: drExecutionSpec,
  status: drExecutionStatus,
  successor: successor.optional().catch(undefined),
});
export type JournalEntry = z.infer<typeof entry>;

const FIELD = 'execution.json.gz';
/** `install` has created the successor, and must not bring it back once a user deletes it. */
const CONTINUED_LABEL = 'antipode.dev/continued';

const keyOf = (namespace: string, scenario: ScenarioName) => ({
  namespace,
  name: boundedName(`antipode-recover.${scenario.namespace}.${scenario.name}`, 253),
});

export interface Journal {
  /** The last execution that was admitted, if any. */
  readonly last: JournalEntry | undefined;
  /** @throws KubeError, with code 'Conflict' or 'AlreadyExists' if another run has written the journal */
  save(execution: JournalEntry, signal: AbortSignal): Promise<void>;
}

/** @param namespace one that tenants cannot write to, because the journal decides what is restored. @throws KubeError */
export async function openJournal(
  cluster: Cluster,
  namespace: string,
  scenario: ScenarioName,
  signal: AbortSignal,
): Promise<Journal> {
  const key = keyOf(namespace, scenario);
  let stored = await cluster.get(SECRETS, key, signal);
  const packed = textAt(stored, 'data', FIELD);
  return {
    last: packed === undefined ? undefined : unpack(packed),
    save: async (execution, saving) => {
      const secret = {
        apiVersion: 'v1',
        kind: 'Secret',
        metadata: { ...stored?.metadata, ...key, labels: { [SCENARIO_LABEL]: scenarioLabel(scenario) } },
        data: { [FIELD]: gzipSync(JSON.stringify(execution)).toString('base64') },
      };
      if (stored === undefined && (await cluster.get(NAMESPACES, { name: namespace }, saving)) === undefined)
        await createIfAbsent(
          { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } },
          cluster,
          saving,
        );
      stored = await (stored === undefined
        ? cluster.create(secret, saving)
        : cluster.replace(secret, saving));
    },
  };
}

/** The successors of the recoveries that have succeeded. @throws KubeError */
export async function listSuccessors(
  cluster: Cluster,
  namespace: string,
  signal: AbortSignal,
): Promise<readonly Successor[]> {
  const labelSelector = `${SCENARIO_LABEL},!${CONTINUED_LABEL}`;
  const { items } = await cluster.list(SECRETS, { namespace, labelSelector }, signal);
  return items
    .flatMap((secret) => textAt(secret, 'data', FIELD) ?? [])
    .map(unpack)
    .flatMap((one) => (one?.status.phase === 'Succeeded' && one.successor) || []);
}

/** @throws KubeError */
export async function markContinued(
  cluster: Cluster,
  namespace: string,
  scenario: ScenarioName,
  signal: AbortSignal,
): Promise<void> {
  const patch = { metadata: { labels: { [CONTINUED_LABEL]: 'true' } } };
  await cluster.mergePatch(SECRETS, keyOf(namespace, scenario), patch, signal);
}

/** A damaged journal counts as missing. The region's fence still shows that a recovery has run. */
function unpack(packed: string): JournalEntry | undefined {
  try {
    return entry.safeParse(parseJson(gunzipSync(Buffer.from(packed, 'base64')).toString())).data;
  } catch (error) {
    if (error instanceof Error && 'code' in error && String(error.code).startsWith('Z_')) return undefined;
    throw error;
  }
}
