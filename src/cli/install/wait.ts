/** The progress output and the waits of `install` and `uninstall`. */
import type { KubeObject } from '../../api/object.ts';
import { formatDuration, type Millis, seconds } from '../../domain/base/time.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { findOne, MAX_PARALLEL_REQUESTS } from '../../system/kube/requests.ts';
import { inParallel } from '../../system/runtime/parallel.ts';
import { pollUntil } from '../../system/runtime/poll.ts';
import type { CliContext } from '../context.ts';
import { line } from '../output/table.ts';
import { InstallError } from './error.ts';

export interface Run extends CliContext {
  /** For each wait. */
  readonly timeout: Millis;
}

export const progress = ({ stderr }: CliContext, text: string): void => stderr(`${line(text)}\n`);

const REPORT_INTERVAL = seconds(30);

/**
 * Polls until nothing is outstanding, and shows what a long wait is for.
 * @param outstanding describes what is still missing
 * @throws InstallError after the timeout, and what `outstanding` throws
 */
export async function waitUntil(run: Run, outstanding: () => Promise<string | undefined>): Promise<void> {
  let reported = { at: 0, text: '' };
  await pollUntil({ clock: run.clock, interval: seconds(1) }, run.signal, async (elapsed) => {
    const text = await outstanding();
    if (text === undefined) return true;
    if (elapsed >= run.timeout)
      throw new InstallError(
        `after ${formatDuration(run.timeout)}, ${text}. Run this command again to continue`,
      );
    if (elapsed - reported.at >= REPORT_INTERVAL && text !== reported.text) {
      progress(run, `  ${text}`);
      reported = { at: elapsed, text };
    }
    return undefined;
  });
}

export const describe = ({ kind, metadata: { namespace, name } }: KubeObject): string =>
  `${kind} ${namespace === undefined ? '' : `${namespace}/`}${name}`;

/** The stored form of a manifest. @throws KubeError */
export const liveObject = (cluster: Cluster, object: KubeObject, signal: AbortSignal) =>
  findOne(cluster, object, object.metadata, signal);

/** Deletes the objects kind by kind, and waits until they are gone. @throws InstallError, KubeError */
export async function removeAll(cluster: Cluster, objects: readonly KubeObject[], run: Run): Promise<void> {
  for (const alike of Map.groupBy(objects, ({ kind }) => kind).values())
    await inParallel(alike, MAX_PARALLEL_REQUESTS, async (object) => {
      const type = await cluster.typeFor(object, run.signal);
      if (type !== undefined) await cluster.remove(type, object.metadata, run.signal);
    });
  await inParallel(objects, MAX_PARALLEL_REQUESTS, (object) =>
    waitUntil(run, async () =>
      (await liveObject(cluster, object, run.signal)) === undefined
        ? undefined
        : `${describe(object)} is still being deleted in ${cluster.name}: check its finalizers`,
    ),
  );
}
