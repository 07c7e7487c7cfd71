/**
 * Guards the rollback of a planned move after a DNS failure. An earlier attempt may have switched the record without
 * updating the journal, and a rollback would then fence the region that receives traffic. The record's Service is
 * therefore checked first.
 */
import { listPublishedRecords } from '../../../dns/external-dns.ts';
import type { Observation } from '../../../domain/execution/reducer.ts';
import type { Cluster } from '../../../kube/cluster.ts';
import { KubeError } from '../../../kube/errors.ts';
import type { ScenarioName } from '../../../replication/scenario.ts';

interface SwitchingRecord {
  readonly scenario: ScenarioName;
  readonly hostname: string;
  /** The region that the record should point to. */
  readonly region: string;
}

/** Returns the attempt's result, but reports a failure as `applied` if the record is or may be switched. */
export async function unlessSwitched(
  attempt: Promise<Observation>,
  { scenario, hostname, region }: SwitchingRecord,
  objective: Cluster,
  signal: AbortSignal,
): Promise<Observation> {
  const observation = await attempt.catch(reportErrorAs('blocked'));
  if (observation.kind !== 'blocked' && observation.kind !== 'failed') return observation;
  return listPublishedRecords(objective, scenario, signal).then(
    (names): Observation =>
      names.some((name) => name.hostname === hostname && name.region === region)
        ? { ...observation, kind: 'applied' }
        : observation,
    reportErrorAs('applied'),
  );
}

const reportErrorAs =
  (kind: 'blocked' | 'applied') =>
  (error: unknown): Observation => {
    if (!(error instanceof KubeError)) throw error;
    return { kind, message: error.message };
  };
