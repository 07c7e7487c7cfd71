/** Recognises a lasting refusal of the bucket in restic's errors. restic itself would retry the write for 15 minutes. */
import { failure, type MoverFailure } from '../domain/data/mover/task.ts';

const RETRIED_WRITE = /^Save\(<(.+?)>\) returned error, retrying after \S+ (.*)$/;
/** restic prints the server's message, or its code if it has none. */
const FULL =
  /quota|insufficient ?(storage|capacity)|storage ?(full|cap)|is full|free (drive|disk)|no space left/i;
const NO_ANSWER = /"https?:\/\/|timeout|connection|EOF/i;
/** restic doubles its pause, so these take a few seconds and about a minute. */
const ATTEMPTS = { full: 3, other: 7 };

/** @returns a function that takes the errors of one run, and answers once a file was refused too often */
export function refusalCounter(): (error: string) => MoverFailure | undefined {
  const attempts = new Map<string, number>();
  return (error) => {
    const [, file, answer = ''] = RETRIED_WRITE.exec(error) ?? [];
    if (file === undefined || NO_ANSWER.test(answer)) return undefined;
    const count = (attempts.get(file) ?? 0) + 1;
    attempts.set(file, count);
    if (FULL.test(answer)) return count < ATTEMPTS.full ? undefined : failure('BucketFull', answer);
    return count < ATTEMPTS.other
      ? undefined
      : failure('ResticFailed', `the bucket refuses writes: ${answer}`);
  };
}
