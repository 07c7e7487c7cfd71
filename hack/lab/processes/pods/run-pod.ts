/** Runs a Pod's containers in order and reports each state change, retrying until the API server accepts it. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { HELPER_ADDRESS } from '../../../../src/domain/executions/dr-test/program-contract.ts';
import type { ApiClient } from '../api-client.ts';
import { logFailure } from '../cloud.ts';
import type { Component, Launcher } from '../component.ts';
import { type AttachServer } from './attach.ts';
import { commandOf, environmentOf, withoutNetwork } from './container.ts';
import { withImage } from './image.ts';
import { type ContainerContext, mountVolumes, terminationMessage } from './mounts.ts';
import { type ContainerState, containersOf, type Pod, reportedStates } from './pod.ts';
import { lost, podStatus, terminated, WAITING } from './pod-status.ts';
import { isEgressForbidden } from './policies.ts';
import { serviceNetwork } from './service-network.ts';

export interface PodHost {
  readonly api: ApiClient;
  readonly apiPort: number;
  readonly launcher: Launcher;
  readonly attach: AttachServer;
  /** Contains one directory for each Pod that the kubelet tracks. */
  readonly directory: string;
  /** The log file for failures. */
  readonly logPath: string;
}

/** Nothing listens there, so a real kubelet cannot pull from it either. */
const ABSENT_REGISTRY = 'localhost:1/';
const RETRY_MS = 500;
/** The state that container runtimes report for a process that failed to start. */
const NOT_STARTED = { exitCode: 128, reason: 'StartError' };

/**
 * Resolves when the Pod's final status is reported, or when the signal aborts and its processes have exited.
 * A Pod that had already started is not restarted. It is reported as lost.
 */
export async function runPod(host: PodHost, pod: Pod, signal: AbortSignal): Promise<void> {
  const report = (states: readonly ContainerState[]) =>
    retryUntilDone(host, signal, () => reportStatus(host.api, pod, podStatus(pod, states, now())));
  const before = reportedStates(pod);
  if (before.length > 0) return report(lost(before));
  const directory = podDirectory(host, pod);
  const containers = containersOf(pod);
  if (containers.some(({ image }) => image.startsWith(ABSENT_REGISTRY)))
    return report([{ waiting: { reason: 'ErrImagePull' } }]);
  let states: readonly ContainerState[] = containers.map(() => WAITING);
  for (const [index, container] of containers.entries()) {
    const startedAt = now();
    const end = await runContainer(host, { pod, container, directory }, signal, () => {
      states = states.with(index, { running: { startedAt } });
      return report(states);
    });
    if (signal.aborted) return;
    states = states.with(index, { terminated: { ...end, startedAt, finishedAt: now() } });
    await report(states);
    if (end.exitCode !== 0) return;
  }
}

/** Returns the directory in which the Pod's containers run and write their logs. */
export function podDirectory({ directory }: PodHost, { metadata }: Pod): string {
  return join(directory, metadata.uid);
}

async function runContainer(
  host: PodHost,
  place: ContainerContext,
  signal: AbortSignal,
  onStarted: () => Promise<void>,
): Promise<ReturnType<typeof terminated>> {
  const { namespace } = place.pod.metadata;
  const isolated = await retryUntilDone(host, signal, () => isEgressForbidden(host.api, namespace));
  await retryUntilDone(host, signal, () => mountVolumes(host.api, place));
  if (isolated === undefined) return NOT_STARTED;
  let component: Component;
  try {
    const image = await withImage(place.container, place.pod.metadata.name);
    const usesServices = image.env.some(({ name }) => name === HELPER_ADDRESS);
    const network = usesServices ? await serviceNetwork(host.api, namespace, isolated) : [];
    const container = { ...image, env: [...image.env, ...network] };
    const command = commandOf(container);
    const words = isolated ? await withoutNetwork(command) : command;
    const start = (prefix: readonly string[]) =>
      launch(host, { ...place, container }, [...prefix, ...words], signal);
    component = container.stdin === true ? host.attach.withStdin(place.directory, start) : start([]);
  } catch (error) {
    return { ...NOT_STARTED, message: error instanceof Error ? error.message : String(error) };
  }
  const kill = () => void component.kill();
  signal.addEventListener('abort', kill, { once: true });
  await onStarted();
  const exitCode = await component.ended;
  signal.removeEventListener('abort', kill);
  const end = terminated(place.container, exitCode, readFileSync(component.logPath));
  const message = terminationMessage(place);
  return message === undefined ? end : { ...end, message };
}

function launch(
  { launcher, apiPort }: PodHost,
  { pod, container, directory }: ContainerContext,
  [executable = '', ...args]: readonly string[],
  signal: AbortSignal,
): Component {
  const environment = environmentOf(container, apiPort);
  // A process that started after the abort would never be killed.
  signal.throwIfAborted();
  return launcher.launch({
    name: `${pod.metadata.namespace}/${pod.metadata.name}/${container.name}`,
    executable,
    arguments: args,
    environment,
    logPath: join(directory, `${container.name}.log`),
    directory,
  });
}

/** @throws Error if the API server rejects the update, unless the Pod was deleted or replaced */
async function reportStatus(api: ApiClient, { metadata }: Pod, status: object): Promise<void> {
  const path = `/api/v1/namespaces/${metadata.namespace}/pods/${metadata.name}/status`;
  const patch = { metadata: { uid: metadata.uid }, status };
  // A strategic merge keeps other conditions, such as the scheduler's.
  const answer = await api.send('PATCH', path, patch, 'application/strategic-merge-patch+json');
  if (answer.status >= 300 && answer.status !== 404 && answer.status !== 409) throw new Error(answer.text);
}

/** Retries `work` until it succeeds. @returns undefined if the signal aborts first */
async function retryUntilDone<T>(
  { logPath }: PodHost,
  signal: AbortSignal,
  work: () => Promise<T>,
): Promise<T | undefined> {
  while (!signal.aborted) {
    try {
      return await work();
    } catch (error) {
      logFailure(logPath, 'Pods', error);
      await pause(RETRY_MS, undefined, { signal }).catch(() => undefined);
    }
  }
  return undefined;
}

function now(): string {
  return `${new Date().toISOString().slice(0, 19)}Z`;
}
