/**
 * The chart value `regionIdentities`: which of its own identities the operator may use for each region. It is part of
 * the Deployment, so no Secret or custom resource can select an identity.
 */
import { z } from 'zod';
import { objectName } from './v1alpha1/common.ts';

const CLUSTER_ARN = /^arn:aws(?:-cn|-us-gov)?:eks:([a-z0-9-]+):\d{12}:cluster\/([\w-]+)$/;

const regionIdentity = z.discriminatedUnion('provider', [
  z.strictObject({ provider: z.literal('InCluster') }),
  z.strictObject({ provider: z.literal('ServiceAccount') }),
  z.strictObject({
    provider: z.literal('EKS'),
    clusterARN: z.string().regex(CLUSTER_ARN, 'write arn:aws:eks:REGION:ACCOUNT:cluster/NAME'),
    roleARN: z
      .string()
      .regex(/^arn:aws[a-z-]*:iam::\d{12}:role\/\S+$/, 'write arn:aws:iam::ACCOUNT:role/NAME')
      .optional(),
  }),
  z.strictObject({
    provider: z.literal('GKE'),
    serviceAccount: z
      .string()
      .regex(/^[a-z0-9-]+@[a-z0-9.-]+\.gserviceaccount\.com$/, 'write NAME@PROJECT.iam.gserviceaccount.com'),
  }),
  z.strictObject({ provider: z.literal('AKS'), clientID: z.guid(), tenantID: z.guid().optional() }),
]);
export type RegionIdentity = z.infer<typeof regionIdentity>;

export const regionIdentities = z.record(objectName, regionIdentity).superRefine((identities, context) => {
  const regions = new Map<string, string>();
  for (const [region, identity] of Object.entries(identities)) {
    const { scope, field } = tokenScope(region, identity);
    const other = regions.get(scope);
    if (other !== undefined)
      context.addIssue({
        code: 'custom',
        path: [region],
        message: `its tokens would also be valid in ${other}: give each region its own ${field}`,
      });
    regions.set(scope, region);
  }
});
export type RegionIdentities = z.infer<typeof regionIdentities>;

/** The audience of a region's projected token. The chart's Deployment requests the same. */
export const tokenAudience = (region: string): string => `antipode.dev/region/${region}`;

export function eksCluster(arn: string): { readonly region: string; readonly name: string } {
  const [, region = '', name = ''] = CLUSTER_ARN.exec(arn) ?? [];
  return { region, name };
}

/** An EKS token names its cluster, but not that cluster's account or region. GKE and AKS tokens name no cluster. */
function tokenScope(region: string, identity: RegionIdentity): { scope: string; field: string } {
  switch (identity.provider) {
    case 'InCluster':
      return { scope: identity.provider, field: 'provider' };
    case 'ServiceAccount':
      return { scope: tokenAudience(region), field: 'name' };
    case 'EKS':
      return { scope: `${eksCluster(identity.clusterARN).name} ${identity.roleARN}`, field: 'roleARN' };
    case 'GKE':
      return { scope: identity.serviceAccount, field: 'serviceAccount' };
    case 'AKS':
      return { scope: identity.clientID.toLowerCase(), field: 'clientID' };
  }
}
