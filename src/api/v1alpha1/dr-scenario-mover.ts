/** `spec.replication.volumes.mover` of a DRScenario. */
import { z } from 'zod';
import { objectName } from './common.ts';
import { FILE_NAME } from './dr-scenario-drivers.ts';
import { durationText, textMatching } from './text.ts';

const pvcPattern = textMatching(
  /^[a-z0-9]([-a-z0-9]*[a-z0-9])?\/[a-z0-9*]([-a-z0-9.*]*[a-z0-9*])?$/,
  'must name PVCs as namespace/name, e.g. shop/data-db-0 or shop/data-db-*',
  { max: 317 },
);

const pathInVolume = textMatching(
  new RegExp(`^${FILE_NAME}(/${FILE_NAME})*$`),
  'must be a path from the top of the volume, without . or .. and without a slash at either end, e.g. cache or logs/debug',
  { max: 255 },
);

const pvcPatterns = (meaning: string, pattern = pvcPattern) =>
  z
    .array(pattern)
    .max(128)
    .optional()
    .meta({ 'x-kubernetes-list-type': 'atomic' })
    .describe(`PVCs (\`namespace/name\`, \`*\` matches any text in the name) ${meaning}`);

export const mover = z.object({
  prefill: z
    .boolean()
    .optional()
    .describe(
      'Keeps a filled volume for each PVC in the recovery region, so that failover time does not depend on the amount of data. With false, a failover downloads all data. Default: true.',
    ),
  allowLiveCopy: pvcPatterns(
    'that count as protected although they are copied while in use, without a snapshot or hooks. Suitable for uploads and documents, not for databases. With `*` in the namespace, as in `*/*`, recognised databases are excepted and keep their locks. An entry that names the namespace also lets the mover skip snapshots that are too slow for the RPO.',
    textMatching(
      /^[a-z0-9*]([-a-z0-9*]*[a-z0-9*])?\/[a-z0-9*]([-a-z0-9.*]*[a-z0-9*])?$/,
      'must name PVCs as namespace/name, e.g. shop/uploads, shop/* or */*',
      { max: 317 },
    ),
  ),
  blocks: pvcPatterns(
    'whose file system is copied as blocks, which suits large databases. They need CSI block storage with snapshots, and the same fsType in both regions. PVCs with volumeMode Block are always copied so. The next copy after a change is a full one. A device can have up to 16 TiB. XFS that was made for 512-byte sectors cannot be mounted from a disk with 4096-byte ones.',
  ),
  spare: pvcPatterns(
    'that get a second pre-filled volume. One keeps the last complete state while the other is refreshed, so a failover to that state need not wait.',
  ),
  volatile: pvcPatterns(
    'that the application routinely empties or rewrites. That is then not reported as a mass deletion.',
  ),
  exclude: z
    .array(
      z.object({
        claim: pvcPattern.describe('PVC as `namespace/name`; `*` matches any text in the name.'),
        paths: z
          .array(pathInVolume)
          .min(1)
          .max(16)
          .meta({ 'x-kubernetes-list-type': 'atomic' })
          .describe('Files or folders, from the top of the volume. No character is a wildcard.'),
      }),
    )
    .max(32)
    .optional()
    .meta({ 'x-kubernetes-list-type': 'atomic' })
    .describe(
      'Paths that are not copied, and so are missing after a failover or a planned move. All matching entries apply. Block copies ignore them.',
    ),
  credentialsSecret: objectName
    .optional()
    .describe(
      "Secret in the operator's namespace with the store credentials for mover Pods, which need only the folder `antipode/volumes/`. Default: the credentials of the store.",
    ),
  fullReadOnMove: z
    .boolean()
    .optional()
    .describe(
      'A Switchover or Failback reads every file, where possible before it stops the application. With false it trusts timestamps, which shortens the downtime for large volumes. For block copies it then trusts changed block tracking. Default: true.',
    ),
  checkPeriod: durationText('1s')
    .optional()
    .describe(
      'All data in the repositories and pre-filled volumes is read back within this time, in slices. Checks pause while the scenario is suspended or moves, or a region is down. Default: 168h.',
    ),
  pruneInterval: durationText('1s')
    .optional()
    .describe('How often the data of deleted recovery points is removed from the bucket. Default: 1h.'),
});
