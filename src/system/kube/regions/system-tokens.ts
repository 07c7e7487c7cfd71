/** Obtains a region's token from the kubelet's projected file, or from a cloud. Each SDK is loaded on first use. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { STSClientConfig } from '@aws-sdk/client-sts';
import type { WorkloadIdentityCredentialOptions } from '@azure/identity';
import type { AuthClient } from 'google-auth-library';
import { at, textAt } from '../../../api/fields.ts';
import { eksCluster, type RegionIdentity, tokenAudience } from '../../../api/region-identities.ts';
import type { ProxyFor } from '../../../domain/base/proxy.ts';
import { type Clock, fromRfc3339, instant, minutes, toSeconds } from '../../../domain/base/time.ts';
import { deferred } from '../../runtime/disposal.ts';
import { claimsOf, credentialsExpiry } from '../client/certificates.ts';
import { proxiedHttpsAgent } from '../client/tunnel.ts';
import type { IssuedToken, IssueToken, TokenRequest } from './region-logins.ts';

export interface IssuerDeps {
  readonly clock: Pick<Clock, 'now'>;
  readonly proxyFor: ProxyFor;
  /** The following replace the credentials and endpoints that the SDKs find in the Pod's environment. */
  readonly aws: Pick<STSClientConfig, 'region' | 'credentials' | 'endpoint'>;
  readonly google?: { readonly client: AuthClient; readonly endpoint: string };
  readonly azure: WorkloadIdentityCredentialOptions;
}

type Identity<Provider> = Extract<RegionIdentity, { provider: Provider }>;

export const tokenIssuer =
  (deps: IssuerDeps): IssueToken =>
  (request, signal) => {
    const { identity } = request;
    switch (identity.provider) {
      case 'ServiceAccount':
        return projectedToken(request, signal);
      case 'EKS':
        return eksToken(identity, deps, signal);
      case 'GKE':
        return gkeToken(identity, deps, signal);
      case 'AKS':
        return aksToken(identity, deps, signal);
    }
  };

async function projectedToken(
  { region, directory }: TokenRequest,
  signal: AbortSignal,
): Promise<IssuedToken> {
  const path = join(directory, region);
  const token = (await readFile(path, { encoding: 'utf8', signal })).trim();
  const end = credentialsExpiry(token, undefined);
  const audiences = [at(claimsOf(token), 'aud')].flat();
  // With any other audience, the region could use the token elsewhere.
  if (end === undefined || audiences.length !== 1 || audiences[0] !== tokenAudience(region))
    throw new Error(`${path} is not an expiring token whose only audience is ${tokenAudience(region)}`);
  return { token, expiresAt: end.at, issuedAt: end.since };
}

/** EKS accepts a signature for this long, whatever its X-Amz-Expires says. */
const EKS_LIFETIME = minutes(15);

