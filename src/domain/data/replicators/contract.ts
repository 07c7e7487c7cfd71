/** Validates the response of a Job or webhook replicator. Pure. */
import { parseJson } from '../../../api/fields.ts';
import {
  type ReplicatorRequest,
  type ReplicatorResponse,
  replicatorResponse,
} from '../../../api/replicator-contract.ts';
import { truncate } from '../../../api/truncate.ts';

const MAX_MESSAGE_LENGTH = 200;

/** The roles that confirm a request. */
const CONFIRMING_ROLES: Readonly<Record<ReplicatorRequest['verb'], readonly ReplicatorResponse['role'][]>> = {
  status: ['Primary', 'Replica', 'None'],
  prepare: ['Replica'],
  verify: ['Replica'],
  demote: ['Replica', 'None'],
  promote: ['Primary'],
};

/** @returns the response, or what is wrong with it. An invalid body is never quoted, as it may be any server's. */
export function parseResponse(text: string, verb: ReplicatorRequest['verb']): ReplicatorResponse | string {
  const parsed = replicatorResponse.safeParse(parseJson(text));
  if (!parsed.success) {
    const field = parsed.error.issues[0]?.path.join('.') ?? '';
    return `its response to ${verb} ${field === '' ? 'is not a JSON object' : `has an invalid ${field}`}`;
  }
  const { state, role, message } = parsed.data;
  if (state === 'Done' && !CONFIRMING_ROLES[verb].includes(role))
    return `it reported ${verb} as Done with ${role === undefined ? 'no role' : `the role ${role}`}, but the role must be ${CONFIRMING_ROLES[verb].join(' or ')}`;
  return { ...parsed.data, message: truncate(message ?? `${verb} is ${state}`, MAX_MESSAGE_LENGTH) };
}
