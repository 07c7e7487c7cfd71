/** Evaluates the readiness of live objects as a restore does, and waits for a given result. */
import { expect } from 'vitest';
import { DeadlineError, waitFor } from '../../../hack/harness/wait.ts';
import type { LabCluster } from '../../../hack/lab/types.ts';
import type { KubeObject } from '../../../src/api/object.ts';
import { readinessContext } from '../../../src/controllers/dr-execution/steps/readiness-context.ts';
import { readinessOf } from '../../../src/domain/graph/readiness.ts';
import type { Readiness } from '../../../src/domain/graph/types.ts';
import { compiledReadiness, type UserReadiness } from '../../../src/domain/graph/user-rules/compile.ts';
import { connect } from '../connect.ts';

export interface ReadinessChecker {
  judge(kind: string, name: string): Promise<Readiness>;
  /** Waits until the object's readiness is `expected`. Every earlier result must have been `progressing`. */
  expectBecomes(kind: string, name: string, expected: Readiness['kind']): Promise<Readiness>;
  /**
   * Asserts that the object stays `progressing` for several times as long as it would normally take to become ready.
   * @param why a pattern to wait for in the message, which may appear later. By default, any message matches.
   */
  expectStaysProgressing(kind: string, name: string, why?: RegExp): Promise<Readiness>;
  close(): Promise<void>;
}

export async function readinessChecker(
  cluster: LabCluster,
  namespace: string,
  rules: readonly UserReadiness[] = [],
): Promise<ReadinessChecker> {
  const target = await connect(cluster);
  const compiled = compiledReadiness(rules);
  const judge = async (kind: string, name: string): Promise<Readiness> => {
    const text = await cluster.kubectl(['-n', namespace, 'get', kind, name, '-o', 'json']);
    const live: KubeObject = JSON.parse(text);
    const signal = AbortSignal.timeout(30_000);
    const source = { target, rules: compiled, manifest: { objects: [] } };
    return readinessOf(live, await readinessContext([live], source, signal));
  };
  return {
    judge,
    async expectBecomes(kind, name, expected) {
      const before: Readiness['kind'][] = [];
      const end = await waitFor({ what: `${kind} ${name} to be ${expected}`, seconds: 180 }, async () => {
        const readiness = await judge(kind, name);
        if (readiness.kind === expected) return readiness;
        before.push(readiness.kind);
        return undefined;
      });
      expect(before.filter((state) => state !== 'progressing')).toEqual([]);
      return end;
    },
    async expectStaysProgressing(kind, name, why = /(?:)/) {
      const changed = waitFor({ what: 'any other state', seconds: 8, every: 500 }, async () => {
        const readiness = await judge(kind, name);
        return readiness.kind === 'progressing' ? undefined : readiness;
      });
      await expect(changed).rejects.toThrow(DeadlineError);
      return waitFor({ what: `${kind} ${name} to report ${why.source}`, seconds: 120 }, async () => {
        const readiness = await judge(kind, name);
        const isOther = readiness.kind !== 'progressing';
        return isOther || why.test(readiness.message) ? readiness : undefined;
      });
    },
    close: () => target.close(),
  };
}
