import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { OAuth2Client } from 'google-auth-library';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { SERVER_CERTIFICATE } from '../../../../test/support/kube/certificates.ts';
import {
  CLIENT,
  EXPIRY,
  eksCaller,
  GOOGLE_ACCOUNT,
  POD_KEY,
  POD_TOKEN,
  ROLE,
  startIssuers,
  TENANT,
} from '../../../../test/support/kube/cloud-issuers.ts';
import { instant, minutes } from '../../../domain/base/time.ts';
import { describeError } from '../../runtime/log.ts';
import type { TokenRequest } from './region-logins.ts';
import { tokenIssuer } from './system-tokens.ts';

const now = instant(Date.parse('2026-06-01T00:00:00Z'));
const EKS = { provider: 'EKS', clusterARN: 'arn:aws:eks:eu-west-1:111122223333:cluster/west' } as const;
let issuers: Awaited<ReturnType<typeof startIssuers>>;
let directory: string;

beforeAll(async () => {
  // With other values, the SDKs would use a proxy, or look up their region at a metadata server.
  vi.stubEnv('NO_PROXY', '127.0.0.1');
  vi.stubEnv('AWS_EC2_METADATA_DISABLED', 'true');
  vi.stubEnv('AZURE_REGIONAL_AUTHORITY_NAME', undefined);
  vi.stubEnv('MSAL_FORCE_REGION', undefined);
  issuers = await startIssuers();
  directory = await mkdtemp(join(tmpdir(), 'antipode-tokens-'));
  await writeFile(join(directory, 'azure'), POD_TOKEN);
  await Promise.all([import('@aws-sdk/client-sts'), import('@azure/identity')]);
}, 120_000);

afterAll(async () => {
  vi.unstubAllEnvs();
  await issuers.close();
  await rm(directory, { recursive: true });
});

const issue = (identity: TokenRequest['identity']) =>
  tokenIssuer({
    clock: { now: () => now },
    proxyFor: () => undefined,
    aws: { region: 'us-east-2', credentials: { ...POD_KEY }, endpoint: issuers.http },
    google: {
      client: new OAuth2Client({ credentials: { access_token: POD_TOKEN } }),
      endpoint: issuers.http,
    },
    azure: {
      authorityHost: issuers.https,
      disableInstanceDiscovery: true,
      tokenFilePath: join(directory, 'azure'),
      tlsOptions: { ca: SERVER_CERTIFICATE },
    },
  })({ region: 'west', identity, directory }, new AbortController().signal);

const jwt = (claims: object) =>
  `header.${Buffer.from(JSON.stringify(claims)).toString('base64url')}.signature`;
const AUDIENCE = 'antipode.dev/region/west';

test('a projected token is read with its lifetime', async () => {
  const token = jwt({ aud: [AUDIENCE], iat: 1, exp: 2 });
  await writeFile(join(directory, 'west'), `${token}\n`);

  expect(await issue({ provider: 'ServiceAccount' })).toEqual({ token, issuedAt: 1000, expiresAt: 2000 });
});

test.each([
  ['is empty', ''],
  ['never expires', jwt({ aud: [AUDIENCE] })],
  ['is for another region', jwt({ aud: ['antipode.dev/region/north'], exp: 2 })],
  ['is also for the objective cluster', jwt({ aud: [AUDIENCE, 'https://kubernetes.default.svc'], exp: 2 })],
])('a projected token that %s is not used', async (_, token) => {
  await writeFile(join(directory, 'west'), token);

  await expect(issue({ provider: 'ServiceAccount' })).rejects.toThrow(AUDIENCE);
});

test('an EKS token is valid only for its cluster', async () => {
  const { token, expiresAt } = await issue(EKS);

  expect([eksCaller(token, 'west'), eksCaller(token, 'north')]).toEqual(['POD', undefined]);
  expect(expiresAt).toBe(now + minutes(15));
});

test("an EKS token is signed by the region's role, and expires with its session", async () => {
  const { token, expiresAt } = await issue({ ...EKS, roleARN: ROLE });

  expect([eksCaller(token, 'west'), expiresAt]).toEqual(['ROLE', Date.parse(EXPIRY)]);
});

test("a GKE token is that of the region's service account", async () => {
  expect(await issue({ provider: 'GKE', serviceAccount: GOOGLE_ACCOUNT })).toEqual({
    token: `token-of-${GOOGLE_ACCOUNT}`,
    expiresAt: Date.parse(EXPIRY),
  });
});

test("an AKS token is that of the region's managed identity", async () => {
  const { token, expiresAt } = await issue({ provider: 'AKS', clientID: CLIENT, tenantID: TENANT });

  expect(token).toBe(`token-of-${CLIENT}`);
  expect(expiresAt).toBeGreaterThan(Date.now());
});

test.each([
  { ...EKS, roleARN: `${ROLE}-other` },
  { provider: 'GKE', serviceAccount: `other-${GOOGLE_ACCOUNT}` },
  { provider: 'AKS', clientID: TENANT, tenantID: TENANT },
] as const)("a refusal by $provider gives the cloud's reason and no credentials", async (identity) => {
  const message = await issue(identity).catch(describeError);

  expect(message).toContain('denied');
  expect(message).not.toMatch(/(secret|token)-of-/);
});
