/** Tells a scheduled DR test from one that a user has started. */
import type { KubeObject } from '../object.ts';
import { storedExecution } from './stored.ts';

export const SCHEDULED_LABEL = 'antipode.dev/scheduled';
export const isScheduledTest = (object: KubeObject): boolean =>
  object.metadata.labels?.[SCHEDULED_LABEL] === 'true' && storedExecution(object).spec?.kind === 'Test';
