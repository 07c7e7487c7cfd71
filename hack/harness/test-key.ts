/** The recovery key of labs and tests. It is public, and protects nothing. */
import type { RecoveryKey } from '../../src/domain/objects/point-format/recovery-key.ts';

export const TEST_KEY: RecoveryKey = {
  secret: 'AGE-SECRET-KEY-13C8VDKL436M3U6TFUXL4V6DV3A8MXSS0FKCGJLEW7G02Z5K3EJ2Q5KNFN3',
  id: 'age16cr803zl83dje3etm2cwxzys6mfjkvv9kl0wd8m8np2w2wtnr3as5t22hn',
};
