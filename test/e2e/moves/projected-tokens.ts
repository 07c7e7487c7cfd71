/** Stands in for the kubelet's projection of the operator's tokens, and makes regions trust their issuer. */
import { sign } from 'node:crypto';
import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { OPERATOR_NAMESPACE } from '../../../hack/harness/install.ts';
import { trustIssuers } from '../../../hack/lab/processes/cluster-files.ts';
import { pki } from '../../../hack/lab/processes/control-plane-flags.ts';
import type { LabCluster } from '../../../hack/lab/types.ts';
import { tokenAudience } from '../../../src/api/region-identities.ts';
import { claimsOf } from '../../../src/system/kube/client/certificates.ts';

const LIFETIME_SECONDS = 30;
const DISCOVERY = '/.well-known/openid-configuration';

export async function trustObjective(objective: LabCluster, region: LabCluster): Promise<void> {
  const { issuer, jwks_uri: keys } = JSON.parse(await objective.kubectl(['get', '--raw', DISCOVERY]));
  trustIssuers(region, [
    {
      issuer: {
        url: issuer,
        discoveryURL: new URL(DISCOVERY, keys).href,
        certificateAuthority: readFileSync(pki(objective, 'ca.crt'), 'utf8'),
        audiences: [tokenAudience(region.name)],
      },
      claimMappings: { username: { claim: 'sub', prefix: 'antipode:' } },
    },
  ]);
}

/**
 * Projects a token from the objective cluster. That is valid for at least ten minutes, so `rotate` replaces it with
 * shorter ones that have the same claims and signing key.
 */
export async function projectToken(objective: LabCluster, { name }: LabCluster, directory: string) {
  const path = join(directory, name);
  const request = ['create', 'token', 'antipode', `--audience=${tokenAudience(name)}`];
  const issued = await objective.kubectl(['-n', OPERATOR_NAMESPACE, ...request]);
  const replace = (): void => {
    const iat = Math.floor(Date.now() / 1000);
    const claims = JSON.stringify(Object.assign({}, claimsOf(issued), { iat, exp: iat + LIFETIME_SECONDS }));
    const content = `${issued.split('.')[0]}.${Buffer.from(claims).toString('base64url')}`;
    const key = { key: readFileSync(pki(objective, 'sa.key')), dsaEncoding: 'ieee-p1363' } as const;
    writeFileSync(
      `${path}.new`,
      `${content}.${sign('sha256', Buffer.from(content), key).toString('base64url')}`,
    );
    renameSync(`${path}.new`, path);
  };
  let timer: NodeJS.Timeout | undefined;
  writeFileSync(path, issued);
  return {
    current: () => readFileSync(path, 'utf8').trim(),
    rotate: () => {
      replace();
      timer = setInterval(replace, 3000);
    },
    stop: () => clearInterval(timer),
  };
}
export type ProjectedToken = Awaited<ReturnType<typeof projectToken>>;
