/** Recognises damage to a repository in restic's errors. restic has the same exit code for an unreachable bucket. */
import { failure, type MoverFailure } from '../domain/data/mover/task.ts';

const LOST =
  /config or key \w+ is damaged|invalid data in config file, too short|invalid key file, data too short/;
const DAMAGED: readonly RegExp[] = [
  /pack \w+: (does not exist|unexpected file size)/,
  // Of an expired session, S3 says that "the access key ID you provided does not exist".
  /<data\/\w+>.*((?<!provided )does not exist|doesn't exist|no such file|BlobNotFound|too short|InvalidRange|not satisfiable)/s,
  /ciphertext verification failed|nonce is invalid|invalid data returned|unexpected pack id/,
  /not found in (the )?(repository|index)|[Uu]nknown blob|is not known; the repository/,
  /packs from index missing|Data seems to be missing/,
];

/** @returns undefined if the error may have another cause */
export function damageIn(error: string): MoverFailure | undefined {
  if (LOST.test(error)) return failure('RepositoryLost', error);
  return DAMAGED.some((pattern) => pattern.test(error)) ? failure('RepositoryDamaged', error) : undefined;
}

interface ReadResult {
  readonly code: number | null;
  readonly damage: MoverFailure | undefined;
  readonly stopped: MoverFailure | undefined;
}

/** A reader takes no lock, so a prune can move data that it was about to read. Only damage shows twice. */
export async function confirmingDamage<Run extends ReadResult>(read: () => Promise<Run>): Promise<Run> {
  const first = await read();
  return first.code !== 0 && first.damage !== undefined && first.stopped === undefined ? read() : first;
}
