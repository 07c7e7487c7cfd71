/** Reads from a lab cluster as its administrator without starting kubectl, whose startup dominates the cost of polling. */
import { readFile } from 'node:fs/promises';
import type { IncomingMessage } from 'node:http';
import { get } from 'node:https';
import { text } from 'node:stream/consumers';
import { load } from 'js-yaml';
import { z } from 'zod';
import type { Cluster } from '../lab/types.ts';

const TIMEOUT_MILLIS = 30_000;

const pem = z.string().transform((data) => Buffer.from(data, 'base64'));
const adminKubeconfig = z.object({
  clusters: z.tuple([
    z.object({ cluster: z.object({ server: z.string(), 'certificate-authority-data': pem }) }),
  ]),
  users: z.tuple([z.object({ user: z.object({ 'client-certificate-data': pem, 'client-key-data': pem }) })]),
});

/** Returns the response body. @throws Error unless the status is 200 */
export async function readPath({ kubeconfig }: Pick<Cluster, 'kubeconfig'>, path: string): Promise<string> {
  const { clusters, users } = adminKubeconfig.parse(load(await readFile(kubeconfig, 'utf8')));
  const [{ cluster }, { user }] = [clusters[0], users[0]];
  const options = {
    ca: cluster['certificate-authority-data'],
    cert: user['client-certificate-data'],
    key: user['client-key-data'],
    signal: AbortSignal.timeout(TIMEOUT_MILLIS),
  };
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    get(`${cluster.server}${path}`, options, resolve).on('error', reject);
  });
  const body = await text(response);
  if (response.statusCode !== 200) throw new Error(`GET ${path} returned ${response.statusCode}: ${body}`);
  return body;
}

/** Returns the JSON of one of Antipode's objects or, without a name, of their list. */
export const readOwn = (
  objective: Pick<Cluster, 'kubeconfig'>,
  plural: 'drscenarios' | 'drexecutions' | 'drpolicies',
  namespace: string,
  name?: string,
): Promise<string> =>
  readPath(
    objective,
    `/apis/antipode.dev/v1alpha1/namespaces/${namespace}/${plural}${name === undefined ? '' : `/${name}`}`,
  );
