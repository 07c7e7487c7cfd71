/** Keeps what a move read before it fenced its source, which an operator that restarts cannot read again. */
import { z } from 'zod';
import { isFields } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import type { ScenarioBaselines } from '../../domain/data/readiness-baseline/baseline.ts';
import { pointObject } from '../../domain/objects/point-format/point.ts';
import { decrypt, encrypt } from '../../system/store/age.ts';
import { currentKey, type Store } from '../../system/store/store.ts';
import { recordPrefix } from '../points/layout.ts';
import { jsonFile, parseJson, readRecord, writeRecord } from '../points/record-file.ts';
import { RECORDS } from '../points/records.ts';
import type { ScenarioName } from '../scenario.ts';

const { shape } = pointObject;
const mapOf = <T>(value: z.ZodType<T>) =>
  z.array(z.tuple([z.string(), value])).transform((entries) => new Map(entries));

const savedBaselines = z.object({
  objects: mapOf(pointObject.pick({ stood: true, worseSince: true, shown: true, ran: true, backend: true })),
  instances: mapOf(shape.instance.unwrap()),
  pods: mapOf(shape.pods.unwrap()),
  digests: mapOf(z.string()),
  isKnown: z.boolean(),
  wasHealthy: z.boolean(),
});

const saved = z
  .object({ baselines: savedBaselines, deletedPvcs: z.array(z.custom<KubeObject>(isFields)) })
  .partial();

export interface Reading {
  readonly baselines?: ScenarioBaselines | undefined;
  /** The PVCs that only the source's Pods kept. */
  readonly deletedPvcs?: readonly KubeObject[] | undefined;
}

interface Move {
  readonly scenario: ScenarioName;
  /** The UID of its DRExecution. */
  readonly execution: string;
}

const keyOf = ({ scenario }: Move): string => `${recordPrefix(RECORDS.reading, scenario)}latest.json`;

/** Pod specs can hold secrets, so nothing is saved without a recovery key. @throws StoreError, KubeError */
export async function saveReading(
  store: Store,
  move: Move,
  { baselines, deletedPvcs }: Reading,
  signal: AbortSignal,
): Promise<void> {
  const key = await currentKey(store, signal);
  if (key === undefined) return;
  const fields = Object.entries(baselines ?? {}).map(([name, value]) => [
    name,
    value instanceof Map ? [...value] : value,
  ]);
  const plain = jsonFile({ baselines: baselines && Object.fromEntries(fields), deletedPvcs });
  const encrypted = Buffer.from(await encrypt(plain, key)).toString('base64');
  await writeRecord(store, RECORDS.reading, keyOf(move), { execution: move.execution, encrypted }, signal);
}

/** @throws StoreError, KubeError */
export async function savedReading(store: Store, move: Move, signal: AbortSignal): Promise<Reading> {
  const record = await readRecord(store, RECORDS.reading, keyOf(move), signal);
  const keyring = await store.keyring?.(signal);
  if (record?.execution !== move.execution || keyring === undefined) return {};
  const plain = await decrypt(Buffer.from(record.encrypted, 'base64'), keyring.keys);
  return saved.safeParse(parseJson(plain)).data ?? {};
}
