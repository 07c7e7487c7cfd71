/** A diff, listing or file cannot be delivered. The message is for the user. */
export class InspectError extends Error {
  override readonly name = 'InspectError';
  readonly code = 'NotInspected';
  readonly retry = 'never';
}
