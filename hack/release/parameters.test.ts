import { expect, it } from 'vitest';
import { PLATFORMS, parseParameters } from './parameters.ts';

it('has no default addresses, and treats empty variables as absent', () => {
  expect(parseParameters({ IMAGE: '', PLATFORMS: '' }, '1.2.3')).toEqual({
    kind: 'parameters',
    parameters: { platforms: PLATFORMS },
  });
});

it('accepts a registry with a port, and drops the trailing slash of a URL', () => {
  const environment = {
    IMAGE: 'localhost:5000/dr/antipode',
    DOWNLOAD_URL: 'https://example.com/v1.2.3/',
    PLATFORMS: 'linux-arm64',
    TAG: 'v1.2.3',
  };

  expect(parseParameters(environment, '1.2.3')).toMatchObject({
    parameters: {
      image: environment.IMAGE,
      downloadUrl: 'https://example.com/v1.2.3',
      platforms: ['linux-arm64'],
    },
  });
});

it.each([
  ['IMAGE', 'example.com/antipode:1.2.3'],
  ['IMAGE', 'example.com/Team/antipode'],
  ['DOWNLOAD_URL', 'example.com'],
  ['HOME_URL', 'https://user:password@example.com'],
  ['RUNBOOKS_URL', 'https://example.com/wiki?page=1'],
  ['PLATFORMS', 'linux-amd64,plan9-386'],
  ['TAG', 'v1.2.4'],
])('rejects %s=%s', (name, value) => {
  expect(parseParameters({ [name]: value }, '1.2.3')).toEqual({
    kind: 'problems',
    problems: [expect.stringContaining(`${name}=`)],
  });
});
