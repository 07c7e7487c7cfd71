/**
 * Maintains one RecoveryPoint object for each recovery point of a scenario. When retention drops a point, its object is
 * deleted first, so that no new execution chooses it, and a later prune deletes its data. controller.ts handles objects
 * that users delete.
 */
import { isDeepStrictEqual } from 'node:util';
import { definedFields } from '../../api/fields.ts';
import { isPresent, type KubeObject } from '../../api/object.ts';
import { FIELD_MANAGER, SCENARIO_LABEL, scenarioLabel } from '../../api/ownership.ts';
import { truncateToSchema } from '../../api/truncate.ts';
import { API_VERSION } from '../../api/v1alpha1/common.ts';
import type { MissingPoint, PointStatus } from '../../api/v1alpha1/dr-scenario-points.ts';
import type { StoreSpec } from '../../api/v1alpha1/dr-scenario-store.ts';
import {
  POINT_FINALIZER,
  type RecoveryPointStatus,
  recoveryPointKind,
  recoveryPointStatus,
} from '../../api/v1alpha1/recovery-point.ts';
import { elapsed, fromRfc3339, minutes } from '../../domain/base/time.ts';
import type { ScenarioName } from '../../replication/scenario.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { keyText } from '../../system/kube/controller/reconciler.ts';
import { KubeError } from '../../system/kube/errors.ts';
import { removeExactly, removeFinalizers } from '../../system/kube/requests.ts';
import { RECOVERY_POINTS } from '../../system/kube/resource-types.ts';
import { orError } from '../../system/runtime/deadline.ts';
import { inParallel } from '../../system/runtime/parallel.ts';
import type { Deps } from '../deps.ts';
import { publishStatus } from '../resources.ts';
import type { KnownPoints, PointObject } from './known-points.ts';

export interface DesiredPoints {
  readonly scenario: ScenarioName;
  readonly offered: readonly PointStatus[];
  readonly missing: readonly MissingPoint[];
  /** The store of the points that do not name one. */
  readonly store: StoreSpec;
  /** The hold reason from the store, for points that have no object yet. */
  readonly stored: ReadonlyMap<string, { readonly held?: string }>;
}

export type PublishDeps = Deps<'objective' | 'log'>;

const CONCURRENCY = 8;

/** Logs API errors instead of throwing, so that they never block the scenario's status. The next reconcile retries. */
export async function publishPoints(
  { objects }: KnownPoints,
  wanted: DesiredPoints,
  deps: PublishDeps,
  signal: AbortSignal,
): Promise<void> {
  if (objects === undefined) return;
  const desired = [
    ...wanted.offered,
    ...wanted.missing.map((point) => ({ ...point, missing: true as const })),
  ];
  const names = new Set(desired.map(({ name }) => name));
  const dropped = [...objects.values()].filter(
    ({ object }) => isPresent(object) && !names.has(object.metadata.name),
  );
  const steps = [
    ...desired.map((point) => () => publishPoint(point, objects.get(point.name), wanted, deps, signal)),
    ...dropped.map((point) => () => drop(point, deps.objective, signal)),
  ];
  await inParallel(steps, CONCURRENCY, async (step) => {
    const result = await orError(step(), KubeError, signal);
    if (result instanceof KubeError)
      deps.log.warn(
        { scenario: keyText(wanted.scenario), error: result.message },
        'cannot write a RecoveryPoint',
      );
  });
}

async function publishPoint(
  { name, store: ownStore, ...facts }: MissingPoint & { readonly missing?: true },
  known: PointObject | undefined,
  { scenario, store, stored }: DesiredPoints,
  { objective }: PublishDeps,
  signal: AbortSignal,
): Promise<void> {
  const { namespace } = scenario;
  const { held } = stored.get(name) ?? {};
  const manifest = {
    apiVersion: API_VERSION,
    kind: recoveryPointKind.kind,
    metadata: {
      namespace,
      name,
      labels: { [SCENARIO_LABEL]: scenarioLabel(scenario) },
      finalizers: [POINT_FINALIZER],
    },
    spec: { scenario: scenario.name, ...(held === undefined ? {} : { keep: held }) },
  };
  const object = known?.object ?? (await objective.create(manifest, signal));
  const { claims = 0, claimsWithData = 0, bytes, sourceRegion = known?.status.sourceRegion } = facts;
  const fittedStatus = truncateToSchema(recoveryPointStatus, {
    ...facts,
    store: ownStore ?? store,
    ...(claims === 0 ? {} : { data: `${claimsWithData}/${claims}` }),
    ...(bytes === undefined ? {} : { size: sizeOf(bytes) }),
    ...definedFields({ sourceRegion }),
  });
  if (known === undefined || needsUpdate(known.status, fittedStatus))
    await publishStatus(objective, recoveryPointKind, object, fittedStatus, signal, {
      owns: (field) => !isPointControllerField(field),
    });
}

/** The scenario reports every confirmation of an unchanged source. The RecoveryPoint gets at most one a minute. */
function needsUpdate(before: RecoveryPointStatus, now: RecoveryPointStatus): boolean {
  const { confirmedAt: last = '', kept: _kept, message: _message, ...known } = before;
  const { confirmedAt = '', ...updated } = now;
  if (!isDeepStrictEqual(known, updated)) return true;
  const [from, to] = [fromRfc3339(last), fromRfc3339(confirmedAt)];
  return from === undefined || to === undefined ? last !== confirmedAt : elapsed(from, to) >= minutes(1);
}

/** Deletes only the object. The data is pruned later, or stays in a previous store. @throws KubeError */
async function drop({ object }: PointObject, objective: Cluster, signal: AbortSignal): Promise<void> {
  await removeFinalizers(objective, RECOVERY_POINTS, object, (one) => one === POINT_FINALIZER, signal);
  await removeExactly(objective, RECOVERY_POINTS, object, signal);
}

const UNITS = ['', 'Ki', 'Mi', 'Gi', 'Ti'] as const;

/** Formats a size as a Kubernetes quantity: `812`, `1.2Mi`. Rounds more coarsely than `formatAmount`. */
export function sizeOf(bytes: number): string {
  let [value, unit] = [bytes, 0];
  for (; value >= 1024 && unit < UNITS.length - 1; unit += 1) value /= 1024;
  return `${unit === 0 || value >= 10 ? Math.round(value) : value.toFixed(1)}${UNITS[unit]}`;
}

// Writes the RecoveryPoint status fields that this controller owns. The scenario controller writes the others. Each
// uses its own field manager, so that neither removes the other's fields.

const isPointControllerField = (field: string): boolean => field === 'kept' || field === 'message';

/** @throws KubeError */
export async function publishPointStatus(
  { kept, message }: Pick<RecoveryPointStatus, 'kept' | 'message'>,
  object: KubeObject,
  objective: Cluster,
  signal: AbortSignal,
): Promise<void> {
  const status = definedFields({ kept, message });
  const options = { fieldManager: `${FIELD_MANAGER}-recovery-point`, owns: isPointControllerField };
  await publishStatus(objective, recoveryPointKind, object, status, signal, options);
}
