/** The chart's roles let each volume replication method create its objects. A new method needs a row here. */

import { loadAll } from 'js-yaml';
import { expect, test } from 'vitest';
import { arrayAt } from '../../../src/api/fields.ts';
import { METHOD_NAMES, type MethodName } from '../../../src/api/v1alpha1/dr-scenario-volumes.ts';
import { METHOD_KINDS } from '../../../src/domain/objects/method-kinds.ts';
import { render } from './helm.ts';

interface Kind {
  readonly group: string;
  readonly kind: string;
}

const snapshot = { group: 'snapshot.storage.k8s.io', kind: 'VolumeSnapshot' };

/** The value that enables each method if it is off by default, and what it creates in both regions besides its METHOD_KINDS. */
const CHART: Readonly<Record<MethodName, { readonly value?: string; readonly creates: readonly Kind[] }>> = {
  SnapshotHandle: { creates: [snapshot] },
  Mover: {
    creates: [snapshot, { group: '', kind: 'Pod' }, { group: '', kind: 'PersistentVolume' }],
  },
  VolSync: { value: 'volumes.volsync=true', creates: [{ group: '', kind: 'Secret' }] },
  VeleroDataMover: { value: 'velero.enabled=true', creates: [{ group: 'velero.io', kind: 'Backup' }] },
};

const allowsCreating = (rule: unknown, { group, kind }: Kind): boolean =>
  arrayAt(rule, 'verbs').includes('create') &&
  arrayAt(rule, 'apiGroups').includes(group) &&
  arrayAt(rule, 'resources').some((resource) => resource === '*' || resource === `${kind.toLowerCase()}s`);

test.each(
  METHOD_NAMES.flatMap((method) => (['source', 'recovery'] as const).map((part) => ({ method, part }))),
)('lets $method create its objects with part=$part', async ({ method, part }) => {
  const { value, creates } = CHART[method];
  const needed = [...creates, ...METHOD_KINDS[method][part]];

  const manifests = loadAll(await render([`part=${part}`, ...(value === undefined ? [] : [value])]));

  const rules = manifests.flatMap((manifest) => arrayAt(manifest, 'rules'));
  expect(needed).not.toEqual([]);
  expect(needed.filter((kind) => !rules.some((rule) => allowsCreating(rule, kind)))).toEqual([]);
});
