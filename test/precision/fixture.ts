/**
 * Loads the applications in test/fixtures/charts: their manifests and the edges that they are expected to produce.
 * The expectations are stored as data, so that a rule is never checked against its own output.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { loadAll } from 'js-yaml';
import { arrayAt, textAt } from '../../src/api/fields.ts';
import { type KubeObject, objectKey } from '../../src/api/object.ts';

/** An expected edge: `from` needs `to`. Both are keys in `refKey` format. */
export interface ExpectedEdge {
  readonly from: string;
  readonly to: string;
  /** The field or the fact it was read from. */
  readonly why: string;
}

export interface Fixture {
  readonly name: string;
  readonly objects: readonly KubeObject[];
  /** Edges that must be found as certain. */
  readonly certain: readonly ExpectedEdge[];
  /** Edges that should be found, such as Service names in settings and objects that a webhook reviews. */
  readonly likely: readonly ExpectedEdge[];
  /** Edges that are correct but not required. Finding or missing them does not affect the score. */
  readonly accepted: readonly ExpectedEdge[];
  /** Traps: edges that must not be found, not even as references to missing objects. */
  readonly forbidden: readonly ExpectedEdge[];
}

const CHARTS = new URL('../fixtures/charts/', import.meta.url);

/**
 * Returns all applications, sorted by name.
 * @throws Error if an expectation names an object that is not in the manifests
 */
export function loadFixtures(): readonly Fixture[] {
  const folders = readdirSync(CHARTS, { withFileTypes: true }).filter((entry) => entry.isDirectory());
  return folders.map(({ name }) => loadFixture(name)).toSorted((a, b) => (a.name < b.name ? -1 : 1));
}

function loadFixture(name: string): Fixture {
  const text = readFileSync(new URL(`${name}/manifests.yaml`, CHARTS), 'utf8');
  const objects = loadAll(text) as readonly KubeObject[];
  const expected: unknown = JSON.parse(readFileSync(new URL(`${name}/expected.json`, CHARTS), 'utf8'));
  const fixture = {
    name,
    objects,
    certain: edgesAt(expected, 'certain'),
    likely: edgesAt(expected, 'likely'),
    accepted: edgesAt(expected, 'accepted'),
    forbidden: edgesAt(expected, 'forbidden'),
  };
  const known = new Set(objects.map((object) => objectKey(object)));
  for (const { from, to } of [...fixture.certain, ...fixture.likely, ...fixture.accepted]) {
    const unknown = [from, to].find((key) => !known.has(key));
    if (unknown !== undefined)
      throw new Error(`${name}/expected.json names ${unknown}, which is not in the manifests.`);
  }
  return fixture;
}

function edgesAt(expected: unknown, list: string): readonly ExpectedEdge[] {
  return arrayAt(expected, list).map((edge) => {
    const [from, to, why] = [textAt(edge, 'from'), textAt(edge, 'to'), textAt(edge, 'why')];
    if (from === undefined || to === undefined || why === undefined) {
      throw new Error(`An edge of "${list}" lacks from, to or why: ${JSON.stringify(edge)}`);
    }
    return { from, to, why };
  });
}
