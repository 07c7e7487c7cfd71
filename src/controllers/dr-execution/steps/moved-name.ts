/**
 * A planned move goes back when a name could not be moved. But an earlier try may have moved it without the journal
 * learning so, and going back would then close the region that users are sent to: so its Service is asked first.
 */
import { announcedNames } from '../../../dns/external-dns.ts';
import type { Observation } from '../../../domain/execution/reducer.ts';
import type { Cluster } from '../../../kube/cluster.ts';
import { KubeError } from '../../../kube/errors.ts';
import type { ScenarioName } from '../../../replication/scenario.ts';

interface MovingName {
  readonly scenario: ScenarioName;
  readonly hostname: string;
  /** That it is to answer with. */
  readonly region: string;
}

/** What the try showed; `applied` in place of a setback when the name has moved, or nobody can tell. */
export async function unlessMoved(
  tried: Promise<Observation>,
  { scenario, hostname, region }: MovingName,
  objective: Cluster,
  signal: AbortSignal,
): Promise<Observation> {
  const seen = await tried.catch(toldAs('blocked'));
  if (seen.kind !== 'blocked' && seen.kind !== 'failed') return seen;
  return announcedNames(objective, scenario, signal).then(
    (names): Observation =>
      names.some((name) => name.hostname === hostname && name.region === region)
        ? { ...seen, kind: 'applied' }
        : seen,
    toldAs('applied'),
  );
}

const toldAs =
  (kind: 'blocked' | 'applied') =>
  (error: unknown): Observation => {
    if (!(error instanceof KubeError)) throw error;
    return { kind, message: error.message };
  };
