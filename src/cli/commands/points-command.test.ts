import { describe, expect, it } from 'vitest';
import { run, scenario } from '../../../test/support/cli/program.ts';
import { anObject } from '../../../test/support/objects.ts';

const aPoint = (name: string, status: object, spec: object = {}) =>
  anObject('RecoveryPoint', `dr/${name}`, {
    apiVersion: 'antipode.dev/v1alpha1',
    spec: { scenario: 'shop', ...spec },
    status,
  });

const objective = [
  scenario(),
  aPoint('old', {
    sequence: 1,
    capturedAt: '2026-02-27T12:00:00Z',
    verifiedAt: '2026-02-27T12:00:10Z',
    provenAt: '2026-03-01T09:00:00Z',
    data: '2/3',
    bytes: 1_258_291,
    size: '1.2Mi',
  }),
  aPoint('new', { sequence: 2, capturedAt: '2026-03-01T12:01:20Z' }, { keep: 'before the\nmigration' }),
  aPoint('of-another', { sequence: 3 }, { scenario: 'blog' }),
];

describe('antipode points', () => {
  it('lists the points of a scenario, newest first', async () => {
    const { code, stdout, stderr } = await run(['points', 'shop'], { objective });

    expect({ code, stderr }).toEqual({ code: 0, stderr: '' });
    expect(stdout).toMatchInlineSnapshot(`
      "POINT  AGE  VERIFIED  PROVEN  DATA  SIZE   KEPT
      new    40s  -         -       -     -      before the migration
      old    2d   2d        3h2m    2/3   1.2Mi
      "
    `);
  });

  it('prints them as JSON', async () => {
    const { stdout } = await run(['points', 'shop', '-o', 'json'], { objective });

    expect(JSON.parse(stdout)).toMatchObject({
      points: [
        { name: 'new', kept: 'before the\nmigration' },
        { name: 'old', bytes: 1_258_291 },
      ],
    });
  });

  it.each([
    ['shop', 'has no recovery point yet: run antipode status shop'],
    ['nothing', 'no DRScenario dr/nothing'],
  ])('exits with 1 if there is no recovery point: %s', async (name, message) => {
    const { code, stderr } = await run(['points', name], { objective: [scenario()] });

    expect(code).toBe(1);
    expect(stderr).toContain(message);
  });
});
