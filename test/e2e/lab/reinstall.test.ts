import { expect, test } from 'vitest';
import { installRegion } from '../../../hack/harness/install.ts';
import { getLab } from '../lab.ts';

test('an installation removes the admission policies that only earlier values rendered', async () => {
  const { recovery } = await getLab();
  const policiesWith = async (...values: string[]) => {
    await installRegion(recovery, 'recovery', values);
    return recovery.kubectl([
      'get',
      'validatingadmissionpolicies,validatingadmissionpolicybindings',
      '-oname',
    ]);
  };

  expect(await policiesWith('bothWays=false')).toContain('removes-placeholders-only');
  expect(await policiesWith()).not.toContain('removes-placeholders-only');
});
