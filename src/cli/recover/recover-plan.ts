/** Gathers what `antipode recover` needs from the store and the target cluster, and describes it. Changes nothing. */

import { textAt } from '../../api/fields.ts';
import { SCENARIO_LABEL, scenarioLabel } from '../../api/ownership.ts';
import { type DRScenarioSpec, drScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import type { StoreSpec } from '../../api/v1alpha1/dr-scenario-store.ts';
import { placement as placementSchema } from '../../api/v1alpha1/placement.ts';
import { counted, firstFew } from '../../domain/base/first-few.ts';
import type { Instant } from '../../domain/base/time.ts';
import { objectsIn } from '../../domain/data/platform/needs.ts';
import { currentAsOf } from '../../domain/data/points/point-age.ts';
import { inStoreOf } from '../../domain/data/points/point-data.ts';
import { hasDeletionMarker, MASS_DELETION_MARKER } from '../../domain/data/points/source-losses.ts';
import { type EmergencyFacts, isCurrent } from '../../domain/executions/fencing/emergency.ts';
import { storedWarnings } from '../../domain/executions/ownership/stored.ts';
import { storedCopies } from '../../domain/executions/protection/copies.ts';
import { describeLossFully, lossOf } from '../../domain/executions/protection/loss.ts';
import { specRejections } from '../../domain/executions/protection/validate-spec.ts';
import { unswitchedHostNotes } from '../../domain/graph/dns/unswitched-hosts.ts';
import { AGENT_SECRET, MOVER_NAMESPACE, regionalCopyPrefix } from '../../domain/objects/own-names.ts';
import { bucketOf, withBucketFields } from '../../domain/objects/point-format/store-url.ts';
import { storeFor } from '../../domain/records/scenario/defaults.ts';
import { replicatorsOf } from '../../domain/records/scenario/replicator-subjects.ts';
import { oriented, reversedSpec } from '../../domain/records/scenario/reverse-replication.ts';
import { readFence } from '../../recovery/fencing/fence.ts';
import type { OpenPoint } from '../../replication/engine.ts';
import { readOwnerRecord } from '../../replication/points/owner-records.ts';
import { withConfirmation } from '../../replication/points/ownership-marker.ts';
import type { ScenarioIdentity, ScenarioName } from '../../replication/scenario.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { SECRETS } from '../../system/kube/resource-types.ts';
import { announcement, type YesOption } from '../commands/confirm.ts';
import type { CommonOptions } from '../connection/with-objective.ts';
import type { CliContext } from '../context.ts';
import { findSource, isSourceOf } from '../emergency/find-source.ts';
import {
  continuationOf,
  type Journal,
  type JournalEntry,
  openJournal,
  RESTART_HINT,
  type Successor,
} from '../emergency/journal.ts';
import { clusterOf, pingAgent } from '../emergency/order-fence.ts';
import { type EmergencyDeps, WITHOUT_RULES } from '../emergency/run-execution.ts';
import { openStoredPoint, storedPoints } from '../emergency/stored-points.ts';
import { loadScenarioFile } from '../input/scenario-file.ts';
import { span } from '../output/durations.ts';
import type { ScenarioOptions } from './store-commands.ts';
import type { OpenStore } from './store-options.ts';

export interface RecoverOptions extends ScenarioOptions, CommonOptions, YesOption {
  readonly filename?: string;
  readonly sourceContext?: string;
  readonly journalNamespace: string;
  readonly restart?: boolean;
  readonly rehearsal?: boolean;
  readonly acceptEmpty?: string[];
}

export interface Recovery extends Omit<EmergencyDeps, 'objective' | 'outside' | 'clock' | 'random' | 'log'> {
  readonly scenario: ScenarioIdentity;
  readonly isRehearsal: boolean;
  /** The kubeconfig context of the target. */
  readonly context: string;
  readonly facts: EmergencyFacts;
  /** When the source last matched the point, if that was after its capture (RFC 3339). */
  readonly confirmedAt: string | undefined;
  /** The UID of the point's cluster. Undefined in a rehearsal, which must never fence it. */
  readonly sourceCluster: string | undefined;
  /** Undefined in a rehearsal. */
  readonly successor: Successor | undefined;
  /** Whether the user left the choice of the point to the command. A damaged volume may then use an earlier copy. */
  readonly isLatest: boolean;
  readonly journal: Journal;
  /** The journal's execution, unless something has happened in the region since. */
  readonly last: JournalEntry | undefined;
  readonly warnings: readonly string[];
}

interface Request {
  readonly scenario: ScenarioName;
  readonly opened: OpenStore;
  readonly cluster: Cluster;
}

const REPLACEMENT =
  'replaces an earlier recovery: stops it, overwrites its objects and replaces its PVCs. A PVC that was restored from this same point keeps its current content';

export const REHEARSAL =
  "this is a rehearsal, so the source keeps running. The copy is NOT isolated: its Pods, CronJobs and hooks can use production's credentials";

/** @returns the recovery, or why it cannot start. @throws KubeError, StoreError */
export async function prepareRecovery(
  { scenario, opened, cluster }: Request,
  options: RecoverOptions,
  cli: CliContext,
): Promise<Recovery | string> {
  const { signal } = cli;
  const { store, secrets, agentPings } = opened;
  const isRehearsal = options.rehearsal === true;
  if (isRehearsal && (await isRegion(cluster, scenario, signal)))
    return `nothing was changed: context ${cluster.name} is a region of an installation. Rehearse in a spare cluster, or run kubectl dr test`;
  const journal = await openJournal(cluster, options.journalNamespace, scenario, signal);
  const fence = await readFence({ cluster, scenario }, signal);
  const earlier = journal.last && isCurrent(journal.last, fence) ? journal.last : undefined;
  const continuation = await continuationOf(earlier, options, cluster, signal);
  if (typeof continuation === 'string') return continuation;
  const { last, wanted, notes, replaces = false } = continuation;
  const points = await storedPoints(store, scenario, signal);
  const chosen = await openStoredPoint(store, points, wanted, signal);
  if (typeof chosen === 'string')
    return wanted === options.point
      ? chosen
      : `the earlier recovery in this cluster cannot be continued: ${chosen}. ${RESTART_HINT}`;
  const { point } = chosen;
  const { name, scenarioRecord, sourceRegion } = point.manifest;
  if (chosen.skipped.length > 0)
    return `a newer recovery point cannot be used, so nothing was changed: ${firstFew(chosen.skipped, 3, '; ')}. To restore the newest usable one and lose every change since ${point.manifest.capturedAt}, pass --point ${name}`;
  const beforeDeletion = points.findLast(({ held }) => hasDeletionMarker(held, MASS_DELETION_MARKER));
  if (wanted === undefined && beforeDeletion !== undefined && beforeDeletion.name !== name)
    return `a mass deletion has not been confirmed, so nothing was changed. Choose the recovery point of ${scenario.namespace}/${scenario.name}: --point ${beforeDeletion.name} is from before the deletion, and --point ${name} is the newest`;
  const written = await specOf(point, options, cli);
  if (typeof written === 'string') return written;
  const recorded = placementSchema.safeParse(scenarioRecord?.placement).data;
  const { source, recovery } = oriented(written, recorded);
  if (source.region !== sourceRegion)
    return `recovery point ${name} is from ${sourceRegion}, but the scenario replicates from ${source.region}: choose another point with --point, or swap the regions in the scenario`;
  if (await isSourceOf(point, cluster, signal))
    return `context ${cluster.name} is the cluster that recovery point ${name} was captured from. Choose the cluster of ${recovery.region} with --context`;
  const isJournalLost =
    !replaces && last === undefined && fence?.emergency === true && fence.active.region === recovery.region;
  if (isJournalLost && options.restart !== true)
    return `this cluster has a recovery from ${fence.startedAt}, but namespace ${options.journalNamespace} has no readable journal of it: check --journal-namespace. ${RESTART_HINT}`;
  const isReplacing = replaces || isJournalLost;
  const held = points.flatMap((other) =>
    other.held === undefined || other.name === name
      ? []
      : [`${other.name} is also kept (${other.held}); choose it with --point`],
  );
  const owner = await readOwnerRecord(store, scenario, signal);
  const { confirmedAt } = await withConfirmation({ name, digest: point.digest }, store, signal);
  const leavesSource = isRehearsal || last?.status.phase === 'Succeeded';
  const sourceCluster = isRehearsal ? undefined : await clusterOf(point.manifest, points, store, signal);
  const [found, pinged] = await Promise.all([
    leavesSource ? undefined : findSource(point, options, cli),
    !leavesSource && sourceCluster !== undefined && pingAgent(opened, sourceCluster, cli),
  ]);
  const isSelfFencing = pinged === true;
  const unordered = typeof pinged === 'string' ? `. Nor can it be ordered to fence itself: ${pinged}` : '';
  const reached = ({ name: context, server }: Cluster): string =>
    `${sourceRegion} answers as context ${context} (${server}): the application's Pods there are stopped first. Its last writes are ${scenarioRecord?.sourceRules ? 'copied, unless you named a point' : `not copied, because ${WITHOUT_RULES}`}`;
  const unreached = (why: string): string =>
    isSelfFencing
      ? `${sourceRegion} is ordered to fence itself, and its last writes are lost: ${why}. If it is still serving but does not answer through the bucket, both regions will run the application (split-brain risk)`
      : `${sourceRegion} is not fenced: ${why}${unordered}. If it is still serving, both regions will run the application (split-brain risk)`;
  return {
    isRehearsal,
    sourceCluster,
    source: typeof found === 'string' ? undefined : found,
    scenario: point.manifest.scenario,
    context: cluster.name,
    target: { ...cluster, name: recovery.region },
    point,
    confirmedAt,
    store,
    secrets,
    agentPings,
    place: placeForPods(opened.spec, written),
    facts: { spec: withoutMoverSecret(written), recorded, fence, isReplacing, isSelfFencing },
    successor: isRehearsal
      ? undefined
      : {
          namespace: scenario.namespace,
          name: scenario.name,
          spec: reversedSpec(oriented(written, recorded), []),
        },
    isLatest: options.point === undefined && (wanted === undefined || last?.spec.recoveryPoint === 'latest'),
    journal,
    last,
    warnings: [
      ...(isReplacing ? [REPLACEMENT] : []),
      ...storedWarnings(owner, (points[0] ?? point.manifest).capturedAt),
      ...held,
      ...unswitchedHostNotes(objectsIn(point), written.dns).map(({ message }) => message),
      ...notes,
      ...skippedReplicators(written, options).map(
        (one) => `replicator ${one.name} is skipped, because ${one.why}`,
      ),
      ...(isRehearsal ? [REHEARSAL] : []),
      ...(found === undefined ? [] : [typeof found === 'string' ? unreached(found) : reached(found)]),
    ],
  };
}

/** A spare cluster has the chart too, and not every region has a connected fence agent. @throws KubeError */
async function isRegion(cluster: Cluster, scenario: ScenarioName, signal: AbortSignal): Promise<boolean> {
  if (textAt(await cluster.get(SECRETS, AGENT_SECRET, signal), 'data', 'config') !== undefined) return true;
  const labelSelector = `${SCENARIO_LABEL}=${scenarioLabel(scenario)}`;
  const { items } = await cluster.list(SECRETS, { namespace: MOVER_NAMESPACE, labelSelector }, signal);
  return items.some(({ metadata }) => metadata.name.startsWith(regionalCopyPrefix(scenario.namespace)));
}

const SIGNED = 'its signing key is in the objective cluster. Promote its system manually before you continue';
const REHEARSED = "a rehearsal must not promote production's replica";

export const skippedReplicators = (spec: DRScenarioSpec, { rehearsal = false }: RecoverOptions) =>
  replicatorsOf(spec)
    .filter(({ webhook }) => rehearsal || webhook?.secretName !== undefined)
    .map(({ name }) => ({ name, why: rehearsal ? REHEARSED : SIGNED }));

async function specOf(
  { manifest }: OpenPoint,
  { filename }: RecoverOptions,
  { read }: CliContext,
): Promise<DRScenarioSpec | string> {
  const { name, scenario, scenarioRecord } = manifest;
  const recorded = drScenarioSpec.safeParse(scenarioRecord?.spec).data;
  if (filename === undefined)
    return (
      recorded ??
      `recovery point ${name} does not include a DRScenario that this version can read: pass the scenario's YAML with -f FILE`
    );
  const file = await loadScenarioFile(filename, scenario, read);
  if (file.kind === 'invalid') return file.message;
  const [rejection] = specRejections(file.spec);
  if (rejection !== undefined) return `${filename}: ${rejection.message}`;
  // A file without a store means the installation's, which only the point records.
  const store = storeFor(file.spec.replication.store, { bucket: recorded?.replication.store });
  return typeof store === 'string' ? file.spec : inStoreOf(file.spec, store);
}

/** Mover Pods get the user's credentials only if they have no identity of their own. */
function placeForPods(place: StoreSpec, { replication: { store, volumes } }: DRScenarioSpec): StoreSpec {
  const bucket = bucketOf(store);
  const hasIdentity = bucket && (bucket.credentialsSecret ?? volumes.mover?.credentialsSecret) === undefined;
  return hasIdentity ? withBucketFields(place, { credentialsSecret: undefined }) : place;
}

/** That Secret was in the objective cluster. */
function withoutMoverSecret(spec: DRScenarioSpec): DRScenarioSpec {
  const { volumes } = spec.replication;
  const mover = volumes.mover && { ...volumes.mover, credentialsSecret: undefined };
  return { ...spec, replication: { ...spec.replication, volumes: { ...volumes, mover } } };
}

export function describeRecovery(
  { scenario, point, confirmedAt, target, context, place, facts, warnings }: Recovery,
  now: Instant,
): string {
  const { name, sourceRegion, objects, volumes = [], capturedAt } = point.manifest;
  const copies = storedCopies(
    point.manifest,
    currentAsOf({ capturedAt, confirmedAt }),
    facts.spec.replication.volumes,
  );
  const loss = lossOf(copies, { endedAt: undefined, now });
  const sharesCredentials =
    volumes.some(({ restic }) => restic !== undefined) && bucketOf(place)?.credentialsSecret !== undefined;
  return announcement(
    `Recovery of ${scenario.namespace}/${scenario.name} from ${sourceRegion} to ${target.name}, without the operator`,
    [
      `cluster: context ${context} (${target.server})`,
      `application: namespace ${firstFew(facts.spec.resources.namespaces, 10)}, captured by objective cluster ${point.manifest.objective ?? '(unknown)'}`,
      `recovery point: ${name}, with ${counted(objects.length, 'object')} as of ${confirmedAt ?? capturedAt}`,
      `data loss: ${describeLossFully(loss, span)}`,
      ...(sharesCredentials
        ? ['mover Pods in that cluster receive your credentials for the store while they run']
        : []),
      ...warnings,
    ],
  );
}
