import { expect, test } from 'vitest';
import { installRegion } from '../../../hack/harness/install.ts';
import { getLab } from '../lab.ts';

/** Other files leave the policies of other releases in the lab. */
const POLICY = '/antipode-recovery-removes-placeholders-only';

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

  expect(await policiesWith('recovery.tests=true')).toContain(POLICY);
  expect(await policiesWith('recovery.tests=true', 'bothWays=true')).not.toContain(POLICY);
});
