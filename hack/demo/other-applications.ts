/** Two more applications, which one policy protects: `reviews` names the shop and `identity` in its settings. */
import { API_VERSION } from '../../src/api/v1alpha1/common.ts';
import type { Clusters } from '../lab/types.ts';

export const OTHER_APPLICATIONS: Readonly<Record<string, readonly string[]>> = {
  identity: [],
  reviews: ['http://web.shop.svc', 'http://identity.identity.svc'],
};

/** Their containers only sleep, in an image that the regions already have. */
export async function protectOtherApplications({ source, recovery, objective }: Clusters): Promise<void> {
  const image = await source.kubectl([
    '-n',
    'shop-data',
    'get',
    'sts/db',
    '-o',
    'jsonpath={.spec.template.spec.containers[0].image}',
  ]);
  for (const [name, urls] of Object.entries(OTHER_APPLICATIONS)) {
    await source.kubectl(['create', 'namespace', name]);
    await source.kubectl([
      '-n',
      name,
      'create',
      'deployment',
      name,
      '--image',
      image,
      '--',
      'env',
      `URLS=${urls.join(' ')}`,
      'sleep',
      'infinity',
    ]);
    await source.kubectl(['-n', name, 'expose', 'deployment', name, '--port=80']);
  }
  const spec = {
    source: { region: source.name },
    recovery: { region: recovery.name },
    namespaces: { include: Object.keys(OTHER_APPLICATIONS) },
    tiers: [{ name: 'standard', objectives: { rpo: '1m', rto: '5m' } }],
    template: { failover: { mode: 'Automatic' } },
  };
  await objective.kubectl(['apply', '-f', '-'], {
    input: JSON.stringify({
      apiVersion: API_VERSION,
      kind: 'DRPolicy',
      metadata: { namespace: 'dr', name: 'cluster' },
      spec,
    }),
  });
}
