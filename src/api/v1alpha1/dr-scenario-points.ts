/** Recovery points as listed in the status of a DRScenario. */

import { z } from 'zod';
import { messageText, objectName, timestamp } from './common.ts';
import { store } from './dr-scenario-store.ts';
import { flag, keyedBy, listOf, optionalBoolean, optionalInt, textUpTo } from './text.ts';

export const MAX_DAMAGED_CLAIMS = 8;

export const pointStatus = z.object({
  name: objectName.describe('Name of the recovery point.'),
  sequence: optionalInt.describe(
    'Increases by one with each point in the store. Points are ordered by this number, because clocks can be wrong.',
  ),
  capturedAt: timestamp.describe(
    'The point in time that the recovery point represents (not the end of the upload).',
  ),
  verifiedAt: timestamp.optional().describe('When the point was read back and compared with the source.'),
  confirmedAt: timestamp
    .optional()
    .describe(
      'The last time the source was confirmed to match this point. It advances while the source is unchanged. If a PVC could not be copied, it is the time of that data.',
    ),
  provenAt: timestamp.optional().describe('When a DR test of this point last succeeded.'),
  damage: messageText
    .optional()
    .describe(
      'Why the stored point failed a later integrity check. It stays verified only if the damage is limited to volume data.',
    ),
  damagedClaims: listOf(MAX_DAMAGED_CLAIMS, textUpTo(320))
    .optional()
    .describe(
      `The PVCs whose data is damaged, as \`namespace/name\`. Absent if there are more than ${MAX_DAMAGED_CLAIMS}.`,
    ),
  lacksBlocks: flag.describe(
    'Changed block tracking may have omitted blocks from it. No repair clears that damage.',
  ),
  historyOnly: flag.describe(
    'It is from before a move or a change of store. It can be chosen by name or time, but never as `latest`.',
  ),
  sourceRegion: objectName.optional().describe('The region it was captured in.'),
  sourceCluster: textUpTo(64).optional().describe('UID of the cluster that the point was captured from.'),
  objects: z.int().describe('Number of objects.'),
  bytes: z.int().describe('Size in the store, in bytes.'),
  digest: textUpTo(80).describe('Digest of the manifest, `sha256:<hex>`.'),
  objectsDigest: textUpTo(16).optional().describe('Internal: equal for points with the same objects.'),
  claimsWithData: optionalInt.describe('Number of PVCs whose data is included.'),
  claims: optionalInt.describe('Number of PVCs, not counting those excluded on purpose.'),
  uncopiedVolumes: optionalInt.describe('Number of volumes outside PVCs whose data is not included.'),
  unmetNeeds: messageText
    .optional()
    .describe(
      'A PVC, Secret or ConfigMap that a workload needs and the point lacks, with the cause and the fix.',
    ),
  dataRegion: textUpTo(253)
    .optional()
    .describe(
      'The only recovery region that holds, or is verified to read, the volume data. Absent when there is no volume data, or it is in the bucket and usable from any region.',
    ),
  foreign: optionalBoolean.describe(
    'Created by another objective cluster, or by Velero directly. This operator never prunes it.',
  ),
  store: store
    .unwrap()
    .optional()
    .describe('The store that holds the point, if it differs from the one in acceptedSpec.'),
});
export type PointStatus = z.infer<typeof pointStatus>;

/** Keeps the point's last known status, so that it can be used again if it reappears. */
const missingPoint = pointStatus.partial().extend({ name: pointStatus.shape.name });
export type MissingPoint = z.infer<typeof missingPoint>;
/** Larger than the number of listed points, because the remains of a point that drops off this list are deleted. */
export const MAX_MISSING_POINTS = 200;

export const pointsStatus = listOf(100, pointStatus).meta(keyedBy('name'));

export const missingStatus = listOf(MAX_MISSING_POINTS, missingPoint).meta(keyedBy('name'));

export const MAX_VOLUME_FINDINGS = 200;

const claim = textUpTo(600).describe('The PVC, as `PersistentVolumeClaim/namespace/name`.');

const finding = z.object({
  point: objectName.describe('The retained recovery point from before the loss.'),
  message: textUpTo(1024).describe('What was lost.'),
  needsConfirmation: flag.describe('Restoring the data does not clear this finding.'),
});

export const massDeletionStatus = z.object({
  objects: finding.optional().describe('The mass deletion of objects, if there is one.'),
  baselines: listOf(
    MAX_VOLUME_FINDINGS + 1,
    z.object({
      claim: claim.optional(),
      sequence: z.int().describe('Older points are no longer compared.'),
    }),
  )
    .optional()
    .describe(
      'Internal: the last confirmation or restore of each PVC. An entry without a PVC is for the objects.',
    ),
  volumes: listOf(MAX_VOLUME_FINDINGS, finding.extend({ claim }))
    .optional()
    .describe('The PVCs whose data was destroyed. Their earlier copies are kept until that is confirmed.'),
  point: objectName
    .optional()
    .describe('The oldest recovery point that a finding retains. Absent when no confirmation is pending.'),
  message: textUpTo(1024).optional().describe('Summary of all findings.'),
  marker: textUpTo(64)
    .optional()
    .describe('Text appended to spec.keep of that RecoveryPoint. Remove it there to confirm the deletion.'),
  needsConfirmation: flag.describe(
    'Files on a volume were destroyed. Restoring them does not clear this state.',
  ),
  isTold: optionalBoolean.describe(
    'Whether the marker has been written to spec.keep of each retained RecoveryPoint.',
  ),
  accepted: optionalInt.describe(
    'Sequence number of the newest point when a finding without a list of volumes was confirmed. Older points are no longer compared.',
  ),
});
