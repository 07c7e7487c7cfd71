import { describe, expect, it } from 'vitest';
import { anObject, aWorkload } from '../../../../../test/support/objects.ts';
import { transformIn } from '../../../../../test/support/suggested-transform.ts';
import type { KubeObject } from '../../../../api/object.ts';
import type { TransformSpec } from '../../../../api/v1alpha1/dr-scenario-transforms.ts';
import { compileTransforms } from '../../../data/transforms/compile.ts';
import { transformObjects } from '../../../data/transforms/transform-object.ts';
import { missingHosts } from '../missing-dependencies/hosts.ts';
import { missingPodIdentities } from '../missing-dependencies/pod-identities.ts';
import { describeSourceDependencies, sourceDependencies } from './dependencies.ts';
import type { ProviderRegions } from './references.ts';
import { route53Notes } from './services.ts';

const AWS = { source: 'eu-west-1', recovery: 'eu-north-1' };
const GOOGLE = { source: 'europe-west1', recovery: 'europe-north1' };
const AZURE = { source: 'westeurope', recovery: 'northeurope' };

function transformed(objects: readonly KubeObject[], transforms: readonly TransformSpec[]) {
  const compiled = compileTransforms(transforms, []);
  if (compiled.kind !== 'compiled') throw new Error(compiled.problems[0]);
  return [...transformObjects(objects, compiled.transforms).outcomes.values()].map((outcome) => {
    if (outcome.kind !== 'transformed') throw new Error(JSON.stringify(outcome));
    return outcome.object;
  });
}

function check(
  objects: readonly KubeObject[],
  regions: ProviderRegions,
  transforms: readonly TransformSpec[] = [],
) {
  const restored = transformed(objects, transforms);
  const found = sourceDependencies({ restored, captured: () => objects, transforms, regions });
  return describeSourceDependencies(found, { name: 'north', regions, issuer: 'https://issuer.example' });
}

const NOTHING = { findings: [], notes: [] };
const ECR = '111122223333.dkr.ecr.eu-west-1.amazonaws.com';
const INTERNAL = 'image-registry.openshift-image-registry.svc:5000';
const ZONE = 'topology.kubernetes.io/zone';
const arn = (service: string, resource: string, region = 'eu-west-1') =>
  `arn:aws:${service}:${region}:111122223333:${resource}`;
const running = (image: string, where = 'shop/web') =>
  aWorkload('Deployment', where, { containers: [{ name: 'main', image }] });
const annotated = (kind: string, key: string, value: string, where = 'shop/web') =>
  anObject(kind, where, { metadata: { annotations: { [key]: value } } });
const alb = (setting: string, value: string) =>
  annotated('Ingress', `alb.ingress.kubernetes.io/${setting}`, value);
const storage = (parameters: Record<string, string>) => anObject('StorageClass', 'fast', { parameters });
const settings = (value: string) => anObject('ConfigMap', 'shop/settings', { data: { value } });
const inZones = (...terms: readonly (readonly string[])[]) => {
  const nodeSelectorTerms = terms.map((values) => ({
    matchExpressions: [{ key: ZONE, operator: 'In', values }],
  }));
  return aWorkload('Deployment', 'shop/web', {
    affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } } },
  });
};
const gateway = (address: object) =>
  anObject('Gateway', 'shop/edge', {
    apiVersion: 'gateway.networking.k8s.io/v1',
    spec: { addresses: [address, { type: 'IPAddress' }] },
  });
const FILLED = 'filled.example';
const DISK_KEY = `/subscriptions/${'0'.repeat(36)}/resourceGroups/shop/providers/Microsoft.Compute/diskEncryptionSets/a`;

