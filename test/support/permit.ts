/** For tests of the functions that delete. */
import { mayDelete, type Permit } from '../../src/domain/executions/deletion/may-delete.ts';

export const released = <Subject>(subject: Subject): Permit<Subject> =>
  mayDelete(subject, { kind: 'Released' });
