/** Tests the restores from a recovery point, and the answers to a mass deletion. The test delivers each Inspect. */
import type { Page } from 'playwright-core';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { textAt } from '../../src/api/fields.ts';
import { drExecutionSpec } from '../../src/api/v1alpha1/dr-execution.ts';
import type { PvcEntry } from '../../src/domain/data/points/point-contents.ts';
import { MASS_DELETION_MARKER } from '../../src/domain/data/points/source-losses.ts';
import { aCondition } from '../support/moves.ts';
import { openPage, problemsOnAllScreens, SIZES } from './browser.ts';
import { bundled } from './bundled.ts';
import { execution, step } from './sample-executions.ts';
import { ago, HOSTILE_TEXT, object } from './sample-object.ts';
import { lostRegion, quiet, scenario } from './samples.ts';
import { type ServedCluster, serveCluster } from './server.ts';

const POINT = 'dr-shop-2';
const pvc = (name: string): string => `PersistentVolumeClaim/shop/${name}`;
/** `uploads` has since been deleted. */
const PVCS: readonly PvcEntry[] = [
  { claim: pvc('db'), strategy: 'Mover', copiedAs: 'Files', isDatabase: true },
  { claim: pvc('media'), strategy: 'Mover', copiedAs: 'Files' },
  { claim: pvc('uploads'), strategy: 'Mover', copiedAs: 'Files' },
  { claim: pvc('index'), strategy: 'VolSync' },
];
const volumes = PVCS.filter(({ claim }) => claim !== pvc('uploads')).map(({ claim, strategy }) => ({
  claim,
  strategy: strategy === 'Mover' ? ('Mover' as const) : ('VolSync' as const),
  reason: 'as requested',
}));
const DIFF = `changed ConfigMap/shop/settings
   data:
  -  mode: live
  +  mode: ${HOSTILE_TEXT}
added ConfigMap/shop/new
deleted Deployment.apps/shop/web
`;
const FOLDERS: Readonly<Record<string, readonly object[]>> = {
  '/': [{ path: '/invoices', type: 'dir', mtime: '2026-12-24T08:00:00Z' }],
  '/invoices': [{ path: '/invoices/2026 ü.pdf', type: 'file', size: 4096, mtime: '2026-12-24T08:00:00Z' }],
};

const shown = bundled();
let cluster: ServedCluster;
let page: Page;
let inspected: unknown[];

beforeEach(async () => {
  cluster = await serveCluster(shown.pages, {
    ...quiet,
    drscenarios: [scenario('shop', { status: { volumes } })],
  });
  inspected = [];
});
afterEach(() => cluster.close());

async function open(hash = '#/scenario/dr/shop'): Promise<void> {
  ({ page } = await openPage(shown.browser, `${cluster.url}${hash}`, { ...SIZES[0], theme: 'light' }));
  await page.route('**/api/inspect', (route) => {
    const request: unknown = route.request().postDataJSON();
    inspected.push(request);
    if (textAt(request, 'inspect', 'action') === 'Diff') return route.fulfill({ body: DIFF });
    const files = FOLDERS[textAt(request, 'inspect', 'path') ?? ''];
    return route.fulfill({
      body: files?.map((file) => JSON.stringify(file)).join('\n') ?? JSON.stringify(PVCS),
    });
  });
}

const press = (name: string) => page.getByRole('button', { name, exact: true }).click();

async function openPoint(): Promise<void> {
  await press('Recovery points');
  await page.getByRole('row', { name: POINT }).getByRole('button').click();
}

async function confirm(button: string): Promise<void> {
  await page.getByLabel('Reason').fill('a mistake');
  await page.getByLabel('Type shop to confirm').fill('shop');
  await press(button);
}

/** The spec of the only execution, as the API's schema reads it. */
async function started() {
  await page.waitForURL('**/#/execution/dr/*');
  expect(cluster.created).toHaveLength(1);
  const { reason: _, requestedBy: __, ...spec } = drExecutionSpec.parse(cluster.created[0]?.object['spec']);
  return spec;
}
const RESTORE = { scenario: 'shop', kind: 'Restore', recoveryPoint: POINT };

it('restores changed and deleted objects, but offers none that was added since', async () => {
  await open();
  await openPoint();
  await press('Show changes since then');
  await press('Select all');
  expect(await problemsOnAllScreens(page, 'point')).toEqual([]);
  await press('Restore 2 objects…');
  expect(await problemsOnAllScreens(page, 'restore-objects')).toEqual([]);
  await press('Cancel');
  await press('Restore 2 objects…');
  await confirm('Restore');

  expect(await started()).toEqual({
    ...RESTORE,
    objects: ['ConfigMap/shop/settings', 'Deployment.apps/shop/web'],
  });
});

it('browses and recreates a PVC that has since been deleted', async () => {
  await open();
  await openPoint();
  await press('Browse shop/uploads');
  await press('invoices/');
  await page.getByText('2026 ü.pdf').waitFor();
  await page.getByRole('checkbox', { name: 'shop/uploads' }).check();
  expect(await page.getByRole('button', { name: 'Restore in place…' }).isDisabled()).toBe(true);
  await press('Recreate…');
  await confirm('Restore');

  expect(await started()).toEqual({ ...RESTORE, objects: [pvc('uploads')] });
  expect(inspected.at(-1)).toMatchObject({
    recoveryPoint: POINT,
    inspect: { pvc: 'shop/uploads', path: '/invoices' },
  });
});