describe('pasting the suggested transform removes', () => {
  it.each<[string, 'findings' | 'notes', KubeObject, ProviderRegions, string]>([
    ['ECR', 'findings', running(`${ECR}/web:1`), AWS, 'ecr.eu-north-1.amazonaws.com/web:1'],
    [
      'ECR, for another cloud',
      'findings',
      running(`${ECR}/web:1`),
      { ...AWS, recovery: 'europe-west1' },
      FILLED,
    ],
    [
      'Artifact Registry',
      'findings',
      running('europe-west1-docker.pkg.dev/p/r/web'),
      GOOGLE,
      'europe-north1-docker.pkg.dev/p',
    ],
    [
      'a regional ACR endpoint',
      'findings',
      running('shop.westeurope.geo.azurecr.io/web'),
      AZURE,
      'shop.northeurope.geo',
    ],
    [
      'the address of a Gateway',
      'findings',
      gateway({ value: '192.0.2.1' }),
      { source: undefined, recovery: undefined },
      FILLED,
    ],
    [
      'the named address of a Gateway',
      'notes',
      gateway({ type: 'NamedAddress', value: 'shop-ip' }),
      GOOGLE,
      FILLED,
    ],
    [
      'an address that a load balancer has got through any annotation',
      'findings',
      anObject('Service', 'shop/web', {
        metadata: { annotations: { 'lb.example/ips': '192.0.2.1' } },
        spec: { type: 'LoadBalancer' },
        status: { loadBalancer: { ingress: [{ ip: '192.0.2.1' }] } },
      }),
      AWS,
      FILLED,
    ],
    ['ACR', 'notes', running('shop.azurecr.io/web'), AZURE, `${FILLED}/web`],
    [
      'the internal registry',
      'findings',
      running(`${INTERNAL}/shop/web@sha256:0a`),
      { source: 'dc', recovery: 'dc' },
      `${FILLED}/web@`,
    ],
    [
      'an image of a custom resource',
      'findings',
      anObject('Db', 'shop/db', { apiVersion: 'a.example/v1', spec: { imageName: `${ECR}/db` } }),
      AWS,
      'eu-north-1',
    ],
    ['a certificate', 'findings', alb('certificate-arn', arn('acm', 'certificate/1-a')), AWS, FILLED],
    [
      'a subnet',
      'findings',
      annotated('Service', 'service.beta.kubernetes.io/aws-load-balancer-subnets', 'subnet-0123abcd'),
      AWS,
      FILLED,
    ],
    [
      "a user's TargetGroupBinding",
      'findings',
      anObject('TargetGroupBinding', 'shop/web', {
        apiVersion: 'elbv2.k8s.aws/v1beta1',
        spec: { targetGroupARN: arn('elasticloadbalancing', 'targetgroup/web/1') },
      }),
      AWS,
      FILLED,
    ],
    ['a KMS key', 'findings', storage({ kmsKeyId: arn('kms', 'key/1-a') }), AWS, FILLED],
    [
      'a multi-region KMS key',
      'findings',
      storage({ kmsKeyId: arn('kms', 'key/mrk-1') }),
      AWS,
      arn('kms', 'key/mrk-1', 'eu-north-1'),
    ],
    ['an EFS file system', 'findings', storage({ fileSystemId: 'fs-0123456789abcdef0' }), AWS, FILLED],
    [
      'a Cloud KMS key',
      'findings',
      storage({ 'disk-encryption-kms-key': 'projects/p/locations/europe-west1/keyRings/r/cryptoKeys/k' }),
      GOOGLE,
      'locations/europe-north1/',
    ],
    ['a disk encryption set', 'findings', storage({ diskEncryptionSetID: DISK_KEY }), AZURE, FILLED],
    ["a class's location", 'findings', storage({ location: 'westeurope' }), AZURE, 'northeurope'],
    [
      'a node selector',
      'findings',
      aWorkload('Job', 'shop/a', { nodeSelector: { [ZONE]: 'europe-west1-b' } }),
      GOOGLE,
      'europe-north1-b',
    ],
    ['node affinity', 'findings', inZones(['eu-west-1a']), AWS, 'eu-north-1a'],
    [
      'a queue in a setting',
      'notes',
      settings(`queue = "${arn('sqs', 'orders')}"`),
      AWS,
      arn('sqs', 'orders', 'eu-north-1'),
    ],
    [
      'an IAM role',
      'notes',
      annotated('ServiceAccount', 'eks.amazonaws.com/role-arn', arn('iam', 'role/web', '')),
      AWS,
      FILLED,
    ],
    [
      'an Azure identity',
      'notes',
      annotated('ServiceAccount', 'azure.workload.identity/client-id', "a'b"),
      AZURE,
      FILLED,
    ],
    [
      'a Google identity',
      'notes',
      annotated('ServiceAccount', 'iam.gke.io/gcp-service-account', 'a@p.example'),
      GOOGLE,
      FILLED,
    ],
  ])('%s, one of the %s', (_, list, object, regions, expected) => {
    const before = check([object], regions);
    const pasted = before[list].flatMap(({ remedy }) => transformIn(remedy, FILLED));

    expect(before).toEqual({ ...NOTHING, [list]: [expect.anything()] });
    expect(check([object], regions, pasted)).toEqual(NOTHING);
    expect(JSON.stringify(transformed([object], pasted))).toContain(expected);
  });

  it('a host in the source region', () => {
    const objects = [settings('postgres://db.abc.eu-west-1.rds.amazonaws.com:5432/shop')];
    const regions = { source: 'west', recovery: 'north', provider: 'eu-west-1' };

    const pasted = missingHosts(objects, regions).flatMap(({ remedy }) => transformIn(remedy, 'db'));

    expect(pasted).toHaveLength(1);
    expect(missingHosts(transformed(objects, pasted), regions)).toEqual([]);
  });

  it('what an earlier transform left or produced', () => {
    const objects = [running(`${ECR}/a`, 'shop/a'), running('nginx', 'shop/b')];
    const earlier = [{ name: 'cache', images: [{ from: 'docker.io', to: `${ECR}/hub` }] }];

    const { findings } = check(objects, AWS, earlier);
    const pasted = findings.flatMap(({ remedy }) => transformIn(remedy));

    expect(findings).toMatchObject([{ object: 'Deployment.apps/shop/a', reason: 'DependsOnSourceRegion' }]);
    expect(check(objects, AWS, [...earlier, ...pasted])).toEqual(NOTHING);
  });

  it('one role, without changing a role whose name starts alike', () => {
    const accounts = ['web', 'web-admin'].map((name) =>
      annotated(
        'ServiceAccount',
        'eks.amazonaws.com/role-arn',
        arn('iam', `role/${name}`, ''),
        `shop/${name}`,
      ),
    );
    const [first] = check(accounts, AWS).notes;

    const pasted = transformIn(first?.remedy ?? '', arn('iam', 'role/north', ''));

    expect(first?.message).toContain('system:serviceaccount:shop:web from the issuer https://issuer.example');
    expect(check(accounts, AWS, pasted).notes).toMatchObject([{ object: 'ServiceAccount/shop/web-admin' }]);
  });
});

