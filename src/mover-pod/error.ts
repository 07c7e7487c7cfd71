/** Ends a task with a failure that the operator can explain. */
import { failure, type MoverFailure } from '../domain/data/mover/task.ts';

export class MoverError extends Error {
  override readonly name = 'MoverError';
  readonly failure: MoverFailure;

  constructor(cause: MoverFailure) {
    super(cause.detail);
    this.failure = cause;
  }
}

/** An error of the disk or the file server says nothing about the bucket. @throws an error of any other kind */
export function asUnreadable(error: unknown, volume: string): MoverFailure {
  if (error instanceof MoverError) return error.failure;
  if (!(error instanceof Error && 'syscall' in error)) throw error;
  return failure('Unreadable', error.message.replace(volume, ''));
}