it('puts a file back, and undoes that', async () => {
  await open();
  await openPoint();
  await press('Browse shop/media');
  await press('invoices/');
  await page.getByText('2026 ü.pdf').waitFor();
  expect(await problemsOnAllScreens(page, 'files')).toEqual([]);
  await press('Put back 2026 ü.pdf');
  await confirm('Restore');
  const file = { objects: [pvc('media')], path: '/invoices/2026 ü.pdf' };
  const spec = await started();
  expect(spec).toEqual({ ...RESTORE, ...file });

  const undo = 'shop-back-x7k2p';
  const steps = [step(`put-back/${pvc('media')}`, 'PutBack', 9, 5)];
  cluster.put('drexecutions', execution(undo, spec, { phase: 'Succeeded', steps }, ago(10)));
  await press('Undo this restore…');
  await confirm('Restore');

  await expect.poll(() => cluster.created[1]?.object['spec']).toMatchObject({ ...file, undo });
});

it('opens only the database of a PVC', async () => {
  await open();
  await openPoint();
  await press('Open its database for 4 hours');

  expect(await started()).toEqual({ ...RESTORE, kind: 'Test', objects: [pvc('db')], keepFor: '4h' });
  await page.getByRole('heading', { name: 'Database copy of shop' }).waitFor();
});

it('restores PVCs in place', async () => {
  await open();
  await openPoint();
  for (const name of ['shop/db', 'shop/media']) await page.getByRole('checkbox', { name }).check();
  await press('Restore in place…');
  await confirm('Replace the data');

  expect(await started()).toEqual({ ...RESTORE, objects: [pvc('db'), pvc('media')], inPlace: true });
});

it("restores a PVC beside the original, also if the point's PVCs cannot be listed", async () => {
  await open();
  await page.route('**/api/inspect', (route) =>
    route.fulfill({ status: 502, json: { message: 'no route' } }),
  );
  await openPoint();
  await page.getByRole('alert').getByText('no route').waitFor();
  await page.getByRole('checkbox', { name: 'shop/media' }).check();
  await press('Restore beside the original');

  expect(await started()).toEqual({ ...RESTORE, objects: [pvc('media')], copyTo: 'media-copy98' });
});

it('tells a reader which permission reading a point needs, and sends no request', async () => {
  cluster.behavior.isAllowed = false;
  await open();
  await openPoint();
  await page.getByRole('dialog').getByText('permission to create DRExecutions').first().waitFor();
  await page.getByRole('button', { name: 'Show changes since then' }).press('Enter');

  expect(inspected).toEqual([]);
});

describe('a mass deletion that awaits confirmation', () => {
  const message = `since recovery point ${POINT}, 32 of 47 objects were deleted`;
  const vanished = { point: POINT, message, marker: MASS_DELETION_MARKER, isTold: true };
  const keep = (text: string) =>
    cluster.put('recoverypoints', object('RecoveryPoint', POINT, { scenario: 'shop', keep: text }, {}));

  beforeEach(() => {
    const conditions = [{ ...aCondition('SourceIntact', 'False', 'MuchVanished'), message }];
    cluster.put('drscenarios', scenario('shop', { status: { volumes, vanished }, conditions }));
  });

  it.each([
    [MASS_DELETION_MARKER, null],
    [`audit; ${MASS_DELETION_MARKER}`, 'audit'],
  ])('is confirmed by removing only the marker from %j', async (before, after) => {
    keep(before);
    await open();
    await press('Confirm the deletion…');
    await page.getByLabel('Type shop to confirm').press('Enter');
    expect(cluster.changed).toEqual([]);
    await page.getByLabel('Type shop to confirm').fill('shop');
    await press('Release the good copies');
    await page.waitForSelector('dialog', { state: 'detached' });

    expect(cluster.changed).toEqual([
      { path: expect.stringContaining(`/dr/recoverypoints/${POINT}`), patch: { spec: { keep: after } } },
    ]);
  });

  it('cannot be confirmed before the operator has marked the point', async () => {
    keep('audit');
    await open();
    await press('Confirm the deletion…');
    await page.getByLabel('Type shop to confirm').fill('shop');
    await page.getByText('has no marker').waitFor();
    expect(await problemsOnAllScreens(page, 'mass-deletion')).toEqual([]);
    await page.getByLabel('Type shop to confirm').press('Enter');

    expect(cluster.changed).toEqual([]);
  });

  it('leads to the last good point', async () => {
    await open();
    await press('Restore from the last good point…');

    await expect.poll(() => inspected).toMatchObject([{ recoveryPoint: POINT }]);
  });

  it("has the last good point marked in the failover's list", async () => {
    cluster.put('regionhealths', lostRegion('eu-west'));
    await open('#/failover/dr/shop');
    await page.getByText('Choose a recovery point first.').waitFor();
    expect(await page.getByRole('dialog').innerText()).not.toContain('--point');
    const marked = await page.getByRole('option', { name: 'last good point' }).getAttribute('value');
    await page.getByRole('combobox').selectOption(marked);
    expect(await problemsOnAllScreens(page, 'failover-mass-deletion')).toEqual([]);
    await confirm('Fail over shop');

    expect(await started()).toMatchObject({ kind: 'Failover', recoveryPoint: POINT });
  });
});

it('shows on the screen that a restore was refused', async () => {
  const status = { phase: 'Refused', message: 'another one is running' } as const;
  const spec = drExecutionSpec.parse({ ...RESTORE, objects: ['ConfigMap/shop/settings'] });
  await open('#/execution/dr/shop-refused');
  cluster.put('drexecutions', execution('shop-refused', spec, status, ago(10)));

  expect((await page.getByText('Restore refused').first().boundingBox())?.x).toBeGreaterThan(0);
});
