import { expect, test } from 'vitest';
import { versionProblem } from './settings.ts';

test.each([
  ['0.5.0', 'antipode:0.5.0', 'matching chart'],
  ['0.6.0', 'antipode:0.5.0', 'image.tag'],
  ['0.6.0', 'registry.example.com:5000/antipode:v0.5.0@sha256:0123', 'image.tag'],
  ['0.6.0', 'antipode:0.6.1', 'nothing'],
  ['0.6.0', 'antipode:0.10.0', 'nothing'],
  ['0.6.0', 'antipode:dev', 'nothing'],
])('the chart %s with the image %s needs: %s', (version, image, remedy) => {
  expect(versionProblem({ version, image }, '0.6', 'eu-north') ?? 'nothing').toContain(remedy);
});
