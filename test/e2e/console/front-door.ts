/** What stands in front of a team's console: an OIDC issuer, and an ingress that ends TLS. Both listen on loopback. */
import { generateKeyPairSync, sign } from 'node:crypto';
import { once } from 'node:events';
import { type RequestListener, request } from 'node:http';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { createAuthority, issueServer } from '../../../hack/lab/pki/certificate.ts';
import { INGRESS_HOST } from '../../console/browser.ts';

const DAY = 86_400_000;
const AUDIENCE = 'kubernetes';

async function serveTls(listener: RequestListener) {
  const validity = { notBefore: Date.now() - DAY, notAfter: Date.now() + DAY };
  const authority = createAuthority('front-door', validity);
  const hosts = { names: [INGRESS_HOST], addresses: ['127.0.0.1'] };
  const { certificate: cert, key } = issueServer(authority, { commonName: INGRESS_HOST }, hosts, validity);
  const server = createServer({ cert, key }, listener).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const close = (): void => {
    server.closeAllConnections();
    server.close();
  };
  return { port: (server.address() as AddressInfo).port, authority: authority.certificate, close };
}

export async function startIssuer() {
  const { publicKey, privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
  const keys = [{ ...publicKey.export({ format: 'jwk' }), kid: 'one', alg: 'RS256', use: 'sig' }];
  const { port, authority, close } = await serveTls(({ url: path, headers }, response) => {
    const issuer = `https://${headers.host}`;
    const discovery = {
      issuer,
      jwks_uri: `${issuer}/keys`,
      id_token_signing_alg_values_supported: ['RS256'],
    };
    response.setHeader('content-type', 'application/json');
    response.end(JSON.stringify(path === '/keys' ? { keys } : discovery));
  });
  const url = `https://127.0.0.1:${port}`;
  const encoded = (part: object): string => Buffer.from(JSON.stringify(part)).toString('base64url');
  return {
    close,
    /** The entry for the API server's AuthenticationConfiguration. */
    trust: {
      issuer: { url, certificateAuthority: authority, audiences: [AUDIENCE] },
      claimMappings: {
        username: { claim: 'sub', prefix: 'oidc:' },
        groups: { claim: 'groups', prefix: 'oidc:' },
      },
    },
    /** An ID token that is valid for an hour, unless the claims say otherwise. */
    token(claims: object): string {
      const exp = Math.floor(Date.now() / 1000) + 3600;
      const content = `${encoded({ alg: 'RS256', kid: 'one' })}.${encoded({ iss: url, aud: AUDIENCE, exp, ...claims })}`;
      return `${content}.${sign('sha256', Buffer.from(content), privateKey).toString('base64url')}`;
    },
  };
}

/**
 * Forwards requests to a local port, and keeps their Host, as ingress controllers do.
 * @param token makes it an authenticating proxy, which sends this token for every user
 */
export async function startIngress(backend: number, token?: string) {
  const { port, close } = await serveTls((incoming, response) => {
    const { method, url: path } = incoming;
    const headers = {
      ...incoming.headers,
      'x-forwarded-proto': 'https',
      ...(token && { authorization: `Bearer ${token}` }),
    };
    const forwarded = request({ host: '127.0.0.1', port: backend, method, path, headers }, (answer) => {
      response.writeHead(answer.statusCode ?? 502, answer.headers).flushHeaders();
      answer.on('error', () => response.destroy()).pipe(response);
    });
    forwarded.on('error', () => {
      if (response.headersSent) response.destroy();
      else response.writeHead(502, { 'content-type': 'text/html' }).end('<h1>502 Bad Gateway</h1>');
    });
    response.on('close', () => forwarded.destroy());
    incoming.pipe(forwarded);
  });
  return { url: `https://${INGRESS_HOST}:${port}`, close };
}
