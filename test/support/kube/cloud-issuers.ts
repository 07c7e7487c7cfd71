/** Loopback stand-ins for the token services of AWS, Google and Microsoft, written from their documented protocols. */
import { createHash, createHmac } from 'node:crypto';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { text } from 'node:stream/consumers';
import { arrayAt, numberAt, parseJson } from '../../../src/api/fields.ts';
import { startServer } from './api-server.ts';

export const POD_KEY = { accessKeyId: 'POD', secretAccessKey: 'secret-of-POD' };
export const POD_TOKEN = 'token-of-the-pod';
export const ROLE = 'arn:aws:iam::111122223333:role/west';
export const GOOGLE_ACCOUNT = 'west@project.iam.gserviceaccount.com';
export const TENANT = '11111111-1111-1111-1111-111111111111';
export const CLIENT = '22222222-2222-2222-2222-222222222222';
export const EXPIRY = '2026-06-01T00:10:00Z';
const SESSION_TOKEN = 'session+/=';

type Answer = readonly [status: number, body: string | object];

export async function startIssuers() {
  const plain = createServer((request, response) => void respond(request, response));
  await new Promise<void>((resolve) => plain.listen(0, '127.0.0.1', resolve));
  const secure = await startServer((_, request, response) => void respond(request, response));
  return {
    http: `http://127.0.0.1:${numberAt(plain.address(), 'port')}`,
    https: `https://127.0.0.1:${secure.port}`,
    close: async () => {
      plain.close().closeAllConnections();
      await secure.close();
    },
  };
}

async function respond(request: IncomingMessage, response: ServerResponse): Promise<void> {
  const service = request.url === '/' ? sts : request.url?.startsWith('/v1/') ? iamCredentials : entra;
  const [status, body] = service(request, await text(request));
  response.writeHead(status, { 'content-type': typeof body === 'string' ? 'text/xml' : 'application/json' });
  response.end(typeof body === 'string' ? body : JSON.stringify(body));
}

function sts({ headers }: IncomingMessage, body: string): Answer {
  const form = new URLSearchParams(body);
  const isAllowed =
    headers.authorization?.includes('Credential=POD/') &&
    form.get('Action') === 'AssumeRole' &&
    form.get('RoleArn') === ROLE &&
    Number(form.get('DurationSeconds')) >= 900;
  const credentials = `<AccessKeyId>ROLE</AccessKeyId><SecretAccessKey>secret-of-ROLE</SecretAccessKey><SessionToken>${SESSION_TOKEN}</SessionToken><Expiration>${EXPIRY}</Expiration>`;
  return isAllowed
    ? [
        200,
        `<AssumeRoleResponse><AssumeRoleResult><Credentials>${credentials}</Credentials></AssumeRoleResult></AssumeRoleResponse>`,
      ]
    : [
        403,
        '<ErrorResponse><Error><Code>AccessDenied</Code><Message>denied</Message></Error></ErrorResponse>',
      ];
}

function iamCredentials({ url, headers }: IncomingMessage, body: string): Answer {
  const isAllowed =
    headers.authorization === `Bearer ${POD_TOKEN}` &&
    url === `/v1/projects/-/serviceAccounts/${GOOGLE_ACCOUNT}:generateAccessToken`;
  const hasEmail = arrayAt(parseJson(body), 'scope').includes(
    'https://www.googleapis.com/auth/userinfo.email',
  );
  return isAllowed
    ? [200, { accessToken: `token-of-${hasEmail ? GOOGLE_ACCOUNT : '1234'}`, expireTime: EXPIRY }]
    : [403, { error: { code: 403, status: 'PERMISSION_DENIED', message: 'denied' } }];
}

function entra({ url = '', headers }: IncomingMessage, body: string): Answer {
  const base = `https://${headers.host}/${TENANT}`;
  if (url === `/${TENANT}/v2.0/.well-known/openid-configuration`)
    return [
      200,
      {
        issuer: `${base}/v2.0`,
        token_endpoint: `${base}/oauth2/v2.0/token`,
        authorization_endpoint: `${base}/oauth2/v2.0/authorize`,
        jwks_uri: `${base}/discovery/v2.0/keys`,
      },
    ];
  const form = new URLSearchParams(body);
  const required = {
    grant_type: 'client_credentials',
    client_id: CLIENT,
    client_assertion_type: 'urn:ietf:params:oauth:client-assertion-type:jwt-bearer',
    client_assertion: POD_TOKEN,
    scope: '6dae42f8-4368-4678-94ff-3960e28e3630/.default',
  };
  return url.startsWith(`/${TENANT}/oauth2/v2.0/token`) &&
    Object.entries(required).every(([key, value]) => form.get(key) === value)
    ? [200, { token_type: 'Bearer', expires_in: 3599, access_token: `token-of-${CLIENT}` }]
    : [401, { error: 'invalid_client', error_description: 'denied' }];
}

const EKS_PARAMETERS =
  /^(Action|Version|X-Amz-(Algorithm|Credential|Date|Expires|Security-Token|SignedHeaders))$/;
const sha256 = (content: string): string => createHash('sha256').update(content).digest('hex');

/** Checks a token as EKS and STS do, without the SDK's signer. @returns the access key that signed it for this cluster */
export function eksCaller(token: string, cluster: string): string | undefined {
  const [, encoded = ''] = /^k8s-aws-v1\.([\w-]+)$/.exec(token) ?? [];
  const { host, pathname, searchParams: query } = new URL(Buffer.from(encoded, 'base64url').toString());
  const signature = query.get('X-Amz-Signature');
  query.delete('X-Amz-Signature');
  query.sort();
  const [key, ...scope] = query.get('X-Amz-Credential')?.split('/') ?? [];
  const headers = `host:${host}\nx-k8s-aws-id:${cluster}\n`;
  const request = ['GET', pathname, query.toString(), headers, 'host;x-k8s-aws-id', sha256('')].join('\n');
  const signed = ['AWS4-HMAC-SHA256', query.get('X-Amz-Date'), scope.join('/'), sha256(request)].join('\n');
  const expected = [...scope, signed].reduce(
    (secret, part) => createHmac('sha256', secret).update(part).digest(),
    Buffer.from(`AWS4secret-of-${key}`),
  );
  const isValid =
    host === `${scope[2]}.${scope[1]}.amazonaws.com` &&
    query.get('Action') === 'GetCallerIdentity' &&
    Number(query.get('X-Amz-Expires')) <= 900 &&
    query.get('X-Amz-Security-Token') === (key === 'ROLE' ? SESSION_TOKEN : null) &&
    [...query.keys()].every((name) => EKS_PARAMETERS.test(name)) &&
    signature === expected.toString('hex');
  return isValid ? key : undefined;
}
