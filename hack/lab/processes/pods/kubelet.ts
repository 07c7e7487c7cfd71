/**
 * A minimal kubelet for the Pods that must really run: DR test probes and movers. It starts scheduled Pods
 * and kills deleted ones. All of them stop with their region.
 */
import { rmSync } from 'node:fs';
import type { CloudLoop } from '../cloud.ts';
import { type Pod, podSchema } from './pod.ts';
import { type PodHost, podDirectory, runPod } from './run-pod.ts';

interface Run {
  /** Resolves when none of its processes and files is left. */
  end(): Promise<void>;
}

/** @param label one of `RUN_LABELS` */
export function kubeletFor(label: string, host: PodHost): CloudLoop {
  /** Keyed by UID. A finished run is kept until its Pod is deleted, so that it does not run twice. */
  const runs = new Map<string, Run>();
  const end = async (uids: readonly string[]) => {
    await Promise.all(uids.map(async (uid) => runs.get(uid)?.end()));
    for (const uid of uids) runs.delete(uid);
  };
  return {
    path: `/api/v1/pods?labelSelector=${encodeURIComponent(label)}`,
    settle: async (items) => {
      const pods = items.map((item) => podSchema.parse(item)).filter(isWanted);
      const wanted = new Set(pods.map(({ metadata }) => metadata.uid));
      await end([...runs.keys()].filter((uid) => !wanted.has(uid)));
      for (const pod of pods.filter(isUnfinished)) {
        if (!runs.has(pod.metadata.uid)) runs.set(pod.metadata.uid, begin(host, pod));
      }
    },
    stop: () => end([...runs.keys()]),
  };
}

function begin(host: PodHost, pod: Pod): Run {
  const ending = new AbortController();
  const running = runPod(host, pod, ending.signal);
  return {
    end: async () => {
      ending.abort();
      await running;
      rmSync(podDirectory(host, pod), { recursive: true, force: true });
    },
  };
}

function isWanted({ metadata }: Pod): boolean {
  return metadata.deletionTimestamp === undefined;
}

function isUnfinished({ spec, status }: Pod): boolean {
  return spec.nodeName !== undefined && status?.phase !== 'Succeeded' && status?.phase !== 'Failed';
}
