/** Ends a task with a failure that the operator can explain. */
import type { MoverFailure } from '../domain/data/mover/task.ts';

export class MoverError extends Error {
  override readonly name = 'MoverError';
  readonly failure: MoverFailure;

  constructor(cause: MoverFailure) {
    super(cause.detail);
    this.failure = cause;
  }
}
