/** Samples the status, both regions and DNS about once a second, and writes a row wherever the application runs. */
import { existsSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';
import { askAuthority } from '../../hack/harness/dns.ts';
import type { LabCluster } from '../../hack/lab/types.ts';
import { hostnameOf } from './application.ts';
import type { Execution, RegionSample, Sample, Write } from './history.ts';
import { readClaims, readExecutions } from './observe-objective.ts';
import { observeRegion, type WriteRequest } from './observe-region.ts';
import type { Site } from './site.ts';

const INTERVAL_MILLIS = 1000;

export interface Recorder {
  readonly samples: readonly Sample[];
  readonly writes: readonly Write[];
  executions(): readonly Execution[];
  /** The region that status last reported as active. */
  activeRegion(): string | undefined;
  /** Takes an additional sample, and makes the requested writes. */
  sample(request?: WriteRequest): Promise<Sample>;
  /**
   * Waits for a new sample that `accept` returns true for.
   * @returns false if there is none within `seconds`
   */
  until(seconds: number, accept: (sample: Sample) => boolean | Promise<boolean>): Promise<boolean>;
  /** @throws the error that stopped the sampling, if any */
  stop(): Promise<void>;
}

export const isOperatorRunning = ({ antipode }: Site): boolean =>
  existsSync(`/proc/${antipode.operator().pid}`);

export function startRecorder(site: Site, name: string): Recorder {
  const samples: Sample[] = [];
  const writes: Write[] = [];
  let executions: readonly Execution[] = [];
  const objective = site.api(site.lab.objective);

  const readObjective = async (): Promise<Pick<Sample, 'claims' | 'objectiveError'>> => {
    try {
      const [claims, found] = await Promise.all([readClaims(objective, name), readExecutions(objective)]);
      // A restored etcd has lost executions whose results are still checked.
      const isLost = (old: Execution): boolean =>
        old.finishedAt !== undefined &&
        !found.some((now) => now.name === old.name && now.finishedAt === old.finishedAt);
      executions = [...executions.filter(isLost), ...found];
      return { claims };
    } catch (error) {
      return { objectiveError: String(error) };
    }
  };
  const readRegion = async (region: LabCluster, request: WriteRequest): Promise<[string, RegionSample]> => [
    region.name,
    await observeRegion(site.api(region), name, request, (write) => writes.push(write)).catch(
      (error: unknown) => ({ pods: 0, error: String(error) }),
    ),
  ];
  const take = async (request: WriteRequest): Promise<Sample> => {
    const at = Date.now();
    const [reported, regions, dns = []] = await Promise.all([
      readObjective(),
      Promise.all(site.regions.map((region) => readRegion(region, request))),
      askAuthority(site.lab.dns.server, hostnameOf(site, name)),
    ]);
    const taken = {
      at,
      ...reported,
      hasOperator: isOperatorRunning(site),
      regions: Object.fromEntries(regions),
      dns,
    };
    samples.push(taken);
    return taken;
  };

  // Samples run one at a time, because each row depends on the one before it. A failure rejects all later samples.
  let last: Promise<unknown> = Promise.resolve();
  const sample = (request: WriteRequest = { rows: 1 }): Promise<Sample> => {
    const next = last.then(() => take(request));
    last = next;
    return next;
  };
  const stopped = new AbortController();
  const background = Promise.allSettled([
    (async () => {
      while (!stopped.signal.aborted) {
        if (Date.now() - (samples.at(-1)?.at ?? 0) >= INTERVAL_MILLIS) await sample();
        await pause(INTERVAL_MILLIS / 4);
      }
    })(),
  ]);
  return {
    samples,
    writes,
    executions: () => executions,
    activeRegion: () => samples.findLast(({ claims }) => claims !== undefined)?.claims?.activeRegion,
    sample,
    until: async (seconds, accept) => {
      const deadline = Date.now() + seconds * 1000;
      while (!(await accept(await sample()))) {
        if (Date.now() > deadline) return false;
        await pause(INTERVAL_MILLIS * 0.7);
      }
      return true;
    },
    stop: async () => {
      stopped.abort();
      await background;
      await last;
    },
  };
}
