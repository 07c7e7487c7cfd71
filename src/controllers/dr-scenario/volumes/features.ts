/** Maintains and inspects the copies of a scenario's volumes, and reports whether their data is protected. */

import { MAX_VOLUME_STATUSES } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import { databaseProblem } from '../../../domain/data/databases/guarantee.ts';
import { type PvcDataSummary, summarizePvcData } from '../../../domain/data/volumes/data-at-risk.ts';
import { asConfirmed } from '../../../domain/data/volumes/pvc-data-state.ts';
import { isExcluded } from '../../../domain/data/volumes/uncopied-data.ts';
import { explainDataElsewhere } from '../../../domain/executions/protection/verified-points.ts';
import { isBucket } from '../../../domain/objects/point-format/store-url.ts';
import { volumesCondition } from '../conditions.ts';
import { isFailedOver } from '../decide.ts';
import {
  type Feature,
  STORE_READ_DEADLINE,
  type StatusFacts,
  type StatusPart,
  VOLUME_COPY_DEADLINE,
} from '../feature.ts';
import { lacksRecoveryCluster } from '../inputs.ts';
import { keyStateOf } from '../points/recovery-key.ts';
import { regionalCopyCondition } from '../points/regional-copy.ts';
import { sourceViewOf } from '../preview/preview.ts';
import { createInspections, type Inspection, inspectionRequestOf } from './inspection.ts';
import {
  createMaintenance,
  lastMoveAt,
  type MaintenanceResult,
  pruneProblem,
  startMaintenance,
} from './maintenance.ts';
import { volumeStatuses } from './volume-status.ts';

export const volumeMaintenanceFeature: Feature<typeof createMaintenance, MaintenanceResult> = {
  // These workers only wait for mover Pods, and each region has its own limit on those.
  pool: { name: 'volumes', workers: 64, deadline: VOLUME_COPY_DEADLINE, copies: ['Prefill'] },
  create: createMaintenance,
  start: (job, { key, inputs, decision }) => startMaintenance(job, key, inputs, decision),
  findings: (maintenance) => ({ maintenance }),
  status: volumesPart,
};

export const volumeInspectionFeature: Feature<typeof createInspections, Inspection> = {
  pool: { name: 'inspections', workers: 4, deadline: STORE_READ_DEADLINE },
  create: createInspections,
  start: (job, { key, inputs, decision, maintenance }) =>
    job.start(key, inspectionRequestOf(inputs, decision, maintenance)),
  findings: (inspection) => ({ inspection }),
};

function volumesPart(
  maintenance: MaintenanceResult | undefined,
  { inputs, decision, capture, preview, inspection, points, recoveryPoint, now }: StatusFacts,
): StatusPart {
  const before = inputs.parsed.status;
  const { effectiveSpec: spec } = decision;
  const noStandby = lacksRecoveryCluster(inputs, spec) || undefined;
  const observations = {
    noStandby,
    source: sourceViewOf(capture, preview),
    sampled: capture?.kind === 'succeeded' ? capture.restored : undefined,
    copyErrors: capture?.kind === 'failed' ? capture.copyErrors : undefined,
    maintenance,
    inspected: inspection?.get(recoveryPoint?.digest ?? ''),
    executions: inputs.executions,
    movedAt: lastMoveAt(inputs),
  };
  const confirmedAt = capture?.kind === 'unchanged' ? recoveryPoint?.confirmedAt : undefined;
  const volumes = volumeStatuses(before.volumes, observations, spec, now)?.map((one) =>
    asConfirmed(one, confirmedAt),
  );
  const claims = spec && summarizePvcData({ volumes, noStandby }, spec);
  const seen =
    capture !== undefined && capture.kind !== 'failed' ? capture.point.manifest : observations.source;
  const uncopied = (seen ?? before).uncopiedData?.filter(
    (data) => !isExcluded(data, spec?.replication.volumes),
  );
  const elsewhere = spec && explainDataElsewhere(points, spec.recovery.region);
  const isInSource = spec !== undefined && !isFailedOver(decision, spec);
  const setAside = maintenance?.setAside?.volumes ?? before.setAside;
  const hasKey = keyStateOf(inputs, capture).problem === undefined;
  const isPruned = isInSource && !spec.suspend && isBucket(spec.replication.store);
  return {
    fields: {
      noStandby,
      volumes,
      uncopiedData: uncopied?.length ? uncopied.slice(0, MAX_VOLUME_STATUSES) : undefined,
      setAside: setAside?.length ? [...setAside] : undefined,
      data: dataOf(claims),
    },
    conditions: [
      volumesCondition(capture, elsewhere, spec?.suspend ? undefined : claims, before),
      isInSource && hasKey ? regionalCopyCondition(maintenance?.copy, now) : undefined,
    ],
    removes: ['RegionalCopyReady'],
    problems: [
      isInSource ? databaseProblem(volumes) : undefined,
      isPruned ? pruneProblem(maintenance?.pruned, before) : undefined,
    ],
  };
}

/** Undefined if no PVC has data that should be copied. */
function dataOf(claims: PvcDataSummary | undefined): string | undefined {
  const { copied = 0, atRisk = [], unprotected = [] } = claims ?? {};
  const all = copied + atRisk.length;
  return all === 0 ? undefined : `${copied - unprotected.length}/${all}`;
}
