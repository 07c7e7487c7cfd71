/** Creates an Inspect execution with the user's credentials and reads its result, for the CLI and the console. */
import { text } from 'node:stream/consumers';
import { generateX25519Identity, identityToRecipient } from 'age-encryption';
import { z } from 'zod';
import { arrayAt, at, parseJson, textAt } from '../../api/fields.ts';
import { API_VERSION, dnsLabel, objectName } from '../../api/v1alpha1/common.ts';
import { drExecutionSpec, drExecutionStatus } from '../../api/v1alpha1/dr-execution.ts';
import { type DownloadAddress, inspect } from '../../api/v1alpha1/dr-execution-control.ts';
import { between, type Clock, millis, minutes } from '../../domain/base/time.ts';
import { isEndPhase } from '../../domain/records/journal/ended.ts';
import type { StreamedResponse, Transport } from '../../system/kube/client/transport.ts';
import { keyText } from '../../system/kube/controller/reconciler.ts';
import type { GetLocal } from '../../system/probes/network.ts';
import { describeError } from '../../system/runtime/log.ts';
import { decryptChunks } from '../../system/store/age.ts';
import { InspectError } from './error.ts';

export const inspection = z.object({
  namespace: dnsLabel,
  scenario: objectName,
  recoveryPoint: drExecutionSpec.shape.recoveryPoint,
  inspect: inspect.omit({ recipient: true }),
});

export interface Client {
  readonly getLocal: GetLocal;
  readonly transport: Pick<Transport, 'relay'>;
  readonly clock: Clock;
  /** Called before each poll. */
  readonly whileWaiting?: () => Promise<void>;
  readonly signal: AbortSignal;
}

const POLL_INTERVAL = millis(200);
const TIMEOUT = minutes(1);

/** @throws InspectError, KubeError, also after it has yielded data, which must then be discarded */
export async function* readInspection(
  { namespace, ...request }: z.infer<typeof inspection>,
  client: Client,
): AsyncIterable<Uint8Array> {
  const { clock, signal } = client;
  const secret = await generateX25519Identity();
  const recipient = await identityToRecipient(secret);
  const review = await call(client, '/apis/authentication.k8s.io/v1/selfsubjectreviews', {
    apiVersion: 'authentication.k8s.io/v1',
    kind: 'SelfSubjectReview',
  });
  const spec = {
    ...request,
    kind: 'Inspect',
    inspect: { ...request.inspect, recipient },
    requestedBy: textAt(review, 'status', 'userInfo', 'username'),
  };
  const executions = `/apis/${API_VERSION}/namespaces/${namespace}/drexecutions`;
  const created = await call(client, executions, {
    apiVersion: API_VERSION,
    kind: 'DRExecution',
    metadata: { generateName: `${request.scenario}-inspect-` },
    spec,
  });
  let [problem, isFetched, since] = [
    'the operator did not respond: run kubectl dr doctor',
    false,
    clock.tick(),
  ];
  while (between(since, clock.tick()) < TIMEOUT) {
    await client.whileWaiting?.();
    await clock.sleep(POLL_INTERVAL, signal);
    // A console user needs `list` on executions, and may lack `get`.
    const [execution] = arrayAt(
      await call(client, `${executions}?fieldSelector=metadata.name=${textAt(created, 'metadata', 'name')}`),
      'items',
    );
    const { phase, message = '', download } = drExecutionStatus.safeParse(at(execution, 'status')).data ?? {};
    if (isEndPhase(phase))
      throw new InspectError(phase === 'Succeeded' ? 'the result was lost on its way: try again' : message);
    if (download === undefined || isFetched) continue;
    const { status, body } = await open(download, textAt(created, 'metadata', 'uid') ?? '', client);
    if (status === 403)
      throw new InspectError(
        `${await messageIn(body)}. An administrator can add your group to the chart value downloads.groups`,
      );
    if (status !== 200) {
      // Only the leader listens, so the next attempt may succeed.
      problem = `cannot get the result from port ${download.port} of the operator: ${await messageIn(body)}`;
      continue;
    }
    try {
      return yield* decryptChunks(body, [{ id: recipient, secret }]);
    } catch (error) {
      // The status will have the cause.
      [problem, isFetched, since] = [
        `the transfer was interrupted (${describeError(error)}): try again`,
        true,
        clock.tick(),
      ];
    }
  }
  throw new InspectError(problem);
}

async function open(
  { service, port }: DownloadAddress,
  uid: string,
  { transport, getLocal, signal }: Client,
): Promise<Pick<StreamedResponse, 'status' | 'body'>> {
  if (service !== undefined) {
    const path = `/api/v1/namespaces/${service.namespace}/services/${service.name}/proxy/${uid}`;
    return transport.relay(
      { verb: 'get', method: 'GET', path, kind: 'Service', name: keyText(service), repeat: 'once' },
      signal,
    );
  }
  return getLocal(port, `/${uid}`, signal).catch((cause: unknown) => {
    throw new InspectError(
      'the operator runs without --download-service, and cannot be reached on this machine',
      { cause },
    );
  });
}

async function messageIn(body: AsyncIterable<Uint8Array>): Promise<string> {
  const answer = await text(body);
  return textAt(parseJson(answer), 'message') ?? answer;
}

async function call({ transport, signal }: Client, path: string, object?: object): Promise<unknown> {
  const sent =
    object === undefined
      ? ({ verb: 'list', method: 'GET' } as const)
      : ({
          verb: 'create',
          method: 'POST',
          body: { contentType: 'application/json', text: JSON.stringify(object) },
        } as const);
  const { status, body } = await transport.relay(
    { ...sent, path, kind: 'DRExecution', repeat: 'once' },
    signal,
  );
  if (status >= 300) throw new InspectError(await messageIn(body));
  return parseJson(await text(body));
}
