import { expect, test } from 'vitest';
import { seconds } from '../../base/time.ts';
import { mayUseCopiedSecrets } from './secret-providers.ts';

const secret = { apiVersion: 'v1', kind: 'Secret', metadata: { namespace: 'shop', name: 'copied' } };
const point = { object: (key: string) => (key === 'Secret/shop/copied' ? secret : undefined) };

test.each([
  ['ExternalSecret', 'copied', 5, false],
  ['ExternalSecret', 'copied', 20, true],
  ['ExternalSecret', 'missing', 20, false],
  ['SecretStore', 'missing', 20, true],
  ['PushSecret', 'copied', 20, false],
])('an unready %s whose Secret is %s, after %i s', (kind, name, waited, expected) => {
  const live = {
    ...secret,
    apiVersion: 'external-secrets.io/v1',
    kind,
    metadata: { namespace: 'shop', name: 'db' },
    spec: { target: { name } },
  };
  expect(mayUseCopiedSecrets(live, seconds(waited), point)).toBe(expected);
});
