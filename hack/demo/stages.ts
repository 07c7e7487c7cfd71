/** Prints the demo's story in chapters and stages. Details appear only with `VERBOSE=1`, or when their stage fails. */

export interface Stages {
  readonly chapter: (title: string) => void;
  /** Runs one stage, after printing its title and the time since the demo began. */
  readonly stage: <T>(title: string, work: () => Promise<T>) => Promise<T>;
  /** Prints a result, or another program's output, below the stage's title. */
  readonly say: (text: string) => void;
  /** Like `say`, for a detail. */
  readonly detail: (text: string) => void;
  /** For the lab's progress. Only a compilation is announced, because it takes minutes. */
  readonly progress: (line: string) => void;
  /** The time since the demo began, as `m:ss`. */
  readonly total: () => string;
}

export class StageError extends Error {
  override readonly name = 'StageError';
  readonly code = 'StageFailed';
  readonly stage: string;

  constructor(stage: string, cause: unknown) {
    super(cause instanceof Error ? cause.message : String(cause), { cause });
    this.stage = stage;
  }
}

const DETAILS_ON_FAILURE = 30;

export function createStages(write: (line: string) => void, isVerbose: boolean): Stages {
  const begun = performance.now();
  const total = (): string => {
    const seconds = Math.round((performance.now() - begun) / 1000);
    return `${Math.floor(seconds / 60)}:${String(seconds % 60).padStart(2, '0')}`;
  };
  const linesOf = (text: string): string[] => text.trimEnd().split('\n');
  const say = (text: string): void => {
    for (const line of linesOf(text)) write(`        ${line}`.trimEnd());
  };
  let hidden: string[] = [];
  const detail = (text: string): void => {
    if (isVerbose) say(text);
    else hidden = [...hidden, ...linesOf(text)].slice(-DETAILS_ON_FAILURE);
  };
  return {
    chapter: (title) => write(`\n== ${title}`),
    async stage(title, work) {
      hidden = [];
      write(`${total().padStart(6)}  ${title}`);
      try {
        return await work();
      } catch (error) {
        hidden.forEach(say);
        throw error instanceof StageError ? error : new StageError(title, error);
      }
    },
    say,
    detail,
    progress: (line) => (/: building |Compiling it instead|another build/.test(line) ? say : detail)(line),
    total,
  };
}
