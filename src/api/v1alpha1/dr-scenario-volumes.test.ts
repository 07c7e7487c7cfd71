import { expect, test } from 'vitest';
import { volumes } from './dr-scenario-volumes.ts';

const excluding = (path: string) =>
  volumes.safeParse({ mover: { exclude: [{ claim: 'shop/*', paths: [path] }] } });

test.each(['a', '.cache', '..data/x', 'my files/[ü]*', '--help', '2026'])('%j can be excluded', (path) => {
  expect(excluding(path).data?.mover?.exclude?.[0]?.paths).toEqual([path]);
});

test.each(['', '.', '..', '/', '/a', 'a/', 'a//b', 'a/..', './a', 'a\nb', 'a\0'])(
  '%j cannot be excluded',
  (path) => {
    expect(excluding(path).error?.message).toContain('from the top of the volume');
  },
);
