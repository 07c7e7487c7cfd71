/** The marker in a recovery point's `spec.keep` that a user removes to confirm a mass deletion. Pure. */

/** Appended to `spec.keep` of the last point before a mass deletion, and recorded in `status.vanished.marker`. */
export const MASS_DELETION_MARKER = 'deleted by mistake?';

/** @returns `keep` with the marker appended once */
export function withDeletionMarker(keep: string | undefined, marker: string): string {
  const own = withoutDeletionMarker(keep, marker);
  return own === undefined ? marker : `${own}; ${marker}`;
}

/** The deletion is unconfirmed for as long as `spec.keep` ends with the marker. */
export const hasDeletionMarker = (keep: string | undefined, marker: string): boolean =>
  keep?.endsWith(marker) === true;

/** @returns `keep` without the marker */
export const withoutDeletionMarker = (keep: string | undefined, marker: string): string | undefined =>
  keep?.slice(0, hasDeletionMarker(keep, marker) ? -`; ${marker}`.length : undefined) || undefined;
