/** How long a check may take until it is good. */
import type { CheckSpec } from '../../api/v1alpha1/dr-scenario-verification.ts';
import { type Millis, parseDuration, seconds } from '../time.ts';

export const checkTimeout = ({ timeout }: Pick<CheckSpec, 'timeout'>): Millis =>
  parseDuration(timeout) ?? seconds(30);
