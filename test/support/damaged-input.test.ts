/** Feeds damaged and oversized input to the parsers of external data. Each must return a result or an error message. */
import * as fc from 'fast-check';
import { YAMLException } from 'js-yaml';
import { describe, expect, test } from 'vitest';
import { patternProblem } from '../../hack/generate/regular-expression.ts';
import { textAt } from '../../src/api/fields.ts';
import { parseYaml } from '../../src/api/kubernetes-yaml.ts';
import { decodeText } from '../../src/api/text-file.ts';
import { readScenarioFile } from '../../src/cli/input/scenario-file.ts';
import { parseQuantity } from '../../src/domain/base/quantity.ts';
import { fromRfc3339, instant, parseDuration } from '../../src/domain/base/time.ts';
import { parseTarget } from '../../src/domain/graph/dns/desired.ts';
import { parseTxtOwnership } from '../../src/domain/graph/dns/switch-readiness.ts';
import { parseExpression } from '../../src/domain/graph/user-rules/cel.ts';
import { PointDamagedError } from '../../src/replication/engine.ts';
import { writeArchive } from '../../src/replication/points/archive.ts';
import { ExecReader, MAX_OUTPUT_BYTES } from '../../src/system/kube/client/exec.ts';
import { parseKubeconfig } from '../../src/system/kube/client/kubeconfig.ts';
import { errorFromResponse } from '../../src/system/kube/client/status-error.ts';
import { anObject } from './objects.ts';
import { readArchive } from './store/read-archive.ts';

const SEED = 20_261_221;

interface Parser {
  readonly name: string;
  /** Valid input from which the damaged variants are derived. */
  readonly sample: string;
  /** Returns true if the parser produced a result or an error message. */
  readonly parse: (text: string) => boolean;
}

const KUBECONFIG = `apiVersion: v1
kind: Config
current-context: west
contexts: [{ name: west, context: { cluster: west, user: admin } }]
clusters:
  - name: west
    cluster: { server: "https://west.example.com:6443", insecure-skip-tls-verify: true }
users: [{ name: admin, user: { token: abc } }]
`;

const isValidOrExplained = (result: { readonly kind: string }): boolean => {
  const message = textAt(result, 'message') ?? textAt(result, 'problem', 'message');
  return !['invalid', 'problem'].includes(result.kind) || /\w/.test(message ?? '');
};
const isFiniteOrUndefined = (value: number | undefined): boolean =>
  value === undefined || Number.isFinite(value);
/** For parsers that return undefined for unknown input, only termination is checked. */
const terminates = (_answer: unknown): boolean => true;

const PARSERS: readonly Parser[] = [
  {
    name: 'a kubeconfig',
    sample: KUBECONFIG,
    parse: (text) => isValidOrExplained(parseKubeconfig(text, { kind: 'secret' }, instant(0))),
  },
  {
    name: 'a scenario file',
    sample: `apiVersion: antipode.dev/v1alpha1
kind: DRScenario
metadata: &a { name: shop }
spec: { source: { <<: *a, region: west }, recovery: *a }
`,
    parse: (text) =>
      isValidOrExplained(readScenarioFile(text, { name: 'f', namespace: undefined, fallback: 'dr' })),
  },
  {
    name: 'a CEL expression',
    sample: "object.kind == 'Deployment' && other.metadata.name in object.spec.names.map(n, n + '-db')",
    parse: (text) => isValidOrExplained(parseExpression(text, true, 'bool')),
  },
  {
    name: 'a duration',
    sample: '1d12h30m5s250ms',
    parse: (text) => isFiniteOrUndefined(parseDuration(text)),
  },
  {
    name: 'an instant',
    sample: '2026-03-01T11:00:00.123Z',
    parse: (text) => isFiniteOrUndefined(fromRfc3339(text)),
  },
  { name: 'a quantity', sample: '1.5e3Mi', parse: (text) => isFiniteOrUndefined(parseQuantity(text)) },
  { name: 'an address', sample: '2001:db8::1', parse: (text) => terminates(parseTarget(text)) },
  {
    name: 'an external-dns TXT record',
    sample: '"heritage=external-dns,external-dns/owner=dr,external-dns/resource=service/dr/shop"',
    parse: (text) => terminates(parseTxtOwnership('a-shop.test', text)),
  },
  {
    name: 'a regular expression',
    sample: '^(a|b[c-e]{1,3})+\\.test$',
    parse: (text) => terminates(patternProblem(text)),
  },
  {
    name: 'an API server error',
    sample: '{"kind":"Status","reason":"Forbidden","message":"no","details":{"causes":[{"message":"x"}]}}',
    parse: (text) =>
      errorFromResponse(403, text, { cluster: 'west', verb: 'get', kind: 'Pod' }).message.includes('west'),
  },
];

/** Generates variants of `text` with parts removed or replaced by typical stray characters. */
const damaged = (text: string): fc.Arbitrary<string> =>
  fc
    .array(
      fc.record({
        from: fc.nat(text.length),
        length: fc.nat(20),
        piece: fc.oneof(
          fc.constantFrom(
            '',
            '\u0000',
            '\uFEFF',
            '\t',
            '\r\n',
            '{',
            '[',
            '"',
            "'",
            '&a',
            '*a',
            '9'.repeat(30),
          ),
          fc.string({ unit: 'binary', maxLength: 8 }),
        ),
      }),
      { minLength: 1, maxLength: 5 },
    )
    .map((cuts) =>
      cuts.reduce(
        (before, { from, length, piece }) => before.slice(0, from) + piece + before.slice(from + length),
        text,
      ),
    );

