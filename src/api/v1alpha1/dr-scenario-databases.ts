/** `spec.replication.databases` of a DRScenario: the profiles that prepare databases for a copy and check them. */

import { z } from 'zod';
import { dnsLabel } from './common.ts';
import {
  durationText,
  keyedBy,
  listOf,
  nonEmptyText,
  optionalBoolean,
  portNumber,
  textUpTo,
} from './text.ts';

const list = <Item extends z.ZodType>(item: Item) => listOf(32, item).min(1);
const words = list(nonEmptyText(255));
const script = textUpTo(8192).optional();

export const databaseProfile = z.object({
  name: dnsLabel.describe(
    'Name of the profile. With the name of a built-in profile, the fields that you set replace its fields.',
  ),
  match: z
    .object({
      processes: words.optional().describe("Names of the server's process."),
      files: words
        .optional()
        .describe('For an embedded database: file names in the top three levels of a PVC, e.g. `*.db`.'),
      images: words.optional().describe('Image names without registry, path and tag; `*` matches any text.'),
      variables: words.optional().describe('Names of environment variables.'),
      ports: list(portNumber).optional().describe('Container ports.'),
    })
    .optional()
    .describe(
      'Recognises a container that mounts a PVC. Images, variables and ports are used if processes cannot be listed or none is named. `{}` turns a profile off.',
    ),
  setup: script.describe('Shell script that runs before each of the other scripts.'),
  paths: script.describe(
    'Prints the paths of the data, one on each line, or nothing if the container has no such database. Default: all mounted PVCs.',
  ),
  flush: script.describe('Writes all acknowledged data to disk before a copy.'),
  inMemory: optionalBoolean.describe(
    'Whether acknowledged writes may be missing from the volume unless `flush` succeeds.',
  ),
  hold: script.describe(
    'Takes a lock and calls `held`, which returns when the copy has ended. It runs unless one atomic snapshot has all the data.',
  ),
  unlock: script.describe('Removes a lock that `hold` left behind. Fails while the database is locked.'),
  backup: script.describe(
    'Runs an online backup where there is no single snapshot, and either no `hold` or `paths` offers a local copy.',
  ),
  holdForSnapshots: optionalBoolean.describe('Whether `hold` also runs for an atomic snapshot.'),
  holdPausesWrites: optionalBoolean.describe('Whether `hold` is reported as a pause. Default: true.'),
  maxHold: durationText('1s')
    .optional()
    .describe(
      'The lock is released after this time. Default: 1m, or less if a liveness probe could restart the container first: 18s with a default HTTP or exec probe.',
    ),
  health: script.describe('Succeeds if the member accepts requests, and prints its cluster and role.'),
  drain: script.describe('Before a move stops a primary: pauses writes until its replicas have them all.'),
  follow: script.describe('Makes a member that has started as a second primary a replica of the first.'),
  beforeStart: script.describe("Prepares a member's files while no member runs, without `setup`."),
  startFirst: z
    .enum(['Newest', 'Quorum'])
    .optional()
    .describe('The other members wait for the newest copy, or for a bare majority that includes it.'),
  manualStep: textUpTo(300).optional().describe('What you must do when `afterStart` prints `manual`.'),
  afterStart: script.describe('Finishes a restore. Repeated in each member until `health` succeeds.'),
  startPeersAfter: durationText('1s')
    .optional()
    .describe(
      'After a restore, the members of a StatefulSet start in order unless one stays unready for this long. Default: they start together.',
    ),
  standalone: script.describe('Runs the server in a DR test if its Pod needs an operator, without `setup`.'),
  fingerprint: script.describe(
    'Prints a line `SIZE NAME` for each table, queue or other item. A DR test compares them with the source. It fails if an item is missing or has less than half its size. At most 200 items are compared, and those smaller than 10 may shrink. The names can appear in reports.',
  ),
  ignore: words.optional().describe('Names of items that a DR test does not compare; `*` matches any text.'),
  check: script.describe('Checks the integrity of the restored data. It runs only in DR tests.'),
  timeout: durationText('1s').optional().describe('Timeout of each script in the source. Default: 1m.'),
  checkTimeout: durationText('1s').optional().describe('Timeout of `check`. Default: 30m.'),
  withoutShell: z
    .object({
      fingerprint: words.describe('Command that prints lines of the form `FIELD: NUMBER`.'),
      fields: words.describe('The fields that make up the fingerprint.'),
      health: words.optional().describe('Command that succeeds if the member accepts requests.'),
      check: words.optional().describe('Command that checks the integrity of the restored data.'),
    })
    .optional()
    .describe('Replaces the scripts in a container that has no `sh`.'),
});
export type DatabaseProfile = z.infer<typeof databaseProfile>;

export const databases = z.object({
  enabled: optionalBoolean.describe(
    'Has no effect: the native engine always runs database profiles. To exempt a Pod, annotate it with antipode.dev/database-profiles=false.',
  ),
  profiles: listOf(16, databaseProfile)
    .optional()
    .meta(keyedBy('name'))
    .describe('Additional profiles, and changes to the built-in ones.'),
});
export type DatabasesSpec = z.infer<typeof databases>;
