/** Whether a lost region is still silent: asked once for all scenarios that wait for it, which may be hundreds. */
import { between, type Clock, millis, seconds, type Tick } from '../../../domain/time.ts';
import type { Clusters } from '../../../kube/cluster.ts';
import { DeadlineExceededError, withinDeadline } from '../../../kube/deadline.ts';
import { KubeError } from '../../../kube/errors.ts';

const REMEMBERED = millis(500);
const PATIENCE = seconds(2);

export function silenceOf(
  clusters: Pick<Clusters, 'region'>,
  clock: Clock,
): (region: string) => Promise<boolean> {
  const asked = new Map<string, { readonly at: Tick; readonly answer: Promise<boolean> }>();
  const ask = async (region: string): Promise<boolean> => {
    const access = clusters.region(region);
    if (access.kind === 'unavailable') return true;
    try {
      // It is of no one scenario, so nothing but its deadline ends it.
      await withinDeadline(clock, PATIENCE, new AbortController().signal, (bounded) =>
        access.cluster.raw('/version', bounded, { attempts: 1 }),
      );
      return false;
    } catch (error) {
      if (error instanceof KubeError) return error.code === 'Unreachable';
      if (error instanceof DeadlineExceededError) return true;
      throw error;
    }
  };
  return (region) => {
    const last = asked.get(region);
    if (last !== undefined && between(last.at, clock.tick()) < REMEMBERED) return last.answer;
    const answer = ask(region);
    asked.set(region, { at: clock.tick(), answer });
    return answer;
  };
}
