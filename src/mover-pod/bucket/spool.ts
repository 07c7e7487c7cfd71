/** Lines in a scratch file, for lists that may not fit into memory. */
import { appendFileSync, createReadStream } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';

const BUFFER_CHARACTERS = 16_384;

export class Spool {
  readonly path: string;
  #waiting = '';
  #count = 0;

  constructor(scratch: string, name: string) {
    this.path = join(scratch, name);
  }

  get count(): number {
    return this.#count;
  }

  add(line: string): void {
    this.#count += 1;
    this.#waiting += `${line}\n`;
    if (this.#waiting.length > BUFFER_CHARACTERS) this.flush();
  }

  flush(): void {
    appendFileSync(this.path, this.#waiting);
    this.#waiting = '';
  }

  async *batches(size: number): AsyncGenerator<readonly string[]> {
    if (this.#count === 0) return;
    this.flush();
    const batch: string[] = [];
    for await (const line of createInterface({ input: createReadStream(this.path) }))
      if (batch.push(line) >= size) yield batch.splice(0);
    if (batch.length > 0) yield batch;
  }

  async lines(): Promise<readonly string[]> {
    for await (const batch of this.batches(this.#count)) return batch;
    return [];
  }
}

/** A reader also ends lines at two Unicode characters that JSON allows. */
export const lineOf = (value: unknown): string =>
  JSON.stringify(value).replaceAll(
    /[\u2028\u2029]/g,
    (character) => `\\u${character.charCodeAt(0).toString(16)}`,
  );
