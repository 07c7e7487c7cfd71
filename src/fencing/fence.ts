/** Reads, applies and lifts the fence of one scenario in one region. Nothing here blocks: callers poll. */
import { isDeepStrictEqual } from 'node:util';
import type { Placement, Side } from '../api/v1alpha1/placement.ts';
import { mayReplace } from '../domain/fencing/epochs.ts';
import type { Cluster } from '../kube/cluster.ts';
import { createUnlessThere } from '../kube/create-unless-there.ts';
import { KubeError } from '../kube/errors.ts';
import { ADMISSION_POLICIES, ADMISSION_POLICY_BINDINGS } from '../kube/resource-types.ts';
import type { ScenarioName } from '../replication/scenario.ts';
import { describeEnding, endPods, livePods } from './pods.ts';
import { epochAnswer, gateBinding, gateName, gatePolicy, placementIn } from './policy.ts';

export interface GatePlace {
  readonly cluster: Cluster;
  readonly scenario: ScenarioName;
  /** Throws if this replica is no longer the leader. It is called between the last read and the write. */
  readonly assertLeading: () => void;
}

export interface GateOutcome {
  /** `failed` means that the fence belongs to a later move. */
  readonly kind: 'done' | 'waiting' | 'failed';
  readonly message: string;
}

/** Returns undefined if there is no fence, which includes a policy without its binding. @throws KubeError */
export async function readGate(
  { cluster, scenario }: GatePlace,
  signal: AbortSignal,
): Promise<Placement | undefined> {
  const key = { name: gateName(scenario) };
  const policy = await cluster.get(ADMISSION_POLICIES, key, signal);
  return policy && (await cluster.get(ADMISSION_POLICY_BINDINGS, key, signal)) && placementIn(policy);
}

/** Fences the region. The result is `done` once all Pods of `side` have terminated. @throws KubeError */
export async function closeGate(
  place: GatePlace,
  placement: Placement,
  side: Side,
  signal: AbortSignal,
): Promise<GateOutcome> {
  const unwritten = await writeFence(place, placement, side, signal);
  if (unwritten !== undefined) return unwritten;
  const pods = await livePods(place.cluster, side, signal);
  if (pods.length === 0)
    return {
      kind: 'done',
      message: `${side.region} is fenced: its Pods have terminated and new ones are denied`,
    };
  place.assertLeading();
  await endPods(place.cluster, side, pods, signal);
  return { kind: 'waiting', message: describeEnding(pods) };
}

/** Unfences the active region. The result is `done` once Pods can start there. @throws KubeError */
export async function openGate(
  place: GatePlace,
  placement: Placement,
  signal: AbortSignal,
): Promise<GateOutcome> {
  const { active } = placement;
  return (
    (await writeFence(place, placement, active, signal)) ?? {
      kind: 'done',
      message: `${active.region} is unfenced`,
    }
  );
}

/** Writes the fence with compare-and-swap. @returns undefined once it is written and enforced */
async function writeFence(
  place: GatePlace,
  placement: Placement,
  side: Side,
  signal: AbortSignal,
): Promise<GateOutcome | undefined> {
  const { cluster, scenario } = place;
  const existing = await cluster.get(ADMISSION_POLICIES, { name: gateName(scenario) }, signal);
  const before = existing && placementIn(existing);
  if (!mayReplace(before, placement)) {
    const message = `the fence in ${side.region} belongs to a later move (epoch ${before?.epoch}, to ${before?.active.region}): check that no other Antipode installation manages this scenario`;
    return { kind: 'failed', message };
  }
  const wanted = gatePolicy(scenario, placement, side);
  place.assertLeading();
  if (existing === undefined) await cluster.create(wanted, signal);
  else if (!isDeepStrictEqual(before, placementIn(wanted)))
    await cluster.replace({ ...wanted, metadata: { ...existing.metadata, ...wanted.metadata } }, signal);
  if ((await cluster.get(ADMISSION_POLICY_BINDINGS, wanted.metadata, signal)) === undefined)
    await createUnlessThere(gateBinding(scenario), cluster, signal);
  if (await isEnforced(place, placement.epoch, side, signal)) return undefined;
  return { kind: 'waiting', message: `waiting for the API server of ${side.region} to enforce the fence` };
}

/** API servers load a policy about a second late. If none of the namespaces exists, nothing can start anyway. */
async function isEnforced(
  { cluster, scenario }: GatePlace,
  epoch: number,
  { namespaces }: Side,
  signal: AbortSignal,
): Promise<boolean> {
  const template = { spec: { containers: [{ name: 'none', image: 'none' }] } };
  for (const namespace of namespaces) {
    const metadata = { namespace, name: gateName(scenario) };
    try {
      await cluster.create({ apiVersion: 'v1', kind: 'PodTemplate', metadata, template }, signal, {
        dryRun: true,
      });
      return false;
    } catch (error) {
      if (!(error instanceof KubeError)) throw error;
      if (error.message.includes('ValidatingAdmissionPolicy'))
        return error.message.includes(epochAnswer(epoch));
      if (error.code !== 'NotFound' && !error.message.includes('being terminated')) throw error;
    }
  }
  return true;
}
