import { describe, expect, it } from 'vitest';
import { drScenarioKind } from '../../src/api/v1alpha1/dr-scenario.ts';
import { schemasOf } from './crd.ts';
import { referencePages, table } from './reference-page.ts';

function pages(splitsStatus: boolean) {
  const schemas = schemasOf(drScenarioKind);
  if (schemas.kind === 'refused') throw new Error(JSON.stringify(schemas.findings));
  return referencePages(drScenarioKind, schemas, { splitsStatus });
}

const page = (): string => pages(false)[0]?.text ?? '';

describe('referencePages', () => {
  it('can give the status a page of its own, with links both ways', () => {
    const [spec, status] = pages(true);

    expect([spec?.path, status?.path]).toEqual(['drscenario.md', 'drscenario-status.md']);
    expect(spec?.text).toContain('(drscenario-status.md)');
    expect(spec?.text).not.toContain('### status.');
    expect(status?.text).toContain('### status.rpo');
  });

  it('shows path, type, default, meaning and limits of a field', () => {
    expect(page()).toContain(
      '| `replication.keep` | integer | `5` | Number of most recent recovery points to keep. Value: 1 to 100. |',
    );
  });

  it('marks required fields and states their rules', () => {
    const line = page()
      .split('\n')
      .find((text) => text.startsWith('| `objectives.rpo` *'));

    expect(line).toContain('Must be 1s or longer.');
  });

  it('does not repeat the spec where a status holds a copy of it', () => {
    expect(page()).toContain('`acceptedSpec`');
    expect(page()).not.toContain('`acceptedSpec.source`');
  });

  it('puts common fields first, and omits internal ones', () => {
    const main = page();

    expect(main).toMatch(/^\| `conditions`.*^\| `observedGeneration`/ms);
    expect(main).not.toContain('| `placement');
    expect(main).not.toContain('Internal:');
  });

  it("links to the scenario's fields only where they are the same", () => {
    const object = { type: 'object', properties: { a: { type: 'string' } } } as const;
    const spec = { properties: { gitOps: object, resources: object } };
    const scenario = { properties: { gitOps: object, resources: { properties: {} } } };

    const text = referencePages(drScenarioKind, { spec, status: {} }, { scenarioSpec: scenario })[0]?.text;

    expect(text).toContain('(drscenario.md#specgitops)');
    expect(text).not.toContain('`gitOps.a`');
    expect(text).toContain('`resources.a`');
  });

  it('lists the rules on the whole object', () => {
    expect(page()).toContain('- recovery.region must differ from source.region');
  });
});

describe('table', () => {
  it('escapes a pipe character in a cell', () => {
    expect(table(['a'], [['x|y']])).toBe('| a |\n| --- |\n| x\\|y |');
  });
});
