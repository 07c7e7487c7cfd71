/** The steps that close and open a region: two on the way there, and the same two on the way back. */
import type { MovePlan, Placement, Side } from '../../../api/v1alpha1/placement.ts';
import type { Observation } from '../../../domain/execution/reducer.ts';
import { placementAt, type Stage } from '../../../domain/fencing/epochs.ts';
import { closeGate, type GatePlace, openGate } from '../../../fencing/fence.ts';
import { nudgeControllers, wakePods } from '../../../fencing/pods.ts';
import { KubeError } from '../../../kube/errors.ts';
import { regionFacts } from '../gather.ts';
import type { StepActions, StepContext } from './step.ts';

export interface AtGate extends GatePlace {
  readonly move: MovePlan;
  readonly side: Side;
  readonly placement: Placement;
}

interface GateStep {
  readonly side: 'from' | 'to';
  readonly stage: Stage;
  /** How it ends when its region is lost, which is not waited for. Default: failed. */
  readonly whenLost?: 'done';
  readonly work: (gate: AtGate, context: StepContext, signal: AbortSignal) => Promise<Observation>;
}

export const gateStep = ({ side: which, stage, whenLost, work }: GateStep): StepActions => ({
  where: (plan) => (which === 'from' ? plan.sourceRegion : plan.recoveryRegion),
  act: async (context, signal) => {
    const {
      world: {
        plan: { move },
        execution,
      },
      deps,
    } = context;
    if (move === undefined) return { kind: 'failed', message: 'the plan has no move' };
    const side = move[which];
    const access = deps.clusters.region(side.region);
    if (access.kind === 'unavailable')
      return { kind: 'blocked', message: `${side.region} cannot be reached: ${access.message}` };
    const placement = placementAt(stage, {
      move,
      execution: execution.name,
      startedAt: execution.status.startedAt ?? '',
    });
    const scenario = { namespace: execution.namespace, name: execution.spec.scenario };
    try {
      return await work(
        { cluster: access.cluster, scenario, assertLeading: deps.assertLeading, move, side, placement },
        context,
        signal,
      );
    } catch (error) {
      const isSilent = error instanceof KubeError && error.code === 'Unreachable';
      if (!isSilent || (await regionFacts(side.region, deps.objective, signal)).verdict !== 'Failed')
        throw error;
      return {
        kind: whenLost ?? 'failed',
        message: `${side.region} is lost; its gate is seen to when it answers again`,
      };
    }
  },
});

const closing: GateStep['work'] = (gate, _, signal) => closeGate(gate, gate.placement, gate.side, signal);

const opening =
  (wake: typeof wakePods | typeof nudgeControllers): GateStep['work'] =>
  async (gate, _, signal) => {
    const opened = await openGate(gate, gate.placement, signal);
    if (opened.kind === 'done') await wake(gate.cluster, gate.placement, signal);
    return opened;
  };

export const close = gateStep({ side: 'from', stage: 'over', work: closing });
/** What is parked starts with its unit. */
export const open = gateStep({ side: 'to', stage: 'over', work: opening(nudgeControllers) });
export const withdraw = gateStep({ side: 'to', stage: 'back', whenLost: 'done', work: closing });
export const reopen = gateStep({ side: 'from', stage: 'back', work: opening(wakePods) });
