import { describe, expect, test } from 'vitest';
import { anObject } from '../../../../test/support/objects.ts';
import { decideVolumeBinding, type VolumeBindingFacts } from './volume-binding.ts';

const letters = { nfs: { server: 'files', path: '/letters' }, accessModes: ['ReadWriteMany'] };
const trash = { nfs: { server: 'files', path: '/trash' }, accessModes: ['ReadWriteMany'] };
const had = { name: 'letters', spec: letters };
const disk = {
  name: 'pvc-1',
  provisioned: true as const,
  spec: { csi: { driver: 'ebs', volumeHandle: 'vol-1' } },
};

const aPvc = (spec: object = {}) =>
  anObject('PersistentVolumeClaim', 'archive/letters', {
    metadata: { uid: 'now' },
    spec: {
      storageClassName: 'share',
      accessModes: ['ReadWriteMany'],
      resources: { requests: { storage: '5Gi' } },
      ...spec,
    },
  });
const aVolume = (name: string, spec: object = {}, status: object = { phase: 'Available' }) =>
  anObject('PersistentVolume', name, {
    spec: { capacity: { storage: '10Gi' }, storageClassName: 'share', ...spec },
    status,
  });
const aClass = (name: string, provisioner: string) => anObject('StorageClass', name, { provisioner });
const claimedBy = (name: string, uid?: string) => ({ claimRef: { namespace: 'archive', name, uid } });

const place = (facts: Partial<VolumeBindingFacts>) =>
  decideVolumeBinding({
    claim: aPvc(),
    sourceVolume: had,
    isCopied: false,
    isShared: false,
    isExcluded: false,
    classes: [],
    volumes: [],
    ...facts,
  });

describe('a PVC whose volume has survived in the region of the capture', () => {
  const capturedHere = { name: 'p1', capturedAt: '2026-03-01T12:00:00Z' };
  const survivor = (metadata: object = {}, spec: object = {}, phase = 'Released') =>
    anObject('PersistentVolume', 'letters', {
      metadata: { creationTimestamp: '2026-01-01T00:00:00Z', ...metadata },
      spec: { ...claimedBy('letters', 'old'), persistentVolumeReclaimPolicy: 'Retain', ...spec },
      status: { phase },
    });
  const dynamic = { classes: [aClass('share', 'ebs')] };
  const asked = (point: string) => ({ annotations: { 'antipode.dev/instead-of': point } });

  test.each([
    ['its class cannot provision a volume', {}, survivor(), 'survived'],
    ['its data was not copied', { ...dynamic, isCopied: false }, survivor(), 'survived'],
    ['its copy can be restored', dynamic, survivor(), 'new'],
    ['the user asks for the volume', dynamic, survivor(asked('p1')), 'survived'],
    ['the user asked for it with another point', dynamic, survivor(asked('p0')), 'new'],
    ['the user has reserved it', dynamic, survivor({}, claimedBy('letters'), 'Available'), 'survived'],
    ['another PVC has had it since', {}, survivor(asked('p1'), claimedBy('other', 'x')), 'waits'],
    ['it is still bound', {}, survivor({}, {}, 'Bound'), 'waits'],
    ['it is about to be reclaimed', {}, survivor({}, { persistentVolumeReclaimPolicy: 'Delete' }), 'waits'],
    ['it was recreated since', {}, survivor({ creationTimestamp: '2026-03-02T00:00:00Z' }), 'waits'],
    ['the point is from another region', { capturedHere: undefined }, survivor(), 'new'],
  ])('if %s', (_when, facts, volume, kind) => {
    expect(place({ capturedHere, isCopied: true, volumes: [volume], ...facts }).kind).toBe(kind);
  });
});

describe('a PVC that was on a file server', () => {
  test('gets the volume on the same storage, regardless of its name', () => {
    const volumes = [aVolume('letters', trash), aVolume('post', letters)];
    expect(place({ volumes })).toMatchObject({ kind: 'own', volume: { metadata: { name: 'post' } } });
  });

  test('waits if the available volume with that name is on other storage', () => {
    expect(place({ volumes: [aVolume('letters', trash)] })).toEqual({ kind: 'waits', why: undefined });
  });

  test('waits instead of getting a new volume from its StorageClass', () => {
    const classes = [aClass('share', 'nfs.example')];
    expect(place({ classes })).toEqual({ kind: 'waits', why: undefined });
    expect(place({ classes, isExcluded: true })).toEqual({ kind: 'new' });
  });

  test('has its volume recreated if the region can reach the server', () => {
    expect(place({ isShared: true })).toEqual({ kind: 'restored' });
  });

  test.each([
    ['another PVC has it', claimedBy('copy', 'x'), /belongs to PVC archive\/copy/],
    ['it belongs to an earlier PVC with the same name', claimedBy('letters', 'old'), /spec\.claimRef\.uid/],
    ['it has another class', { storageClassName: 'nfs' }, /StorageClass "nfs".*"share"/],
  ])('reports why its volume is unusable: %s', (_, spec, why) => {
    const volumes = [aVolume('post', { ...letters, ...spec })];
    expect(place({ volumes, isShared: true })).toEqual({ kind: 'waits', why: expect.stringMatching(why) });
  });
});

test('a PVC gets the volume that is reserved for it', () => {
  const volumes = [aVolume('replica', { ...trash, ...claimedBy('letters') })];
  expect(place({ volumes })).toMatchObject({ kind: 'own', volume: { metadata: { name: 'replica' } } });
});

describe('a dynamically provisioned PVC', () => {
  const classes = [aClass('share', 'ebs'), aClass('local', 'kubernetes.io/no-provisioner')];

  test('gets a new one', () => {
    expect(place({ sourceVolume: disk, classes })).toEqual({ kind: 'new' });
    expect(place({ sourceVolume: disk })).toEqual({ kind: 'new' });
  });

  test.each([
    ['is free and large enough', {}, {}, true],
    ['is reserved for it, though its data is copied', claimedBy('letters'), {}, true],
    ['is too small', { capacity: { storage: '1Gi' } }, {}, false],
    ['has another class', { storageClassName: 'other' }, {}, false],
    ['is a block volume', { volumeMode: 'Block' }, {}, false],
    ['is ReadWriteOnce', { accessModes: ['ReadWriteOnce'] }, {}, false],
    ['was released', { claimRef: { namespace: 'other', name: 'x', uid: 'y' } }, { phase: 'Released' }, false],
  ])('detects whether it would be bound to an existing volume that %s', (_, spec, status, wouldBind) => {
    const volumes = [aVolume('old', { ...trash, ...spec }, { phase: 'Available', ...status })];
    const expected = wouldBind ? { kind: 'given-another', volume: 'old' } : { kind: 'new' };
    expect(place({ sourceVolume: disk, classes, volumes, isCopied: true })).toEqual(expected);
  });

  test.each([
    ['requests no class', { storageClassName: '' }],
    ['requests a class without a provisioner', { storageClassName: 'local' }],
    ['has a selector, which prevents provisioning', { selector: { matchLabels: { disk: 'fast' } } }],
  ])('waits when it %s', (_, spec) => {
    expect(place({ sourceVolume: disk, classes, claim: aPvc(spec) })).toEqual({
      kind: 'waits',
      why: undefined,
    });
  });
});
