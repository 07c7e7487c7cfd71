/** Reads whether the operator is running, and warns if it is not. A failed read never fails the command. */
import type { KubeObject } from '../../api/object.ts';
import { between, seconds } from '../../domain/base/time.ts';
import {
  type Liveness,
  type LivenessFacts,
  leasesToRead,
  livenessOf,
  staleNotice,
  UNVERIFIED,
} from '../../domain/executions/liveness/liveness.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { KubeError } from '../../system/kube/errors.ts';
import { LEASES, REGIONS, SCENARIOS } from '../../system/kube/resource-types.ts';
import { orError } from '../../system/runtime/deadline.ts';
import type { CliContext } from '../context.ts';
import { line } from '../output/table.ts';

/** Ages are displayed in seconds, so a larger skew would be misleading. */
export const MAX_CLOCK_SKEW = seconds(10);
const RECHECK_INTERVAL = seconds(10);

interface Scope {
  /** Whose scenarios to read if there are no readable regions. Default: all. */
  readonly namespace?: string | undefined;
  readonly operatorNamespace?: string | undefined;
}

export interface ReadLiveness {
  readonly liveness: Liveness;
  readonly facts: LivenessFacts;
  readonly isClockOff?: boolean;
  /** Why a Lease could not be read. */
  readonly failure: KubeError | undefined;
}

export async function readLiveness(
  objective: Cluster,
  { namespace, operatorNamespace }: Scope,
  { clock, signal }: Pick<CliContext, 'clock' | 'signal'>,
): Promise<ReadLiveness> {
  const time = await orError(objective.time(signal), KubeError);
  if (time instanceof KubeError) {
    const facts = { now: clock.now(), leases: [], regions: [], scenarios: [] };
    return { liveness: livenessOf(facts), facts, failure: time };
  }
  const now = time ?? clock.now();
  const isClockOff = Math.abs(now - clock.now()) > MAX_CLOCK_SKEW;
  const list = async (type: typeof REGIONS): Promise<readonly KubeObject[]> => {
    const scope = type.namespaced && namespace !== undefined ? { namespace } : {};
    const found = await orError(objective.list(type, scope, signal), KubeError);
    return found instanceof KubeError ? [] : found.items;
  };
  const regions = await list(REGIONS);
  const read = await Promise.all(
    leasesToRead(regions, operatorNamespace).map((key) =>
      orError(objective.get(LEASES, key, signal), KubeError),
    ),
  );
  const leases = read.flatMap((one) => (one instanceof KubeError ? [] : (one ?? [])));
  const facts = { now, leases, regions, scenarios: regions.length === 0 ? await list(SCENARIOS) : [] };
  const failure = read.find((one) => one instanceof KubeError);
  return { liveness: livenessOf(facts), facts, isClockOff, failure };
}

/** @returns the empty string unless an operator is stale */
export function staleBanner(liveness: Liveness, program: string): string {
  const notice = staleNotice(liveness, program);
  if (notice === undefined) return '';
  const steps = notice.steps.map(({ purpose, command }) => `${purpose}: ${command}`);
  return `${[`STALE: ${notice.message}.`, notice.consequence, ...steps].map(line).join('\n  ')}\n`;
}

const unverifiedNotes = ({ liveness, failure }: ReadLiveness): readonly string[] =>
  liveness.state === 'Unknown' && failure !== undefined ? [`${UNVERIFIED}: ${failure.message}`] : [];

/** Other reasons to doubt what a view shows. */
export const livenessNotes = (read: ReadLiveness): readonly string[] => [
  ...unverifiedNotes(read),
  ...(read.isClockOff
    ? [
        "the local clock differs from the API server's, so ages and data loss may be wrong: synchronise both with NTP",
      ]
    : []),
];

/** For a command that waits. Call the result at each poll: it reports when an operator stops or returns. */
export function livenessMonitor(objective: Cluster, scope: Scope, cli: CliContext): () => Promise<void> {
  let checkedAt = cli.clock.tick();
  let reported = '';
  let hasNoted = false;
  return async () => {
    if (between(checkedAt, cli.clock.tick()) < RECHECK_INTERVAL) return;
    const read = await readLiveness(objective, scope, cli);
    checkedAt = cli.clock.tick();
    const [note] = unverifiedNotes(read);
    if (note !== undefined && !hasNoted) cli.stderr(`note: ${line(note)}\n`);
    hasNoted ||= note !== undefined;
    const { state, operators } = read.liveness;
    const stale = operators.flatMap((one) => (one.state === 'Stale' ? `/${one.shard ?? ''}` : [])).join();
    if (state === 'Unknown' || stale === reported) return;
    reported = stale;
    cli.stderr(state === 'Live' ? 'The operator is running again.\n' : staleBanner(read.liveness, cli.name));
  };
}