it('each ARN of a list is a finding', () => {
  const list = [arn('acm', 'certificate/a'), arn('acm', 'certificate/b')].join(',');

  expect(check([alb('certificate-arn', list)], AWS).findings).toHaveLength(2);
});

it('a value that is mapped to itself is confirmed', () => {
  const images = [{ from: `${INTERNAL}/shop`, to: `${INTERNAL}/shop` }];

  expect(check([running(`${INTERNAL}/shop/web`)], AWS, [{ name: 'mirrored', images }])).toEqual(NOTHING);
});

it.each<[string, KubeObject, ProviderRegions]>([
  ['a registry in a third region', running(`${ECR.replace('west-1', 'west-2')}/web`), AWS],
  ['a region whose name starts alike', running('europe-west10-docker.pkg.dev/p/r/web'), GOOGLE],
  ['a multi-region registry', running('europe-docker.pkg.dev/p/r/web'), GOOGLE],
  ['a repository or tag named after the region', running('registry.example/eu-west-1/web:eu-west-1'), AWS],
  ['two clusters in one region', running(`${ECR}/web`), { ...AWS, recovery: 'eu-west-1' }],
  ["OpenShift's own images", running(`${INTERNAL}/openshift/cli`), AWS],
  ['a global ARN', settings('arn:aws:s3:::shop-eu-west-1'), AWS],
  ['an ID-like word in a setting', settings('sg-0123abcd'), AWS],
  ['a tag of a load balancer', alb('tags', 'vpc=vpc-0123abcd'), AWS],
  ['a tag of a volume', storage({ tagSpecification_1: 'vpc=vpc-0123abcd' }), AWS],
  ['subnets chosen by name', alb('subnets', 'public-a,public-b'), AWS],
  [
    "kubectl's copy",
    annotated('Ingress', 'kubectl.kubernetes.io/last-applied-configuration', arn('acm', 'a')),
    AWS,
  ],
  ['Secret data', anObject('Secret', 'shop/a', { stringData: { a: arn('sqs', 'a') } }), AWS],
  ['status', anObject('Service', 'shop/a', { status: { a: arn('sqs', 'a') } }), AWS],
  ['affinity that lists both regions', inZones(['eu-west-1a', 'eu-north-1a']), AWS],
  ['affinity with a term for each region', inZones(['eu-west-1a'], ['eu-north-1a']), AWS],
])('nothing is reported for %s', (_, object, regions) => {
  expect(check([object], regions)).toEqual(NOTHING);
});

it('EKS Pod Identity is found in the Pods of replicated workloads only', () => {
  const pod = (serviceAccountName: string, volume: string) =>
    anObject('Pod', `shop/${serviceAccountName}`, {
      spec: { serviceAccountName, volumes: [{ name: volume }] },
    });
  const replicated = ['web', 'plain'].map((name) =>
    aWorkload('Deployment', `shop/${name}`, { serviceAccountName: name }),
  );
  const pods = [
    pod('web', 'eks-pod-identity-token'),
    pod('other', 'eks-pod-identity-token'),
    pod('plain', 'data'),
  ];

  expect(missingPodIdentities(replicated, pods, 'north')).toMatchObject([
    { object: 'system:serviceaccount:shop:web' },
  ]);
});

it('Route 53 is noted only for DNS records of a source in us-east-1', () => {
  expect(route53Notes(['shop.example'], 'us-east-1')).toMatchObject([{ object: 'spec.dns.records' }]);
  expect([...route53Notes([], 'us-east-1'), ...route53Notes(['shop.example'], 'us-east-2')]).toEqual([]);
});
