/**
 * Sends a check's HTTP request to a Service through the API server. On overlay networks, a NetworkPolicy cannot
 * recognise the API server, so a DR test then sends the request from its helper Pod.
 */
import { arrayAt, fieldsAt, numberAt, textAt } from '../api/fields.ts';
import type { KubeObject } from '../api/object.ts';
import { HELPER_NAME } from '../domain/dr-test/isolation-helper.ts';
import { millis, seconds } from '../domain/time.ts';
import type { Cluster, ServiceRequest, ServiceResponse } from '../kube/cluster.ts';
import { KubeError } from '../kube/errors.ts';
import { getOne } from '../kube/requests.ts';
import { MAX_RESPONSE_BYTES } from '../kube/service-proxy.ts';
import { listEndpointSlices } from './endpoint-slices.ts';
import { listHelperPods } from './verify-isolation.ts';

/** How long the API server is given if the helper can take over. A blocked request is dropped, not refused. */
const PROXY_TIME = seconds(10);

/** Prints the status and the body in base64. Like the API server's proxy, it does not verify certificates. */
const CLIENT = `
const { scheme, body, ...options } = JSON.parse(process.argv[1]);
const request = require('node:' + scheme).request({ ...options, rejectUnauthorized: false }, async (response) => {
  let content = Buffer.alloc(0);
  for await (const chunk of response) {
    content = Buffer.concat([content, chunk]).subarray(0, ${MAX_RESPONSE_BYTES});
    if (content.length === ${MAX_RESPONSE_BYTES}) break;
  }
  process.stdout.write(response.statusCode + ' ' + content.toString('base64'), () => process.exit(0));
});
request.on('timeout', () => request.destroy(new Error('no response in time')));
request.on('error', (error) => { console.error(error.message); process.exit(1); }).end(body);
`;

/** @param helperNamespace undefined outside an isolated DR test. @throws KubeError */
export async function requestService(
  wanted: ServiceRequest,
  helperNamespace: string | undefined,
  target: Cluster,
  signal: AbortSignal,
): Promise<ServiceResponse> {
  const key = { namespace: wanted.namespace, name: wanted.service };
  const ports = arrayAt(await getOne(target, { group: '', kind: 'Service' }, key, signal), 'spec', 'ports');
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
  const options = JSON.stringify({ ...endpoint, scheme, method, path, headers: all, body, timeout });
  // Kubernetes does not expand variables in an exec command, so the options arrive unchanged.
  const command = ['node', '-e', CLIENT, options];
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
