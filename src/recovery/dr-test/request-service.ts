/**
 * Sends a check's HTTP request to a Service through the API server. On overlay networks, a NetworkPolicy cannot
 * recognise the API server, so a DR test then sends the request from its helper Pod.
 */

import { arrayAt, fieldsAt, numberAt, textAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { millis, seconds } from '../../domain/base/time.ts';
import { SEND_REQUEST_PROGRAM } from '../../domain/executions/dr-test/embedded-programs.ts';
import type { HelperRequest } from '../../domain/executions/dr-test/program-contract.ts';
import { HELPER_NAME } from '../../domain/objects/own-names.ts';
import { MAX_RESPONSE_BYTES } from '../../system/kube/client/service-proxy.ts';
import type { Cluster, ServiceRequest, ServiceResponse } from '../../system/kube/cluster.ts';
import { listEndpointSlices } from '../../system/kube/endpoint-slices.ts';
import { KubeError } from '../../system/kube/errors.ts';
import { getOne } from '../../system/kube/requests.ts';
import { SERVICES } from '../../system/kube/resource-types.ts';
import { listHelperPods } from './verify-isolation.ts';

/** How long the API server is given if the helper can take over. A blocked request is dropped, not refused. */
const PROXY_TIME = seconds(10);

/** @param helperNamespace undefined outside an isolated DR test. @throws KubeError */
export async function requestService(
  wanted: ServiceRequest,
  helperNamespace: string | undefined,
  target: Cluster,
  signal: AbortSignal,
): Promise<ServiceResponse> {
  const key = { namespace: wanted.namespace, name: wanted.service };
  const ports = arrayAt(await getOne(target, SERVICES, key, signal), 'spec', 'ports');
  const port = ports.find((one) =>
    wanted.port === undefined
      ? ports.length === 1
      : [textAt(one, 'name'), String(numberAt(one, 'port'))].includes(wanted.port),
  );
  // Without a port, the API server accepts only one that has no name.
  const request = { ...wanted, port: wanted.port ?? textAt(port, 'name') };
  if (helperNamespace === undefined || port === undefined) return target.proxyToService(request, signal);
  try {
    return await target.proxyToService(
      { ...request, timeout: millis(Math.min(request.timeout, PROXY_TIME)) },
      signal,
    );
  } catch (error) {
    if (!(error instanceof KubeError) || error.denial !== undefined) throw error;
    const [helper] = await listHelperPods(helperNamespace, target, signal);
    const endpoint = await readyEndpoint(request, textAt(port, 'name') ?? '', target, signal);
    if (helper === undefined || endpoint === undefined) throw error;
    const response = await requestFrom(helper, endpoint, request, target, signal);
    if (typeof response !== 'string') return response;
    const message = `${error.message}; from the DR test's helper Pod: ${response}`;
    throw new KubeError(error.code, message, { cluster: target.name });
  }
}

interface Endpoint {
  readonly host: string;
  readonly port: number;
}

/** Chooses a Pod as the API server does, which also works for a headless Service. @throws KubeError */
async function readyEndpoint(
  { namespace, service }: ServiceRequest,
  portName: string,
  target: Cluster,
  signal: AbortSignal,
): Promise<Endpoint | undefined> {
  for (const slice of await listEndpointSlices(target, namespace, service, signal)) {
    const named = arrayAt(slice, 'ports').find((one) => (textAt(one, 'name') ?? '') === portName);
    const ready = arrayAt(slice, 'endpoints').find((one) => fieldsAt(one, 'conditions')?.['ready'] !== false);
    const [[host], port] = [arrayAt(ready, 'addresses'), numberAt(named, 'port')];
    if (typeof host === 'string' && port !== undefined) return { host, port };
  }
  return undefined;
}

/** @returns the response, or why there is none */
async function requestFrom(
  { metadata: { namespace = '', name } }: KubeObject,
  endpoint: Endpoint,
  { scheme, method, path, headers, body, timeout }: ServiceRequest,
  target: Cluster,
  signal: AbortSignal,
): Promise<ServiceResponse | string> {
  // Node.js treats header names as case-insensitive, and the last one wins.
  const all = { ...(body !== undefined && { 'content-type': 'application/json' }), ...headers };
  const options: HelperRequest = {
    ...endpoint,
    scheme,
    method,
    path,
    headers: all,
    body,
    timeout,
    maxResponseBytes: MAX_RESPONSE_BYTES,
  };
  // Kubernetes does not expand variables in an exec command, so the options arrive unchanged.
  const command = ['node', '-e', SEND_REQUEST_PROGRAM, JSON.stringify(options)];
  const exec = { container: HELPER_NAME, command, timeout, maxOutputBytes: 2 * MAX_RESPONSE_BYTES };
  try {
    const result = await target.exec({ namespace, name }, exec, signal);
    if (result.kind === 'not-started') return result.message;
    if (result.kind === 'timed-out') return 'no response in time';
    if (result.code !== 0) return result.output;
    const [status, content = ''] = result.output.split(' ');
    return { status: Number(status), text: Buffer.from(content, 'base64').toString() };
  } catch (error) {
    if (!(error instanceof KubeError)) throw error;
    return error.message;
  }
}
