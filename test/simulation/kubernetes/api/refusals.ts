/** The API server's errors, in the words that clients recognise. */
import { type ObjectName, Refusal } from '../objects.ts';

export const notFound = (resource: string, name: string): Refusal =>
  new Refusal(404, 'NotFound', `${resource} "${name}" not found`, { name, kind: resource });

export const conflict = (resource: string, name: string, why: string): Refusal =>
  new Refusal(409, 'Conflict', `Operation cannot be fulfilled on ${resource} "${name}": ${why}`, {
    name,
    kind: resource,
  });

export const forbidden = (resource: string, name: string, why: string): Refusal =>
  new Refusal(403, 'Forbidden', `${resource} "${name}" is forbidden: ${why}`, { name, kind: resource });

export const invalid = ({ kind, metadata: { name } }: ObjectName, field: string, message: string): Refusal =>
  new Refusal(422, 'Invalid', `${kind} "${name}" is invalid: ${field}: ${message}`, {
    name,
    kind,
    causes: [{ field, message }],
  });

export const badRequest = (message: string): Refusal => new Refusal(400, 'BadRequest', message);

export const expired = (revision: number): Refusal =>
  new Refusal(410, 'Expired', `too old resource version: ${revision}`);

export const statusText = ({ code, reason, message, details }: Refusal): string =>
  JSON.stringify({
    kind: 'Status',
    apiVersion: 'v1',
    metadata: {},
    status: 'Failure',
    message,
    reason: reason || undefined,
    details,
    code,
  });
