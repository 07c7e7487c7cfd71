/** A proxy in front of a lab's API server that lets one write succeed, and then resets the client's connection. */
import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { Agent, createServer, request } from 'node:https';
import { load } from 'js-yaml';
import { createAuthority, issueServer } from '../../../hack/lab/pki/certificate.ts';
import { arrayAt, fieldsAt, numberAt, textAt } from '../../../src/api/fields.ts';

const DAY = 86_400_000;

/**
 * @param kubeconfig must have a token, because the proxy terminates TLS
 * @param isMeant selects the requests of which the first that creates an object loses its response
 */
export async function startLossyProxy(kubeconfig: string, isMeant: (request: IncomingMessage) => boolean) {
  const config = fieldsAt(load(kubeconfig));
  const [entry] = arrayAt(config, 'clusters');
  const upstream = textAt(entry, 'cluster', 'server');
  const ca = textAt(entry, 'cluster', 'certificate-authority-data');
  if (upstream === undefined || ca === undefined) throw new Error('the kubeconfig has no server or no CA');
  const agent = new Agent({ ca: atob(ca), keepAlive: true });
  const validity = { notBefore: Date.now() - DAY, notAfter: Date.now() + DAY };
  const authority = createAuthority('proxy-authority', validity);
  const { key, certificate } = issueServer(
    authority,
    { commonName: 'proxy' },
    { names: [], addresses: ['127.0.0.1'] },
    validity,
  );
  let hasLostResponse = false;
  const server = createServer({ key, cert: certificate }, (incoming, outgoing) => {
    const { method, url: path, headers } = incoming;
    const reset = () => outgoing.destroy();
    const forwarded = request(upstream, { method, path, headers, agent }, (response) => {
      if (!hasLostResponse && response.statusCode === 201 && isMeant(incoming)) {
        hasLostResponse = true;
        reset();
        return;
      }
      // A watch may send no event for a long time.
      outgoing.writeHead(response.statusCode ?? 502, response.headers).flushHeaders();
      response.on('error', reset).pipe(outgoing);
    });
    outgoing.on('close', () => forwarded.destroy());
    incoming.pipe(forwarded.on('error', reset));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const cluster = {
    server: `https://127.0.0.1:${numberAt(server.address(), 'port')}`,
    'certificate-authority-data': btoa(authority.certificate),
  };
  return {
    kubeconfig: JSON.stringify({ ...config, clusters: [{ name: textAt(entry, 'name'), cluster }] }),
    hasLostResponse: () => hasLostResponse,
    close: () => {
      server.close().closeAllConnections();
      agent.destroy();
    },
  };
}
