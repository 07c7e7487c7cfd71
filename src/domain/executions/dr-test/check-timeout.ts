/** The time that a DR test check has to pass. */
import type { CheckSpec } from '../../../api/v1alpha1/dr-scenario-verification.ts';
import { type Millis, parseDuration, seconds } from '../../base/time.ts';

export const checkTimeout = ({ timeout }: Pick<CheckSpec, 'timeout'>): Millis =>
  parseDuration(timeout) ?? seconds(30);
