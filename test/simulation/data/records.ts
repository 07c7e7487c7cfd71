/** The objects of a modelled repository. Each is JSON, and its `kind` is the folder in which restic keeps it. */
import { hash } from 'node:crypto';
import { z } from 'zod';
import { parseJson } from '../../../src/api/fields.ts';

const storedFile = z.object({ content: z.string(), bytes: z.number(), modifiedAt: z.number() });

const record = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('config') }),
  z.looseObject({ kind: z.literal('keys'), passwordDigest: z.string() }),
  z.object({ kind: z.literal('data'), content: z.string(), bytes: z.number() }),
  z.object({ kind: z.literal('index'), packs: z.array(z.string()) }),
  z.object({
    kind: z.literal('locks'),
    nonce: z.number(),
    time: z.number(),
    hostname: z.string(),
    isExclusive: z.boolean(),
  }),
  z.object({
    kind: z.literal('snapshots'),
    nonce: z.number(),
    time: z.number(),
    point: z.string(),
    owner: z.string(),
    replaces: z.string().optional(),
    replacedBy: z.string().optional(),
    overlayOf: z.string().optional(),
    /** The pack that stands for the directory listings. */
    tree: z.string(),
    /** All packs that it needs, including `tree`. */
    packs: z.array(z.string()),
    files: z.array(z.tuple([z.string(), storedFile])).transform((entries) => new Map(entries)),
  }),
]);

export type NewRecord = z.input<typeof record>;
export type StoredRecord = z.output<typeof record>;
export type Kind = StoredRecord['kind'];
export type RecordOf<K extends Kind> = Extract<StoredRecord, { kind: K }>;

export const digestOf = (value: unknown): string => hash('sha256', JSON.stringify(value));

interface Parsed {
  readonly digest: string;
  readonly record: StoredRecord | undefined;
}

/** Hashes and parses each body once. */
export class RecordCache {
  readonly #parsed = new WeakMap<Uint8Array, Parsed>();

  parse(body: Uint8Array): Parsed {
    const known = this.#parsed.get(body);
    if (known !== undefined) return known;
    const { data } = record.safeParse(parseJson(Buffer.from(body).toString()));
    const parsed = { digest: hash('sha256', body), record: data };
    this.#parsed.set(body, parsed);
    return parsed;
  }
}
