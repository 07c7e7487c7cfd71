/** The `suspend` and `resume` steps, which keep Flux and Argo CD in the target region from interfering with a move. */

import { counted } from '../../../domain/counted.ts';
import { hasBegun, isCommitted } from '../../../domain/execution/rollback.ts';
import { firstFew } from '../../../domain/first-few.ts';
import { resumeCommand } from '../../../domain/gitops/deployers.ts';
import { findDeployers } from '../../../gitops/find-deployers.ts';
import { resumeDeployers, suspendDeployer, suspensionLabel } from '../../../gitops/suspend.ts';
import { KubeError } from '../../../kube/errors.ts';
import { regionFacts } from '../gather.ts';
import { inRegion } from './in-region.ts';
import type { StepActions } from './step.ts';

export const suspend: StepActions = {
  where: ({ recoveryRegion }) => recoveryRegion,
  act: (context, signal) =>
    inRegion(context, signal, async ({ point, target, identity, world, deps }) => {
      const place = { cluster: target, scenario: identity, assertLeading: deps.assertLeading };
      const suspended: string[] = [];
      const notes: string[] = [];
      for (const deployer of await findDeployers(point, world.acceptedSpec, target, signal)) {
        try {
          await suspendDeployer(place, deployer, signal);
          suspended.push(deployer.title);
        } catch (error) {
          // A refusal must not keep the application down.
          if (!(error instanceof KubeError) || error.code !== 'Forbidden') throw error;
          notes.push(`the ${deployer.title} was not suspended and may undo the move: ${error.message}`);
        }
      }
      const message =
        suspended.length === 0
          ? `no deployer was suspended in ${target.name}`
          : `suspended ${firstFew(suspended, 5)}`;
      return { kind: 'done', message, notes };
    }),
};

export const resume: StepActions = {
  where: ({ recoveryRegion }) => recoveryRegion,
  act: async ({ world: { plan, steps, execution }, deps }, signal) => {
    const { recoveryRegion: region } = plan;
    if (!hasBegun(steps, 'Suspend')) return { kind: 'done', message: 'no deployer was suspended' };
    const scenario = { namespace: execution.namespace, name: execution.spec.scenario };
    if ((await regionFacts(region, deps.objective, signal)).verdict === 'Failed') {
      const note = `${region} is Failed, so its deployers are still suspended. When it is back, resume those with the label ${suspensionLabel(scenario)}`;
      return { kind: 'done', message: `${region} is Failed`, notes: [note] };
    }
    const access = deps.clusters.region(region);
    if (access.kind === 'unavailable')
      return { kind: 'blocked', message: `${region} cannot be reached: ${access.message}` };
    const isRolledBack = plan.move?.planned === true && !isCommitted(steps);
    const place = { cluster: access.cluster, scenario, assertLeading: deps.assertLeading };
    const held = await resumeDeployers(place, isRolledBack ? 'ApplicationLeaves' : 'ExecutionEnds', signal);
    const notes = held.map(
      (deployer) =>
        `${deployer.kind} ${deployer.metadata.namespace}/${deployer.metadata.name} stays suspended until the application leaves ${region}, because it would undo the move. To release there, change its manifests so that the application runs, then run: ${resumeCommand(deployer)}`,
    );
    const message =
      held.length === 0
        ? `the deployers in ${region} are resumed`
        : `${counted(held.length, 'deployer')} still suspended`;
    return { kind: 'done', message, notes };
  },
};
