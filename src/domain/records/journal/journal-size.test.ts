import { describe, expect, test } from 'vitest';
import type { StepStatus } from '../../../api/v1alpha1/dr-execution.ts';
import { fitsPlanned, withinSize } from './journal-size.ts';

const ETCD = 1.5 * 1024 * 1024;

const stepsOf = (count: number, idLength: number, changes: Partial<StepStatus> = {}): StepStatus[] =>
  Array.from({ length: count }, (_, index) => ({
    id: `restore/ConfigMap/shop/${String(index).padStart(idLength, '0')}`,
    kind: 'Restore',
    phase: 'Pending',
    needs: ['prepare', 'restore/Namespace/shop'],
    objects: 8,
    ...changes,
  }));

describe('a planned journal', () => {
  test('has room for 1,600 steps of ordinary names', () => {
    expect(fitsPlanned(stepsOf(1600, 20))).toBe(true);
  });

  test('has no room for 1,600 steps with very long names', () => {
    expect(fitsPlanned(stepsOf(1600, 500))).toBe(false);
  });

  test('has no room for steps that each depend on all earlier ones', () => {
    const steps = stepsOf(1000, 20).map((step, index, all) => ({
      ...step,
      needs: all.slice(0, index).map(({ id }) => id),
    }));

    expect(fitsPlanned(steps)).toBe(false);
  });
});

describe('a journal that is written', () => {
  test('keeps its full messages while they fit', () => {
    const status = { steps: stepsOf(3, 20, { message: 'm'.repeat(1024) }) };

    expect(withinSize(status)).toBe(status);
  });

  test('always fits, because its messages are truncated', () => {
    const message = 'é'.repeat(1024);
    const status = { steps: stepsOf(1600, 20, { message, notes: Array.from({ length: 8 }, () => message) }) };

    const written = withinSize(status);

    expect(Buffer.byteLength(JSON.stringify(written))).toBeLessThan(ETCD);
    expect(written.steps).toHaveLength(1600);
    expect(written.steps?.[0]?.message).toMatch(/^é+…$/);
  });
});

test('the results of thousands of PVCs fit into the journal', () => {
  const pvcs = Array.from({ length: 3000 }, (_, index) => ({
    claim: `PersistentVolumeClaim/shop/data-${index}`,
    kind: 'pending' as const,
    message: 'm'.repeat(1000),
  }));

  const status = withinSize({ steps: stepsOf(1600, 20), findings: { pvcs } });

  expect(JSON.stringify(status).length).toBeLessThan(ETCD);
  expect(status.findings?.pvcs).toHaveLength(2048);
});
