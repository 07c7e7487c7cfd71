import { expect, it } from 'vitest';
import { shopSpec } from '../../../../test/support/dr-scenario/inputs.ts';
import { anObject, aWorkload } from '../../../../test/support/objects.ts';
import type { KubeObject } from '../../../api/object.ts';
import type { TransformSpec } from '../../../api/v1alpha1/dr-scenario-transforms.ts';
import { reversedSpec } from '../../records/scenario/reverse-replication.ts';
import { compileTransforms } from './compile.ts';
import { transformObjects } from './transform-object.ts';

const replacing = (pairs: Record<string, string>): TransformSpec => ({
  name: 'text',
  text: Object.entries(pairs).map(([from, to]) => ({ from, to })),
});
const northward = replacing({ west: 'north' });

function outcomeOf(object: KubeObject, ...transforms: readonly TransformSpec[]) {
  const compiled = compileTransforms(transforms, []);
  if (compiled.kind !== 'compiled') throw new Error(compiled.problems[0]);
  const [outcome] = transformObjects([object], compiled.transforms).outcomes.values();
  return outcome;
}

const settings = (data: Record<string, string>) => anObject('ConfigMap', 'shop/settings', { data });

it('replaces literally, in one pass, and prefers the longest match', () => {
  const transform = replacing({ 'a.b': '$&', west: 'north', north: 'west', 'west-2': 'west-2' });

  const outcome = outcomeOf(settings({ name: 'a.b axb west north west-2' }), transform);

  expect(outcome).toMatchObject({ object: settings({ name: '$& axb north west west-2' }) });
});

it('lists each replacement once for each field, without the surrounding text', () => {
  expect(outcomeOf(settings({ url: 'https://west.example/west' }), northward)).toMatchObject({
    changes: [{ transform: 'text', field: 'data.url', from: 'west', to: 'north' }],
  });
});

it('keeps names, labels, selectors and references to objects', () => {
  const workload = (value: string) =>
    aWorkload('Deployment', 'west/west', {
      serviceAccountName: 'west',
      volumes: [{ name: 'west', secret: { secretName: 'west' } }],
      containers: [
        {
          name: 'west',
          args: [`--region=${value}`],
          env: [
            { name: 'west', value },
            { name: 'b', valueFrom: { configMapKeyRef: { name: 'west', key: 'west' } } },
          ],
        },
      ],
    });
  const ingressClass = anObject('IngressClass', 'west', { spec: { parameters: { name: 'west' } } });

  expect(outcomeOf(workload('west'), northward)).toMatchObject({ object: workload('north') });
  expect(outcomeOf(ingressClass, northward)).toMatchObject({ changes: [] });
});

it("reveals nothing about a Secret's data", () => {
  const secret = anObject('Secret', 'shop/a', {
    metadata: { annotations: { 'kubectl.kubernetes.io/last-applied-configuration': 'west' } },
    data: { password: 'west' },
  });

  expect(outcomeOf(secret, northward)).toMatchObject({ object: secret, changes: [] });
});

it('fails for an object that it would inflate', () => {
  const outcome = outcomeOf(settings({ a: 'a'.repeat(100_000) }), replacing({ a: 'b'.repeat(1024) }));

  expect(outcome).toMatchObject({ kind: 'failed', transform: 'text' });
});

it('is inverted for failback', () => {
  const spec = { ...shopSpec, replication: { ...shopSpec.replication, transforms: [northward] } };

  expect(reversedSpec(spec, []).replication.transforms).toEqual([replacing({ north: 'west' })]);
});

it('rejects a placeholder that was not filled in', () => {
  expect(compileTransforms([replacing({ a: 'b', c: 'REPLACE-WITH-ARN' })], [])).toMatchObject({
    problems: [expect.stringContaining('spec.replication.transforms[text].text[1].to is the placeholder')],
  });
});
