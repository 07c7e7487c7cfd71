/**
 * `make bench-drill`: how long two tests of a recovery point take, one after the other, beside
 * a failover of the same point on the same clusters. Ends with 1 when the limit is passed.
 */
import { startLab } from '../../hack/lab/lab.ts';
import type { Lab } from '../../hack/lab/types.ts';
import type { DRExecutionSpec, DRExecutionStatus } from '../../src/api/v1alpha1/dr-execution.ts';
import { systemClock } from '../../src/clock.ts';
import { nativeEngine } from '../../src/replication/native.ts';
import { connect, quiet } from '../e2e/connect.ts';
import { directoryStore } from '../support/store/directory-store.ts';
import { type Figure, print, withinLimits } from './figures.ts';
import { type MeasureExecution, scenarioToMeasure } from './restore-execution.ts';
import { mixedLoad, PER_WORKLOAD, pointOf } from './restore-load.ts';
import { installCrds } from './restore-rates.ts';

/** Of the second test, beside the failover. */
const LIMIT = 1.3;
const NAMESPACE = 'load';

/** In seconds, from the creation. */
interface Times {
  /** To the report. */
  readonly total: number;
  /** The same without what only a test has: the probe of its isolation, and the removal by Kubernetes. */
  readonly shared: number;
  /** To the last object written, without the probe: what comes then is mostly waiting for Kubernetes. */
  readonly written: number;
  readonly probe: number;
  readonly removal: number;
}

/** Without NetworkPolicies, which a test leaves out: it is to write as much as the failover. */
const loadOf = (count: number) =>
  mixedLoad(NAMESPACE, (count * PER_WORKLOAD) / (PER_WORKLOAD - 1)).filter(
    ({ kind }) => kind !== 'NetworkPolicy',
  );

async function measure(lab: Lab, count: number): Promise<readonly Figure[]> {
  const [recovery, objective] = await Promise.all([connect(lab.recovery), connect(lab.objective)]);
  await installCrds(lab, objective);
  const engine = nativeEngine({ store: directoryStore(lab.directory), clock: systemClock, log: quiet });
  const objects = loadOf(count);
  const execute = await scenarioToMeasure({ objective, recovery }, engine, NAMESPACE, (scenario) =>
    pointOf(NAMESPACE, scenario, objects),
  );
  const first = await timesOf('Test', execute);
  const second = await timesOf('Test', execute);
  const failover = await timesOf('Failover', execute);
  await Promise.all([recovery.close(), objective.close()]);
  return figuresOf(first, second, failover);
}

async function timesOf(kind: DRExecutionSpec['kind'], execute: MeasureExecution): Promise<Times> {
  const { status, ...measured } = await execute(kind);
  if (status.phase !== 'Succeeded') throw new Error(`the ${kind} has failed: ${status.message}`);
  console.log(`${kind}: ${status.report?.objectsRestored} objects restored`);
  const [total, written, probe] = [measured.total / 1000, measured.written / 1000, measured.probed / 1000];
  const removal = removalOf(status);
  return { total, shared: total - probe - removal, written: written - probe, probe, removal };
}

/** In seconds. */
function removalOf({ steps = [] }: DRExecutionStatus): number {
  const { startedAt, finishedAt } = steps.find(({ kind }) => kind === 'Cleanup') ?? {};
  if (startedAt === undefined || finishedAt === undefined) return 0;
  return (Date.parse(finishedAt) - Date.parse(startedAt)) / 1000;
}

function figuresOf(first: Times, second: Times, failover: Times): readonly Figure[] {
  const inSeconds = (what: string, value: number): Figure => ({ what, value, unit: 's' });
  const ofTest = (what: string, times: Times): readonly Figure[] => [
    inSeconds(`${what}, from its creation to its report`, times.total),
    inSeconds('  of which the probe of its isolation', times.probe),
    inSeconds('  of which the removal by Kubernetes', times.removal),
    inSeconds('  without these two', times.shared),
    inSeconds('  to the last object written, without the probe', times.written),
  ];
  const ratio = (what: string, of: keyof Times): Figure => ({
    what,
    value: second[of] / failover[of],
    unit: 'x',
  });
  return [
    ...ofTest('first test', first),
    ...ofTest('second test', second),
    inSeconds('failover, from its creation to its report', failover.total),
    inSeconds('  to the last object written', failover.written),
    ratio('second test / failover', 'total'),
    { ...ratio('  without probe and removal', 'shared'), limit: LIMIT },
    { ...ratio('  to the last object written', 'written'), limit: LIMIT },
  ];
}

const [count = 2000] = process.argv.slice(2).map(Number);
const lab = await startLab({ progress: (line) => console.log(line) });
try {
  const figures = await measure(lab, count);
  print(figures);
  process.exitCode = withinLimits(figures) ? 0 : 1;
} finally {
  await lab.stop();
}
