/**
 * Explains why the Pods of a workload are not ready. The application's logs and the commands of its probes are not
 * quoted, because they may contain credentials. Pure.
 */
import { arrayAt, at, fieldsAt, numberAt, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { truncate } from '../../../api/truncate.ts';
import { describeCondition } from '../../graph/readiness/verdict.ts';
import { labelsAt, matches, selectorAt } from '../../objects/labels.ts';
import { conditionOf, eventsFor } from '../../objects/status.ts';

const MAX_QUOTED = 240;
const quoted = (text: string): string => truncate(text.replaceAll(/\s+/g, ' ').trim(), MAX_QUOTED);

/**
 * Describes one unready Pod, preferably one that has crashed, because the others may be waiting for it.
 * @param pods those in the workload's namespace
 * @param warnings the Warning Events in that namespace
 */
export function whyPodsAreUnready(
  workload: KubeObject,
  pods: readonly KubeObject[],
  warnings: readonly KubeObject[],
): string | undefined {
  const unready = podsOfWorkload(workload, pods).filter(
    (pod) => conditionOf(pod, 'Ready')?.status !== 'True' && textAt(pod, 'status', 'phase') !== 'Succeeded',
  );
  const pod = unready.find((one) => lastExit(unreadyContainer(one)) !== undefined) ?? unready[0];
  // The controller reports a Pod that it cannot create in an Event about the workload.
  const events = eventsFor(pod ?? workload, warnings);
  // The Pod's own condition reports this for as long as it is true.
  const event = events.findLast((one) => textAt(one, 'reason') !== 'FailedScheduling');
  const parts = [
    pod && `Pod ${pod.metadata.name}: ${podProblem(pod)}`,
    event && `last Event: ${quoted(`${textAt(event, 'reason')}: ${textAt(event, 'message') ?? ''}`)}`,
  ].filter((part) => part !== undefined);
  return parts.length === 0 ? undefined : parts.join('; ');
}

/**
 * Whether a program of the workload has started and fails, as opposed to waiting for a node, a volume or an image.
 * @param isOverdue whether a running container has had enough time to become ready
 */
export const hasFailingProgram = (
  workload: KubeObject,
  pods: readonly KubeObject[],
  isOverdue: boolean,
): boolean =>
  podsOfWorkload(workload, pods)
    .map(unreadyContainer)
    .some((status) => {
      const ended = terminationOf(status);
      return ended === undefined
        ? isOverdue && fieldsAt(status, 'state', 'running') !== undefined
        : textAt(ended, 'reason') !== 'OOMKilled';
    });

export function podsOfWorkload(workload: KubeObject, pods: readonly KubeObject[]): readonly KubeObject[] {
  if (workload.kind === 'Pod') return [workload];
  const selector =
    workload.kind === 'ReplicationController'
      ? { matchLabels: labelsAt(workload, 'spec', 'selector') }
      : selectorAt(workload, 'spec', 'selector');
  return pods.filter(({ metadata }) => selector !== undefined && matches(selector, metadata.labels ?? {}));
}

const unreadyContainer = (pod: KubeObject): unknown =>
  [...arrayAt(pod, 'status', 'initContainerStatuses'), ...arrayAt(pod, 'status', 'containerStatuses')].find(
    (status) => at(status, 'ready') !== true && numberAt(status, 'state', 'terminated', 'exitCode') !== 0,
  );

export function podProblem(pod: KubeObject): string {
  if (pod.metadata.deletionTimestamp !== undefined) return 'is terminating';
  const scheduled = conditionOf(pod, 'PodScheduled');
  if (scheduled?.status === 'False')
    return `is not scheduled: ${quoted(describeCondition(scheduled, 'no node fits'))}`;
  const status = unreadyContainer(pod);
  if (status === undefined)
    return quoted(
      textAt(pod, 'status', 'message') ?? conditionOf(pod, 'Ready')?.message ?? 'has not started',
    );
  const name = textAt(status, 'name');
  const container = [...arrayAt(pod, 'spec', 'initContainers'), ...arrayAt(pod, 'spec', 'containers')].find(
    (one) => textAt(one, 'name') === name,
  );
  const facts = [currentState(status, container), lastExit(status)].filter((fact) => fact !== undefined);
  return `container ${name} ${facts.join(' and ')}`;
}

function currentState(status: unknown, container: unknown): string | undefined {
  if (fieldsAt(status, 'state', 'terminated') !== undefined) return undefined;
  if (fieldsAt(status, 'state', 'running') === undefined)
    return `is waiting (${textAt(status, 'state', 'waiting', 'reason') ?? 'no reason reported'})`;
  const kind = at(status, 'started') === false ? 'startup' : 'readiness';
  const probe = fieldsAt(container, `${kind}Probe`);
  return probe === undefined
    ? 'is still running'
    : `has not passed its ${kind} probe (${describeProbe(probe)})`;
}

function describeProbe(probe: unknown): string {
  const handler = ['httpGet', 'tcpSocket', 'grpc'].find((name) => fieldsAt(probe, name) !== undefined);
  if (handler === undefined) return 'exec';
  return `${handler} on port ${numberAt(probe, handler, 'port') ?? textAt(probe, handler, 'port')}`;
}

const terminationOf = (status: unknown) =>
  fieldsAt(status, 'state', 'terminated') ?? fieldsAt(status, 'lastState', 'terminated');

function lastExit(status: unknown): string | undefined {
  const ended = terminationOf(status);
  if (ended === undefined) return undefined;
  return `last exited with code ${numberAt(ended, 'exitCode')} (${textAt(ended, 'reason') ?? 'Error'})`;
}