describe.each(PARSERS)('$name', ({ sample, parse }) => {
  test('is parsed or rejected with a message when it is damaged', async () => {
    expect(parse(sample)).toBe(true);
    await fc.assert(fc.property(damaged(sample), parse), { seed: SEED, numRuns: 500 });
  });

  // A parser that needs more than linear time for these inputs exceeds the test timeout.
  test.each(['9', '(', '[', ' ', 'a.', '!', '- a\n', '"', '\\'])(
    'is handled in time when it is a million characters of %j',
    (piece) => {
      const long = piece.repeat(1_000_000 / piece.length);
      expect([parse(long), parse(sample + long)]).toEqual([true, true]);
    },
  );
});

test('YAML is refused, or its aliases expand within the limit', async () => {
  const use = fc.record({ target: fc.nat(2), copies: fc.nat(12), key: fc.constantFrom('k', '<<') });
  const level = fc.array(use, { maxLength: 2 });
  await fc.assert(
    fc.asyncProperty(fc.array(level, { maxLength: 12 }), async (levels) => {
      const lines = levels.map((uses, index) => {
        const pairs = uses.map(
          ({ target, copies, key }) => `${key}: [${`*a${Math.max(0, index + 1 - target)},`.repeat(copies)}]`,
        );
        return `a${index + 1}: &a${index + 1} { ${pairs.join(', ')} }`;
      });
      const text = [`a0: &a0 { x: ${'y'.repeat(1000)} }`, ...lines].join('\n');
      const lengthOrError = Promise.try(() => JSON.stringify(parseYaml(text)).length);
      const length = await lengthOrError.catch((error) =>
        error instanceof YAMLException ? 0 : Promise.reject(error),
      );
      expect(length).toBeLessThan(2 ** 22);
    }),
    { seed: SEED },
  );
});

const levels = Array.from({ length: 10 }, (_, at) => `a${at + 1}: &a${at + 1} [${`*a${at},`.repeat(9)}]`);
const manyKeys = Array.from({ length: 20_000 }, (_, at) => `k${at}: 1`).join(', ');

test.each([
  ['ten levels of aliases', ['a0: &a0 x', ...levels].join('\n')],
  ['an alias that contains itself', 'a: &a { x: *a }'],
  ['a large map that is merged many times', `a: &a { ${manyKeys} }\nb: [${'{ <<: *a },'.repeat(20_000)}]`],
])('YAML with %s is refused', (_, text) => {
  expect(() => parseYaml(text)).toThrow(/aliases/);
});

test('YAML with millions of entries is refused before it is parsed', () => {
  expect(() => parseYaml('- a\n'.repeat(2 ** 22))).toThrow(/million/);
});

test('text files are decoded whatever their bytes are', async () => {
  const bytes = fc.uint8Array({ maxLength: 64 });
  const marks = fc.constantFrom([], [0xff, 0xfe], [0xfe, 0xff], [0xef, 0xbb, 0xbf]);
  await fc.assert(
    fc.property(marks, bytes, (mark, rest) => {
      expect(typeof decodeText(Uint8Array.from([...mark, ...rest]))).toBe('string');
    }),
    { seed: SEED },
  );
});

test('arbitrary exec messages never throw, and the kept output is bounded', async () => {
  const message = fc
    .tuple(fc.integer({ min: 0, max: 4 }), fc.uint8Array({ maxLength: 2000, size: 'max' }))
    .map(([channel, content]) => Buffer.from([channel, ...content]));
  await fc.assert(
    fc.property(fc.array(message, { maxLength: 20 }), (messages) => {
      const reader = new ExecReader();
      for (const one of messages) reader.push(one);
      expect(reader.output.length).toBeLessThanOrEqual(MAX_OUTPUT_BYTES);
    }),
    { seed: SEED, numRuns: 200 },
  );
});

test('an archive with flipped bytes is read or reported as damaged', async () => {
  const type = {
    group: '',
    version: 'v1',
    resource: 'configmaps',
    kind: 'ConfigMap',
    namespaced: true,
    verbs: [],
  };
  const archive = await writeArchive([
    { object: anObject('ConfigMap', 'shop/a', { data: { a: 'b' } }), type },
  ]);
  const flips = fc.array(fc.tuple(fc.nat(archive.length - 1), fc.integer({ min: 1, max: 255 })), {
    minLength: 1,
  });
  await fc.assert(
    fc.property(flips, async (changes) => {
      const bytes = Uint8Array.from(archive);
      for (const [at, by] of changes) bytes[at] = (bytes[at] ?? 0) ^ by;
      const outcome = await readArchive(bytes).catch((error: unknown) => error);
      expect(outcome instanceof Map || outcome instanceof PointDamagedError).toBe(true);
    }),
    { seed: SEED, numRuns: 200 },
  );
});
