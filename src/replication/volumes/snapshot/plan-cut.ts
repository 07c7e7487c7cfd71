/**
 * Plans the copies of a point's claims: what is read in both regions, and the
 * way that is chosen for each. It takes its time and may refuse the point, so
 * it is done before hooks freeze anything.
 */
import type { MethodName } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import type { Clock, Millis } from '../../../domain/time.ts';
import { snapshotPatience } from '../../../domain/volumes/snapshot-patience.ts';
import { chosenMethod } from '../../../domain/volumes/strategy.ts';
import type { Log } from '../../../kube/log.ts';
import {
  assignmentsOf,
  type Choices,
  chooseAll,
  impossibilities,
  pairOf,
  wantedOf,
} from '../choose/choose.ts';
import { type FactsRequest, type VolumeFacts, volumeFacts } from '../choose/facts.ts';
import type { Maker } from '../kinds.ts';
import type { PreparedCopy } from '../methods/method.ts';
import { byMethod } from '../methods/methods.ts';
import type { Mover } from '../mover/access.ts';

import type { Wanted } from './snapshots.ts';
import type { Trials } from './trials.ts';

export interface VolumeDeps {
  readonly clock: Clock;
  readonly log: Log;
  readonly trials: Trials;
  readonly maker: Maker;
  readonly mover?: Mover | undefined;
}

export interface CutRequest extends Omit<FactsRequest, 'maker' | 'mover'> {
  /** Name of the point to be. */
  readonly point: string;
}

/** Without the data of these claims there is no point. */
export interface Incomplete {
  readonly kind: 'incomplete';
  /** One for each claim, naming it. */
  readonly messages: readonly string[];
}

/** How each claim is to be copied. */
export interface PlannedCut extends CutRequest, VolumeDeps {
  readonly kind: 'planned';
  readonly facts: VolumeFacts;
  readonly choices: Choices;
  readonly wanted: readonly Wanted[];
  readonly patience: Millis;
  readonly prepared: ReadonlyMap<MethodName, PreparedCopy>;
}

/** Does all that can be done before anything is cut. @throws KubeError */
export async function planCut(
  request: CutRequest,
  deps: VolumeDeps,
  signal: AbortSignal,
): Promise<PlannedCut | Incomplete> {
  const { spec } = request;
  const facts = await volumeFacts({ ...request, ...deps }, signal);
  const regions = { ...request.regions, recovery: facts.recovery };
  const choices = chooseAll(facts, spec, pairOf(spec, regions), deps.trials);
  const impossible = impossibilities(choices);
  if (impossible.length > 0) return { kind: 'incomplete', messages: impossible };
  const patience = snapshotPatience(spec.replication.volumes);
  const plan = { ...request, ...deps, regions, facts, choices, wanted: wantedOf(choices), patience };
  const prepared = new Map<MethodName, PreparedCopy>();
  for (const { name, method, items } of assignedBy(choices)) {
    const copy = await method.prepare(items, plan, signal);
    if (copy.problems.size > 0) return incomplete(copy.problems);
    prepared.set(name, copy);
  }
  return { kind: 'planned', ...plan, prepared };
}

export const assignedBy = (choices: Choices) =>
  byMethod(assignmentsOf(choices), ({ choice }) => chosenMethod(choice));

export const incomplete = (problems: ReadonlyMap<string, string>): Incomplete => ({
  kind: 'incomplete',
  messages: [...problems].map(([claim, problem]) => `${claim}: ${problem}`),
});
