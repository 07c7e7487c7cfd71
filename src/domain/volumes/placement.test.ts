import { describe, expect, test } from 'vitest';
import { anObject } from '../../../test/support/objects.ts';
import { type PlacementFacts, placementOf } from './placement.ts';

const letters = { nfs: { server: 'files', path: '/letters' }, accessModes: ['ReadWriteMany'] };
const trash = { nfs: { server: 'files', path: '/trash' }, accessModes: ['ReadWriteMany'] };
const had = { name: 'letters', spec: letters };
const disk = {
  name: 'pvc-1',
  provisioned: true as const,
  spec: { csi: { driver: 'ebs', volumeHandle: 'vol-1' } },
};

const aClaim = (spec: object = {}) =>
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

const place = (facts: Partial<PlacementFacts>) =>
  placementOf({
    claim: aClaim(),
    had,
    isCopied: false,
    isShared: false,
    isGivenUp: false,
    classes: [],
    volumes: [],
    ...facts,
  });

describe('a claim that was on a file server', () => {
  test('gets the volume of the same storage, whatever that is called', () => {
    const volumes = [aVolume('letters', trash), aVolume('post', letters)];
    expect(place({ volumes })).toMatchObject({ kind: 'own', volume: { metadata: { name: 'post' } } });
  });

  test('waits where the volume of its name is another, and others are free', () => {
    expect(place({ volumes: [aVolume('letters', trash)] })).toEqual({ kind: 'waits', why: undefined });
  });

  test('waits rather than be given a new volume by its class', () => {
    const classes = [aClass('share', 'nfs.example')];
    expect(place({ classes })).toEqual({ kind: 'waits', why: undefined });
    expect(place({ classes, isGivenUp: true })).toEqual({ kind: 'new' });
  });

  test('has its volume restored where the region reaches the server', () => {
    expect(place({ isShared: true })).toEqual({ kind: 'restored' });
  });

  test.each([
    ['another claim has it', claimedBy('copy', 'x'), /belongs to the claim archive\/copy/],
    ['it belongs to an earlier claim of the name', claimedBy('letters', 'old'), /spec\.claimRef\.uid/],
    ['it is of another class', { storageClassName: 'nfs' }, /class "nfs".*"share"/],
  ])('is told what is wrong with its volume there: %s', (_, spec, why) => {
    const volumes = [aVolume('post', { ...letters, ...spec })];
    expect(place({ volumes, isShared: true })).toEqual({ kind: 'waits', why: expect.stringMatching(why) });
  });
});

test('a volume that somebody has reserved for a claim is its own', () => {
  const volumes = [aVolume('replica', { ...trash, ...claimedBy('letters') })];
  expect(place({ volumes })).toMatchObject({ kind: 'own', volume: { metadata: { name: 'replica' } } });
});

describe('a claim whose volume was made for it', () => {
  const classes = [aClass('share', 'ebs'), aClass('local', 'kubernetes.io/no-provisioner')];

  test('gets a new one', () => {
    expect(place({ had: disk, classes })).toEqual({ kind: 'new' });
    expect(place({ had: disk })).toEqual({ kind: 'new' });
  });

  test.each([
    ['is free and large enough', {}, {}, true],
    ['is reserved for it, though its data is copied', claimedBy('letters'), {}, true],
    ['is too small', { capacity: { storage: '1Gi' } }, {}, false],
    ['is of another class', { storageClassName: 'other' }, {}, false],
    ['is for blocks', { volumeMode: 'Block' }, {}, false],
    ['one node may mount', { accessModes: ['ReadWriteOnce'] }, {}, false],
    ['was released', { claimRef: { namespace: 'other', name: 'x', uid: 'y' } }, { phase: 'Released' }, false],
  ])('is not made where it would be given one that %s', (_, spec, status, isGiven) => {
    const volumes = [aVolume('old', { ...trash, ...spec }, { phase: 'Available', ...status })];
    const expected = isGiven ? { kind: 'given-another', volume: 'old' } : { kind: 'new' };
    expect(place({ had: disk, classes, volumes, isCopied: true })).toEqual(expected);
  });

  test.each([
    ['asks for no class', { storageClassName: '' }],
    ['asks for a class that makes none', { storageClassName: 'local' }],
    ['chooses by labels, for which none are made', { selector: { matchLabels: { disk: 'fast' } } }],
  ])('waits when it %s', (_, spec) => {
    expect(place({ had: disk, classes, claim: aClaim(spec) })).toEqual({ kind: 'waits', why: undefined });
  });
});
