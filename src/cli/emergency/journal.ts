/**
 * Keeps the journal of an emergency recovery in the recovery cluster, so that the command can be run again after an
 * interruption, also from another machine. It is a Secret, because the plan has the transforms and hooks.
 */
import { gunzipSync, gzipSync } from 'node:zlib';
import { z } from 'zod';
import { parseJson, textAt } from '../../api/fields.ts';
import { namespaceObject } from '../../api/object.ts';
import { boundedName, SCENARIO_LABEL, scenarioLabel } from '../../api/ownership.ts';
import { drExecutionSpec, drExecutionStatus } from '../../api/v1alpha1/dr-execution.ts';
import { drScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import { firstFew } from '../../domain/base/first-few.ts';
import { subjectOf } from '../../domain/records/journal/step-kinds.ts';
import { missingAmong } from '../../recovery/pvc-restore/preflight.ts';
import type { ScenarioName } from '../../replication/scenario.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { createIfAbsent } from '../../system/kube/requests.ts';
import { NAMESPACES, SECRETS } from '../../system/kube/resource-types.ts';

const successor = z.object({ namespace: z.string(), name: z.string(), spec: drScenarioSpec });
/** The scenario that protects the application where it was recovered. */
export type Successor = z.infer<typeof successor>;

const entry = z.object({
  name: z.string(),
  spec: drExecutionSpec,
  status: drExecutionStatus,
  successor: successor.optional().catch(undefined),
  isRehearsal: z.boolean().optional(),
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
        await createIfAbsent(namespaceObject(namespace), cluster, saving);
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
    const text = gunzipSync(Buffer.from(packed, 'base64'), { maxOutputLength: 64 * 2 ** 20 }).toString();
    const { data } = entry.safeParse(parseJson(text));
    // 0.5.0 marked a rehearsal only by omitting its successor.
    return data && { ...data, isRehearsal: data.isRehearsal ?? data.successor === undefined };
  } catch (error) {
    if (error instanceof Error && 'code' in error && /^Z_|TOO_LARGE$/.test(String(error.code)))
      return undefined;
    throw error;
  }
}

// Decides whether `antipode recover` continues the recovery in a cluster's journal, or starts again.

export interface Continuation {
  /** A new execution takes over if this one has failed. */
  readonly last: JournalEntry | undefined;
  /** The name of the recovery point. Undefined for the newest. */
  readonly wanted: string | undefined;
  /** Whether an earlier recovery is given up. */
  readonly replaces?: true;
  /** For the confirmation. */
  readonly notes: readonly string[];
}

type ContinuationOptions = Readonly<{ point?: string | undefined; restart?: boolean; rehearsal?: boolean }>;

export const RESTART_HINT = 'To restore the application again, overwriting its objects there, pass --restart';

/** @returns why the command must stop, with the way out. @throws KubeError */
export async function continuationOf(
  last: JournalEntry | undefined,
  { point, restart = false, rehearsal = false }: ContinuationOptions,
  cluster: Cluster,
  signal: AbortSignal,
): Promise<Continuation | string> {
  const { plan, phase, startedAt } = last?.status ?? {};
  if (last === undefined || plan === undefined) return { last, wanted: point, notes: [] };
  const isOtherPoint = point !== undefined && point !== plan.recoveryPoint;
  if (phase === 'Succeeded' && !restart) {
    const done = `the recovery of ${startedAt} restored ${plan.recoveryPoint} in this cluster`;
    const missing = await missingObjects(last, cluster, signal);
    if (missing.length > 0) return `${done}, but it no longer has ${firstFew(missing, 3)}. ${RESTART_HINT}`;
    if (isOtherPoint) return `${done}. ${RESTART_HINT}`;
  }
  // The first run has decided whether the source is fenced and replicators are promoted.
  if (!restart && last.isRehearsal !== rehearsal)
    return `nothing was changed: this cluster has a ${rehearsal ? 'real recovery' : 'rehearsal'} from ${startedAt}, which continues only ${rehearsal ? 'without' : 'with'} --rehearsal. ${RESTART_HINT}`;
  if (restart || isOtherPoint) return { last: undefined, wanted: point, replaces: true, notes: [] };
  return { last, wanted: plan.recoveryPoint, notes: [`continues the recovery that started at ${startedAt}`] };
}

/** Other kinds, such as Jobs and Pods, come and go while the application runs. */
const LASTING = /^(Namespace|PersistentVolumeClaim|(Deployment|StatefulSet|DaemonSet)\.apps)\//;

/** Lists the objects that the execution restored and that the cluster no longer has. @throws KubeError */
export async function missingObjects(
  { status: { steps = [] } }: JournalEntry,
  cluster: Cluster,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const restored = steps
    .filter(({ kind, phase }) => kind === 'Restore' && phase === 'Succeeded')
    .map(subjectOf)
    .filter((key) => LASTING.test(key));
  return missingAmong(cluster, restored, signal);
}
