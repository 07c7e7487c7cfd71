/**
 * The rules that come with moving both ways, beside those of admit.ts: a request that is sent
 * twice must not move the application back, and a planned move begins only when it can lose nothing. Pure.
 */
import type { DRScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import { emptyVolumes } from '../protection/data-at-risk.ts';
import { formatDuration, millis, parseDuration } from '../time.ts';
import {
  type Admission,
  type AdmissionFacts,
  acceptedIn,
  admit,
  busyWith,
  type Refusal,
  refuse,
  type ScenarioFacts,
} from './admit.ts';
import { isPlannedMove } from './move-kinds.ts';

export function admitMove(facts: AdmissionFacts): Admission {
  const accepted = acceptedIn(facts);
  if (accepted.kind === 'refused' || facts.automatic) return admit(facts);
  const { scenario, spec } = accepted;
  const isPlanned = isPlannedMove(facts.spec.kind);
  return (
    busyWith(facts) ??
    checkDirection(facts, scenario, spec) ??
    (isPlanned ? checkPlanned(facts, scenario, spec) : undefined) ??
    admit(facts)
  );
}

function checkDirection(
  { spec: { kind, from, scenario: name }, source }: AdmissionFacts,
  { activeRegion, isReversed = false, hasRun, unfinished }: ScenarioFacts,
  spec: DRScenarioSpec,
): Refusal | undefined {
  const [here, there] = [spec.source.region, spec.recovery.region];
  const runs = `${name} runs in ${activeRegion ?? here}`;
  if (hasRun === true)
    return refuse(
      'AlreadyRun',
      `a DRExecution of this name has moved ${name} before: to move it again, choose another name`,
    );
  if (from !== undefined && from !== here && from !== activeRegion)
    return refuse('RunsElsewhere', `spec.from is ${from}, but ${runs}`);
  const isHome = isReversed === (activeRegion === there);
  if (kind === 'Failback') return isHome ? refuse('RunsElsewhere', `${runs}, which is its home`) : undefined;
  const isMeant =
    from !== undefined || (kind === 'Failover' && (source.verdict === 'Failed' || unfinished !== undefined));
  if (!isReversed || isMeant || isHome) return undefined;
  return refuse(
    'AlreadyFailedOver',
    `${runs} already: a Failback brings it to ${there} without loss; for a ${kind} there all the same, set spec.from to ${here}`,
  );
}

function checkPlanned(
  { spec: { kind, scenario: name }, source }: AdmissionFacts,
  { activeRegion, notClosable, notFenced, atRisk, lastCaptureMillis = 0 }: ScenarioFacts,
  spec: DRScenarioSpec,
): Refusal | undefined {
  if (notClosable !== undefined)
    return refuse('NotClosable', `a ${kind} has to be able to close both regions: ${notClosable}`);
  if (notFenced !== undefined) return refuse('LastMoveUnsettled', notFenced);
  if (activeRegion !== spec.source.region)
    return refuse(
      'LastMoveUnsettled',
      `${name} is not protected where it runs: see its conditions Fenced and Protected`,
    );
  if (source.verdict === 'Failed')
    return refuse(
      'NotClosable',
      `${spec.source.region} is Failed, so there can be no last copy: start a Failover`,
    );
  const { stepTimeout } = spec.failover;
  if (lastCaptureMillis > (parseDuration(stepTimeout) ?? Number.POSITIVE_INFINITY))
    return refuse(
      'CaptureTooSlow',
      `the last capture took ${formatDuration(millis(lastCaptureMillis))}, so the final copy would exceed failover.stepTimeout (${stepTimeout}) while the application is stopped. Raise the timeout, or wait for a faster capture`,
    );
  const empty = emptyVolumes(atRisk, spec);
  return empty === undefined ? undefined : refuse('VolumeDataMissing', empty);
}
