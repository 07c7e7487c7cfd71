import { join } from 'node:path';
import { expect, test } from 'vitest';
import { MODULES_DIRECTORY } from '../binaries.ts';
import { compilerVersion, goEnvironment } from './go.ts';

test('drops user settings that would break or change the build', () => {
  const environment = goEnvironment({
    PATH: '/bin',
    GOPROXY: 'https://proxy.example',
    GOFLAGS: '-mod=vendor',
    GOWORK: '/src/go.work',
    GOOS: 'plan9',
    GOARCH: 'arm',
    CGO_ENABLED: '1',
  });

  expect(environment).toEqual({
    PATH: '/bin',
    GOPROXY: 'https://proxy.example',
    GOFLAGS: '',
    GOWORK: 'off',
    CGO_ENABLED: '0',
    GOGC: '400',
  });
});

test('without Go the message says which version to install', async () => {
  const version = compilerVersion(join(MODULES_DIRECTORY, 'tether'), { PATH: '/nowhere' });

  await expect(version).rejects.toMatchObject({
    code: 'GoUnusable',
    message: expect.stringContaining('Go 1.27.0 or newer'),
  });
});
