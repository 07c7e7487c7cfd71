import { expect, test } from 'vitest';
import { GROUP, VERSION } from '../../api/v1alpha1/common.ts';
import { kinds } from '../../api/v1alpha1/kinds.ts';
import { EXECUTIONS, POLICIES, RECOVERY_POINTS, REGIONS, SCENARIOS } from './resource-types.ts';

test.for(kinds)('the resource type of $kind matches its CRD', ({ kind, plural, scope }) => {
  const type = [EXECUTIONS, POLICIES, RECOVERY_POINTS, REGIONS, SCENARIOS].find((one) => one.kind === kind);

  expect(type).toMatchObject({
    group: GROUP,
    version: VERSION,
    resource: plural,
    namespaced: scope === 'Namespaced',
  });
});
