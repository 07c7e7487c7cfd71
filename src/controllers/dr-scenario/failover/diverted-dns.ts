/**
 * Finds DNS records that point away from a scenario's source region, because a failover switched them and then failed,
 * or ran before the scenario was created. Only an administrator can decide where the workload should then run, so the
 * records are left unchanged and captures are paused. A record's Service takes precedence over execution journals.
 * Pure.
 */
import type { KubeObject } from '../../../api/object.ts';
import { SCENARIO_LABEL, scenarioLabel } from '../../../api/ownership.ts';
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { firstFew } from '../../../domain/base/first-few.ts';
import { fromRfc3339 } from '../../../domain/base/time.ts';
import { sourceReadAt } from '../../../domain/data/points/point-age.ts';
import { hasEnded } from '../../../domain/records/journal/ended.ts';
import { dnsStepId } from '../../../domain/records/journal/step-kinds.ts';
import { REGION_ANNOTATION } from '../../../recovery/dns/external-dns.ts';
import type { ExecutionView } from '../../executions.ts';
import type { ScenarioInputs } from '../inputs.ts';

export interface DivertedRecord {
  readonly hostname: string;
  /** The region that the record points to, if known. */
  readonly region: string | undefined;
  /** The name of the record's Service, if it still exists. */
  readonly service: string | undefined;
  /** The execution that switched the record, if it still exists. */
  readonly execution: string | undefined;
}

export function divertedRecordsOf(
  inputs: ScenarioInputs,
  { dns, source }: DRScenarioSpec,
): readonly DivertedRecord[] {
  return dns.records.flatMap(({ hostname }) => {
    const announced = inputs.names.get(hostname);
    const move = newestSwitch(inputs, hostname);
    // If the region annotation was removed from the Service, the next publication restores it.
    const isDoubtful = announced !== undefined && inputs.parsed.status.activeRegion === undefined;
    const region =
      announced?.region ?? move?.status.plan?.recoveryRegion ?? (isDoubtful ? undefined : source.region);
    if (region === source.region) return [];
    return [{ hostname, region, service: announced?.service, execution: move?.name }];
  });
}

/** The newest execution whose journal shows that it switched the record. */
function newestSwitch(inputs: ScenarioInputs, hostname: string): ExecutionView | undefined {
  return inputs.executions
    .filter((one) => one.status.plan !== undefined && stillApplies(one, inputs) && hasSwitched(one, hostname))
    .toSorted((a, b) => (a.status.startedAt ?? '').localeCompare(b.status.startedAt ?? ''))
    .at(-1);
}

const hasSwitched = ({ status }: ExecutionView, hostname: string): boolean =>
  status.steps?.some(
    ({ id, phase, appliedAt }) =>
      id === dnsStepId(hostname) && (phase === 'Succeeded' || appliedAt !== undefined),
  ) === true;

/**
 * Whether the execution's DNS switch still applies. An execution of an earlier scenario with the same name counts only
 * while this scenario has no active region.
 */
function stillApplies(execution: ExecutionView, { object, parsed: { status } }: ScenarioInputs): boolean {
  const isOwn = execution.status.plan?.scenarioUid === object.metadata.uid;
  if (!hasEnded(execution) || !(isOwn || status.activeRegion === undefined)) return false;
  // Captures are paused while a record points elsewhere, so a later capture shows that it was switched back.
  const captured = status.recoveryPoint === undefined ? undefined : sourceReadAt(status.recoveryPoint);
  const ended = fromRfc3339(execution.status.finishedAt ?? '');
  return captured === undefined || ended === undefined || captured <= ended;
}

/** Further records are only counted. */
const MAX_LISTED_RECORDS = 3;

/** Describes where the records point and how to resolve the situation. */
export function describeDivertedRecords(
  away: readonly DivertedRecord[],
  { object, parsed: { status } }: ScenarioInputs,
  { source }: DRScenarioSpec,
): string {
  const where = firstFew(away.map(describeRecord), MAX_LISTED_RECORDS);
  const forward =
    status.activeRegion === undefined
      ? 'This scenario has no record of a failover. To keep DNS as it is, swap source and recovery in the spec, both for the regions and in each record.'
      : 'To finish the failover, create another DRExecution, which continues from the current state.';
  // Without its Service, a record is assumed to point to the last execution's target until that execution is deleted.
  const executions = new Set(away.flatMap((record) => (hasService(record) ? [] : (record.execution ?? []))));
  const back = [
    ...(away.some(hasService) ? [annotateStep(object, source.region)] : []),
    ...(executions.size > 0 ? [`delete DRExecution ${[...executions].join(', ')}`] : []),
  ];
  const backward = `To go back to ${source.region}, first check that the workload is healthy there, then ${back.join(', and ')}.`;
  return `${where}. Until you choose a region, Antipode leaves DNS unchanged and does not capture from ${source.region}. ${forward} ${backward}`;
}

const describeRecord = ({ hostname, region = 'an unknown region', execution }: DivertedRecord): string =>
  `${hostname} points to ${region}${execution === undefined ? '' : ` since DRExecution ${execution}`}`;

const hasService = ({ service }: DivertedRecord): boolean => service !== undefined;

function annotateStep({ metadata: { namespace = '', name } }: KubeObject, region: string): string {
  const label = `${SCENARIO_LABEL}=${scenarioLabel({ namespace, name })}`;
  return `run in the objective cluster: kubectl -n ${namespace} annotate service -l ${label} --overwrite ${REGION_ANNOTATION}=${region}`;
}
