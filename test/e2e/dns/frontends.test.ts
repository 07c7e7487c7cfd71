/** Fails over records that follow an Ingress and a Gateway. The test plays their controllers and load balancers. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { askAuthority } from '../../../hack/harness/dns.ts';
import type { Lab } from '../../../hack/lab/types.ts';
import type { StepStatus } from '../../../src/api/v1alpha1/dr-execution.ts';
import { getLab } from '../lab.ts';
import { aDeployment, removeFromRegions, scenarioOn } from '../moves/support.ts';
import { type Antipode, aNamespace, apply, aScenario, conditionIn, installOn } from '../support/antipode.ts';

const NAMESPACE = 'frontends';
const KEY = { namespace: 'frontends-dr', name: 'shop' };
const [OLD, NEW] = ['127.0.0.2', '127.0.0.3'];
const GATEWAY_GROUP = 'gateway.networking.k8s.io';
let lab: Lab;
let antipode: Antipode;

const GATEWAY_CRD = {
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: {
    name: `gateways.${GATEWAY_GROUP}`,
    annotations: { 'api-approved.kubernetes.io': 'unapproved' },
  },
  spec: {
    group: GATEWAY_GROUP,
    scope: 'Namespaced',
    names: { plural: 'gateways', kind: 'Gateway' },
    versions: [
      {
        name: 'v1',
        served: true,
        storage: true,
        subresources: { status: {} },
        schema: { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } },
      },
    ],
  },
};

beforeAll(async () => {
  lab = await getLab();
  for (const region of [lab.source, lab.recovery]) {
    await apply(region, [GATEWAY_CRD]);
    await region.kubectl(['wait', '--for=condition=Established', `crd/${GATEWAY_CRD.metadata.name}`]);
  }
  antipode = await installOn(lab);
});

afterAll(async () => {
  await antipode?.remove();
  await removeFromRegions(lab, [NAMESPACE]);
  for (const region of [lab.source, lab.recovery])
    await region.kubectl(['delete', `crd/${GATEWAY_CRD.metadata.name}`]);
});

async function assignAddress(region: Lab['source'], ip: string, gatewayIp = ip) {
  const patch = (resource: string, status: object) =>
    region.kubectl([
      '-n',
      NAMESPACE,
      'patch',
      resource,
      '--subresource=status',
      '--type=merge',
      '-p',
      JSON.stringify({ status }),
    ]);
  await patch('ingress/web', { loadBalancer: { ingress: [{ ip }] } });
  await patch('gateway/edge', { addresses: [{ type: 'IPAddress', value: gatewayIp }] });
}

test('a record is switched only once its load balancer has an address and is serving', async () => {
  const [web = '', api = ''] = ['web', 'api'].map(
    (label) => `${label}-${Date.now().toString(36)}.${lab.dns.zone}`,
  );
  let statusCode = 503;
  const balancer = createServer(({ headers }, response) =>
    response.writeHead(headers.host?.startsWith(web) ? statusCode : 404).end(),
  ).listen(0, NEW);
  await once(balancer, 'listening');
  onTestFinished(() => void balancer.close());
  const { port } = balancer.address() as AddressInfo;
  const metadata = (name: string) => ({ namespace: NAMESPACE, name });
  await apply(lab.source, [
    aNamespace(NAMESPACE),
    aDeployment(NAMESPACE, 'web'),
    {
      apiVersion: 'v1',
      kind: 'Service',
      metadata: metadata('web'),
      spec: { selector: { app: 'web' }, ports: [{ port: 80 }] },
    },
    {
      apiVersion: 'networking.k8s.io/v1',
      kind: 'Ingress',
      metadata: metadata('web'),
      spec: { defaultBackend: { service: { name: 'web', port: { number: 80 } } } },
    },
    {
      apiVersion: `${GATEWAY_GROUP}/v1`,
      kind: 'Gateway',
      metadata: metadata('edge'),
      spec: { addresses: [{ value: OLD }], listeners: [{ name: 'http', protocol: 'HTTP', port }] },
    },
  ]);
  await assignAddress(lab.source, OLD);
  const [ingress, gateway] = [{ ingress: metadata('web') }, { gateway: metadata('edge') }];
  const records = [
    { hostname: web, source: ingress, recovery: ingress, check: { protocol: 'HTTP', port } },
    { hostname: api, source: gateway, recovery: gateway },
  ];
  const spec = { dns: { records, authoritativeServers: [lab.dns.server] } };
  await apply(lab.objective, [
    aNamespace(KEY.namespace),
    aScenario(lab, { ...KEY, namespaces: [NAMESPACE], spec }),
  ]);
  const scenario = scenarioOn(lab, antipode, KEY);
  await scenario.until(
    'protected',
    (status) => status.phase === 'Protected' && conditionIn(status, 'DNSReady')?.reason === 'RecordsServed',
  );
  await scenario.until('the fixed address to be reported', ({ feasibility }) =>
    (feasibility?.findings ?? []).some(
      ({ reason, message }) => reason === 'DependsOnSourceRegion' && message.includes(OLD),
    ),
  );
  const untilStep = (id: string, accept: (step: StepStatus) => boolean) =>
    scenario.untilExecution('lost', ({ steps = [] }) => steps.some((step) => step.id === id && accept(step)));
  const isApplied = ({ phase, appliedAt }: StepStatus) => phase === 'Running' && appliedAt !== undefined;

  await scenario.start('lost', { kind: 'Failover' });

  await untilStep(`restore/Deployment.apps/${NAMESPACE}/web`, ({ phase }) => phase === 'Succeeded');
  await untilStep(`restore/Ingress.networking.k8s.io/${NAMESPACE}/web`, isApplied);
  await untilStep(`restore/Gateway.${GATEWAY_GROUP}/${NAMESPACE}/edge`, isApplied);
  // Some controllers copy the requested address to the status.
  await assignAddress(lab.recovery, NEW, OLD);
  await untilStep(
    `dns/${api}`,
    ({ phase, message = '' }) => phase === 'Running' && message.includes('spec.addresses'),
  );
  await assignAddress(lab.recovery, NEW);
  await untilStep(`dns/${api}`, ({ phase }) => phase === 'Succeeded');
  await untilStep(`dns/${web}`, ({ message = '' }) => message.includes('status 503'));
  expect(await askAuthority(lab.dns.server, api)).toEqual([NEW]);
  expect(await askAuthority(lab.dns.server, web)).toEqual([OLD]);

  statusCode = 200;
  expect((await scenario.untilExecution('lost')).phase).toBe('Succeeded');
  expect(await askAuthority(lab.dns.server, web)).toEqual([NEW]);
});
