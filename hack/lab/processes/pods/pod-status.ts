/** Computes the status that a kubelet would write for a Pod that is never restarted. */
import { type Container, type ContainerState, containersOf, type Pod } from './pod.ts';

/** The kubelet's limits for a termination message taken from the log. */
const MESSAGE_BYTES = 2048;
const MESSAGE_LINES = 80;
/** The exit code of a container that was killed or whose node was lost. */
const KILLED = 137;

export const WAITING: ContainerState = { waiting: { reason: 'PodInitializing' } };

/**
 * @param states the states of `containersOf(pod)`, in the same order
 * @param now a Kubernetes timestamp
 */
export function podStatus(pod: Pod, states: readonly ContainerState[], now: string): object {
  const initContainers = pod.spec.initContainers.length;
  const reports = containersOf(pod).map(({ name, image }, index) => {
    const state = states[index] ?? WAITING;
    const running = 'running' in state;
    const ready = running || (index < initContainers && succeeded(state));
    return { name, image, imageID: '', restartCount: 0, ready, started: running, state };
  });
  const phase = phaseOf(states);
  const condition = (type: string, holds: boolean) => ({
    type,
    status: holds ? 'True' : 'False',
    lastTransitionTime: now,
  });
  return {
    phase,
    initContainerStatuses: reports.slice(0, initContainers),
    containerStatuses: reports.slice(initContainers),
    conditions: [
      condition('Initialized', states.slice(0, initContainers).every(succeeded)),
      condition('ContainersReady', phase === 'Running'),
      condition('Ready', phase === 'Running'),
    ],
  };
}

/** Builds the terminated state. With `FallbackToLogsOnError`, the message of a failure is the tail of `output`. */
export function terminated(
  container: Pick<Container, 'terminationMessagePolicy'>,
  exitCode: number,
  output: Buffer,
): { readonly exitCode: number; readonly reason: string; readonly message?: string } {
  if (exitCode === 0) return { exitCode, reason: 'Completed' };
  if (container.terminationMessagePolicy !== 'FallbackToLogsOnError') return { exitCode, reason: 'Error' };
  const lines = output
    .subarray(-MESSAGE_BYTES)
    .toString('utf8')
    .split(/(?<=\n)/);
  return { exitCode, reason: 'Error', message: lines.slice(-MESSAGE_LINES).join('') };
}

/** Returns the states after a region outage, in which the first unfinished container is marked as killed. */
export function lost(states: readonly ContainerState[]): readonly ContainerState[] {
  const firstUnfinished = states.findIndex((state) => !('terminated' in state));
  if (firstUnfinished === -1) return states;
  const reason = 'ContainerStatusUnknown';
  const message = 'The container ended with its region.';
  return states.with(firstUnfinished, { terminated: { exitCode: KILLED, reason, message } });
}

function phaseOf(states: readonly ContainerState[]): 'Pending' | 'Running' | 'Succeeded' | 'Failed' {
  if (states.some((state) => 'terminated' in state && !succeeded(state))) return 'Failed';
  if (states.every(succeeded)) return 'Succeeded';
  const last = states.at(-1);
  return last !== undefined && 'running' in last ? 'Running' : 'Pending';
}

function succeeded(state: ContainerState): boolean {
  return 'terminated' in state && state.terminated.exitCode === 0;
}
