/**
 * Declares every kind of record that Antipode keeps in a store beside archives and volume data. Reading, writing,
 * signing, Object Lock and undeleting all follow this table, and record-file.test.ts damages each entry.
 */
import { z } from 'zod';
import { moveRecord } from '../../api/move-record.ts';
import { ownerRecord } from '../../api/owner-record.ts';
import { boundedName } from '../../api/ownership.ts';
import { ALL_SCENARIOS } from '../../api/v1alpha1/dr-execution-group.ts';
import { REPOSITORY_MARKERS, repositoryPrefix } from '../../domain/data/mover/repository.ts';
import { repositoryHealth, UNKNOWN_HEALTH } from '../../domain/data/mover/repository-health.ts';
import { executionReport } from '../../reporting/report/report.ts';
import type { ScenarioName } from '../scenario.ts';

interface Location {
  readonly folder: string;
  /** `point` if each file is named after a recovery point. Otherwise, the subfolder with a scenario's files. */
  readonly scope: 'point' | ((scenario: ScenarioName) => string);
}

/**
 * A JSON file that record-file.ts reads and writes. Its newest version is locked, and undeleting brings back the newest
 * readable one, because an older one would forget what has happened since.
 */
export interface JsonRecord<Value = object, Fallback = unknown> extends Location {
  readonly schema: z.ZodType<Value>;
  /** With a payload type, the record counts only if an installed recovery key has signed it, or there is no key. */
  readonly signature: 'none' | 'unchecked' | { readonly payloadType: string };
  /** What readers get for a damaged or untrusted file. It must be the assumption that cannot lose data. */
  readonly ifUnreadable: Fallback;
}

/** A file in a format of its own. */
interface OpaqueRecord extends Location {
  /** With which of a point's files it is locked and undeleted. */
  readonly keptWith: 'points' | 'volumes' | 'nothing';
}

export type RecordKind = JsonRecord | OpaqueRecord;

const json = <Value, const Fallback>(kind: JsonRecord<Value, Fallback>) => kind;

const MAX_FOLDER_LENGTH = 195;

const scenarioFolder = ({ namespace, name }: ScenarioName): string =>
  `${boundedName(name === ALL_SCENARIOS ? namespace : `${namespace}.${name}`, MAX_FOLDER_LENGTH)}/`;

/** The fields of a marker or manifest that identify its writer. */
export const ownership = z.object({
  scenario: z.object({ namespace: z.string(), name: z.string(), uid: z.string().optional() }),
  objective: z.string().optional(),
});

export const verification = z.object({
  at: z.iso.datetime(),
  digest: z.string(),
  sourceCluster: z.string().optional(),
});

export const RECORDS = {
  /** Encrypted and signed by manifest-file.ts. If it is unreadable, the point is neither restored nor pruned. */
  manifest: { folder: 'antipode/points/', scope: 'point', keptWith: 'points' },
  /** It is written first and removed last, so a point's leftovers can always be found. */
  ownershipMarker: json({
    folder: 'antipode/claims/',
    scope: 'point',
    schema: ownership
      .extend({ startedAt: z.string(), verified: verification.optional().catch(undefined) })
      .loose(),
    signature: 'none',
    // The point counts as unverified, and its leftovers are not removed.
    ifUnreadable: undefined,
  }),
  /** Why a point is exempt from retention. */
  hold: json({
    folder: 'antipode/holds/',
    scope: 'point',
    schema: z.object({ reason: z.string().min(1) }),
    signature: 'none',
    ifUnreadable: { reason: 'no reason given' },
  }),
  /** When the source last matched a point with volume data. It lowers the reported data loss, so it is signed. */
  confirmation: json({
    folder: 'antipode/confirmations/',
    scope: 'point',
    schema: z.object({ digest: z.string(), at: z.iso.datetime() }),
    signature: { payloadType: 'application/vnd.antipode.confirmation+json' },
    // The data loss counts from the capture.
    ifUnreadable: undefined,
  }),
  move: json({
    folder: 'antipode/moves/',
    scope: scenarioFolder,
    schema: moveRecord,
    signature: { payloadType: 'application/vnd.antipode.move+json' },
    // It is never adopted. `listRecords` names it, so that the regions are checked instead.
    ifUnreadable: undefined,
  }),
  owner: json({
    folder: 'antipode/owners/',
    scope: scenarioFolder,
    schema: ownerRecord,
    signature: { payloadType: 'application/vnd.antipode.owner+json' },
    // The application is recovered with a warning, so a forged record cannot keep it down.
    ifUnreadable: 'unreadable',
  }),
  /** The readiness baselines that the latest move read before it fenced its source, encrypted with age. */
  reading: json({
    folder: 'antipode/readings/',
    scope: scenarioFolder,
    schema: z.object({ execution: z.string(), encrypted: z.base64() }),
    signature: { payloadType: 'application/vnd.antipode.reading+json' },
    // The move expects what the last point recorded.
    ifUnreadable: undefined,
  }),
  /** The signed report of an execution, with an HTML page beside it. Nothing ever removes them. */
  report: json({
    folder: 'antipode/reports/',
    scope: scenarioFolder,
    schema: executionReport,
    // A new objective cluster has another key for reports, and a forged report can only refuse a name.
    signature: 'unchecked',
    ifUnreadable: 'may-have-run',
  }),
  repositoryHealth: json({
    folder: 'antipode/repository-health/',
    scope: repositoryPrefix,
    schema: repositoryHealth,
    signature: 'none',
    ifUnreadable: UNKNOWN_HEALTH,
  }),
  /** Only its name is read. */
  repositoryMarker: { folder: REPOSITORY_MARKERS, scope: repositoryPrefix, keptWith: 'volumes' },
  /** A fenced region's unreplicated changes, encrypted with the recovery key. Only users read it. */
  divergence: {
    folder: 'antipode/divergence/',
    scope: ({ namespace, name }) => `${namespace}/${name}/`,
    keptWith: 'points',
  },
  /** A temporary file that tests whether the store is writable. */
  writeCheck: { folder: 'antipode/trials/', scope: 'point', keptWith: 'nothing' },
} as const satisfies Record<string, RecordKind>;

export const RECORD_KINDS: readonly RecordKind[] = Object.values(RECORDS);

export const kindOfKey = (key: string): RecordKind | undefined =>
  RECORD_KINDS.find(({ folder }) => key.startsWith(folder));

/** @param path below the kind's folder, without the extension */
export const recordKey = ({ folder }: Location, path: string): string => `${folder}${path}.json`;