/** The format is that of aws-iam-authenticator: a presigned GetCallerIdentity URL, which EKS sends to STS. */
async function eksToken(
  { clusterARN, roleARN }: Identity<'EKS'>,
  { clock, proxyFor, aws }: IssuerDeps,
  abortSignal: AbortSignal,
): Promise<IssuedToken> {
  const { STSClient, AssumeRoleCommand } = await import('@aws-sdk/client-sts');
  const { region, name } = eksCluster(clusterARN);
  const requestHandler = { httpsAgent: proxiedHttpsAgent(proxyFor) };
  // The operator's own region wins if it is known, so that renewal continues while the cluster's region is down.
  const sts = new STSClient({ region, ...aws, requestHandler, maxAttempts: 1 });
  using _ = deferred(() => sts.destroy());
  const assume = async (RoleArn: string) => {
    const input = { RoleArn, RoleSessionName: 'antipode', DurationSeconds: toSeconds(EKS_LIFETIME) };
    const { Credentials: role } = await sts.send(new AssumeRoleCommand(input), { abortSignal });
    if (!role?.AccessKeyId || !role.SecretAccessKey || !role.SessionToken || !role.Expiration)
      throw new Error(`STS returned no credentials for ${RoleArn}`);
    return {
      accessKeyId: role.AccessKeyId,
      secretAccessKey: role.SecretAccessKey,
      sessionToken: role.SessionToken,
      expiration: role.Expiration,
    };
  };
  const credentials = await (roleARN === undefined ? sts.config.credentials() : assume(roleARN));
  const { SignatureV4 } = await import('@smithy/signature-v4');
  const signer = new SignatureV4({ service: 'sts', region, credentials, sha256: sts.config.sha256 });
  const hostname = `sts.${region}.amazonaws.com${region.startsWith('cn-') ? '.cn' : ''}`;
  const now = clock.now();
  const { query = {} } = await signer.presign(
    {
      method: 'GET',
      protocol: 'https:',
      hostname,
      path: '/',
      query: { Action: 'GetCallerIdentity', Version: '2011-06-15' },
      headers: { host: hostname, 'x-k8s-aws-id': name },
    },
    { expiresIn: 60, signingDate: new Date(now) },
  );
  const url = new URL(`https://${hostname}/`);
  for (const [key, value] of Object.entries(query)) url.searchParams.set(key, String(value));
  return {
    token: `k8s-aws-v1.${Buffer.from(url.href).toString('base64url')}`,
    expiresAt: instant(Math.min(now + EKS_LIFETIME, credentials.expiration?.getTime() ?? Infinity)),
  };
}

const CLOUD_PLATFORM_SCOPE = 'https://www.googleapis.com/auth/cloud-platform';
/** Without it, RBAC sees the account's numeric ID instead of its email address. */
const EMAIL_SCOPE = 'https://www.googleapis.com/auth/userinfo.email';

/** The operator's own access token also opens its buckets, so the region gets that of a separate service account. */
async function gkeToken(
  { serviceAccount }: Identity<'GKE'>,
  { google }: IssuerDeps,
  signal: AbortSignal,
): Promise<IssuedToken> {
  const { GoogleAuth } = await import('google-auth-library');
  // Without a project, the SDK would look for one in gcloud and at the metadata server.
  const client =
    google?.client ??
    (await new GoogleAuth({ scopes: CLOUD_PLATFORM_SCOPE, projectId: 'unused' }).getClient());
  const endpoint = google?.endpoint ?? `https://iamcredentials.${client.universeDomain}`;
  const { data } = await client.request<unknown>({
    method: 'POST',
    url: `${endpoint}/v1/projects/-/serviceAccounts/${serviceAccount}:generateAccessToken`,
    data: { scope: [CLOUD_PLATFORM_SCOPE, EMAIL_SCOPE], lifetime: '3600s' },
    signal,
  });
  const [token, expiresAt] = [textAt(data, 'accessToken'), fromRfc3339(textAt(data, 'expireTime') ?? '')];
  if (!token || expiresAt === undefined) throw new Error(`Google returned no token for ${serviceAccount}`);
  return { token, expiresAt };
}

/** The application that represents the API servers of all AKS clusters in Microsoft Entra ID. */
const AKS_SCOPE = '6dae42f8-4368-4678-94ff-3960e28e3630/.default';

/** DefaultAzureCredential is not used, because it could fall back to an identity that other regions trust too. */
async function aksToken(
  { clientID, tenantID }: Identity<'AKS'>,
  { azure }: IssuerDeps,
  abortSignal: AbortSignal,
): Promise<IssuedToken> {
  const { WorkloadIdentityCredential } = await import('@azure/identity');
  const credential = new WorkloadIdentityCredential({
    ...azure,
    clientId: clientID,
    ...(tenantID !== undefined && { tenantId: tenantID }),
    retryOptions: { maxRetries: 0 },
  });
  const { token, expiresOnTimestamp } = await credential.getToken(AKS_SCOPE, { abortSignal });
  return { token, expiresAt: instant(expiresOnTimestamp) };
}
