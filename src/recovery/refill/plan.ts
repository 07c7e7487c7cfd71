/**
 * A refill replaces the misplaced volumes of an unschedulable Pod. Its plan is kept on the first of those volumes, and
 * is written before any other effect. All progress is read from the cluster, so a refill resumes anywhere.
 *
 *   probe ─► fill the successors ─► retain the old volumes ─► delete the PVCs ─► create them again ─► delete the old volumes
 */
import { z } from 'zod';
import { parseJson, textAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { scenarioLabel } from '../../api/ownership.ts';
import type { Clock, Millis, Tick } from '../../domain/base/time.ts';
import { objectsIn } from '../../domain/data/platform/needs.ts';
import type { Scene } from '../../domain/data/startup/misplaced.ts';
import { podTemplatesOf } from '../../domain/objects/pod-template.ts';
import type { FillRequest } from '../../replication/engine.ts';
import type { ScenarioIdentity } from '../../replication/scenario.ts';
import type { Mover, Restorer } from '../../replication/services.ts';
import { listOf, unlessCode } from '../../system/kube/requests.ts';
import { EVENTS, PERSISTENT_VOLUMES, PODS, PVCS } from '../../system/kube/resource-types.ts';

export const PLAN_KEY = 'antipode.dev/refill';

const plan = z.object({
  execution: z.string(),
  pod: z.string(),
  probe: z.string(),
  /** Absent until the scheduler has chosen. */
  place: z.object({ node: z.string(), tolerations: z.array(z.unknown()) }).optional(),
  /** As they were before the swap. */
  pvcs: z.array(z.custom<KubeObject>((pvc) => textAt(pvc, 'metadata', 'name') !== undefined)),
});
export type Plan = z.infer<typeof plan>;

export const planOf = (anchor: KubeObject): Plan | undefined =>
  plan.safeParse(parseJson(anchor.metadata.annotations?.[PLAN_KEY] ?? '')).data;

/** Losing it only repeats a wait or a probe. */
export interface RefillMemory {
  /** By the PVCs of an unschedulable Pod, which its operator may recreate. */
  readonly pods: Map<string, { readonly since: Tick; probedAt?: Tick; remark?: string }>;
  /** The nodes on which no volume could be created. */
  readonly avoided: Set<string>;
  failures: number;
  renewedAt: Tick;
}

export interface RefillContext extends Pick<FillRequest, 'region' | 'point' | 'volumes'> {
  readonly namespace: string;
  readonly scenario: ScenarioIdentity;
  readonly execution: { readonly name: string; readonly uid: string };
  readonly mover: Mover;
  readonly restorer: Restorer;
  readonly clock: Clock;
  readonly memory: RefillMemory;
  /** @returns undefined unless the region declares an autoscaler */
  readonly nodeStartTime: (signal: AbortSignal) => Promise<Millis | undefined>;
  /** Adds a warning to the report. */
  readonly warn: (warning: string) => void;
}

/** Only `filling` and `swapping` have a plan. While `swapping`, PVCs are missing. */
export interface RefillState {
  readonly kind: 'idle' | 'filling' | 'swapping' | 'failed';
  readonly message?: string | undefined;
  /** The wait has a limit of its own, and does not count against the step's timeout. */
  readonly isProgressing?: boolean;
}

/** @param next undefined ends the plan. @throws KubeError */
export async function savePlan(
  { metadata }: KubeObject,
  next: Plan | undefined,
  { region, scenario }: RefillContext,
  signal: AbortSignal,
): Promise<void> {
  const labels = { [PLAN_KEY]: next === undefined ? null : scenarioLabel(scenario) };
  const annotations = { [PLAN_KEY]: next === undefined ? null : JSON.stringify(next) };
  const patch = { metadata: { labels, annotations } };
  const saved = region.mergePatch(PERSISTENT_VOLUMES, metadata, patch, signal);
  await (next === undefined ? unlessCode(saved, 'NotFound', undefined) : saved);
}

/** @throws KubeError */
export async function readScene(
  { region, namespace, execution, clock, point }: RefillContext,
  signal: AbortSignal,
): Promise<Scene> {
  const now = clock.now();
  const pvcs = await listOf(region, PVCS, { namespace }, signal);
  const volumes = await listOf(region, PERSISTENT_VOLUMES, {}, signal);
  // Pods come last, because the decision to delete a PVC depends on their latest state.
  const events = await listOf(region, EVENTS, { namespace }, signal);
  const pods = await listOf(region, PODS, { namespace }, signal);
  const workloads = objectsIn(point).filter(
    (one) => one.metadata.namespace === namespace && podTemplatesOf(one).length > 0,
  );
  return { execution: execution.uid, now, pods, events, pvcs, volumes, workloads };
}
