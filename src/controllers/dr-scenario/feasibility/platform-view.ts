/** Combines the platform check with the other scenarios of the region. Without a new result, the last one stands. Pure. */

import { isDeepStrictEqual } from 'node:util';
import { parseRefKey } from '../../../api/object.ts';
import type { DRScenarioSpec, DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import { judgePlatform } from '../../../domain/data/platform/findings.ts';
import type { RecoveryDryRun } from '../../../domain/executions/feasibility/feasibility.ts';
import type { Standing } from '../../region-order.ts';
import type { Decision } from '../decide.ts';
import type { FeasibilityCache } from './check.ts';

/** What decides whether a failover may leave out the scenario, or a fence its controllers. */
const basisOf = (spec: DRScenarioSpec | undefined) =>
  spec && [
    spec.source.region,
    spec.recovery.region,
    spec.resources,
    spec.dns.records,
    spec.dependencies.infer,
  ];

/** An edit takes effect at once, because no check may be possible before the failover. */
export function publishedPlatform(
  cache: FeasibilityCache | undefined,
  before: DRScenarioStatus,
  { accepted, acceptedGeneration = 0 }: Pick<Decision, 'accepted' | 'acceptedGeneration'>,
): DRScenarioStatus['platform'] {
  const status = platformStatusOf(cache?.generation === acceptedGeneration ? cache : undefined, before);
  if (status === undefined || isDeepStrictEqual(basisOf(accepted), basisOf(before.acceptedSpec)))
    return status;
  const { addOn: _, shared, ...links } = status;
  return { ...links, ...(shared && accepted?.dependencies.infer === true && { shared }) };
}

function platformStatusOf(
  cache: FeasibilityCache | undefined,
  before: DRScenarioStatus,
): DRScenarioStatus['platform'] {
  const { needs: earlier = [], ...rest } =
    (cache?.platform?.kind === 'answered' ? cache.platform.value.status : before.platform) ?? {};
  const needs = earlier.filter(isStillLacking(cache));
  const status = { ...(needs.length > 0 && { needs }), ...rest };
  return Object.keys(status).length === 0 ? undefined : status;
}

const isStillLacking =
  (cache: FeasibilityCache | undefined) =>
  ({ what }: { readonly what: string }): boolean =>
    cache?.lacking?.some((one) => one.what === what) ?? true;

export function platformView(
  cache: FeasibilityCache,
  before: DRScenarioStatus,
  region: string,
  standing: Standing | undefined,
): ReturnType<typeof judgePlatform> & { readonly dryRun: RecoveryDryRun; readonly isProvided?: true } {
  const { answer, platform } = cache;
  const status = platformStatusOf(cache, before);
  // Nothing is restored, so the region's own installation is no conflict.
  if (status?.addOn === 'Provided' && answer.kind === 'rehearsed') {
    const unchecked = [`${region} has its own installation of this add-on, which is used instead`];
    const dryRun = {
      kind: answer.kind,
      accepted: answer.accepted,
      notRehearsed: [],
      findings: [],
      unchecked,
    };
    const notes = platform?.kind === 'answered' ? platform.value.leftBehind : before.feasibility?.notes;
    return { findings: [], notes: notes ?? [], isProvided: true, dryRun };
  }
  if (platform?.kind === 'answered')
    return {
      ...judgePlatform(
        platform.value.unserved.filter(isStillLacking(cache)),
        region,
        (name) => standing?.arriving(name) ?? [],
      ),
      dryRun: answer,
    };
  const others = answer.kind === 'rehearsed' ? answer.findings : [];
  const needsRegistry = status?.needs?.some(({ registry }) => registry) === true;
  // The finding may be about another object of that kind, in an earlier point.
  const lacksController = (object: string): boolean =>
    cache.lacking?.some(({ by }) => parseRefKey(by)?.kind === parseRefKey(object)?.kind) ?? true;
  const findings = (before.feasibility?.findings ?? []).filter(
    ({ reason, object }) =>
      (reason === 'ControllerMissing' && lacksController(object)) ||
      (reason === 'DependsOnSourceRegion' && needsRegistry && !others.some((one) => one.object === object)),
  );
  const dryRun: RecoveryDryRun =
    platform === undefined || answer.kind !== 'rehearsed' || others.length > 0
      ? answer
      : {
          kind: 'not-rehearsed',
          message: `the controllers of the regions could not be compared: ${platform.problem}`,
        };
  return { findings, notes: [], dryRun };
}
