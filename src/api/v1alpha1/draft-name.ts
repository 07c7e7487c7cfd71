/**
 * Name prefix of draft scenarios. The console creates a suspended draft to preview a source region,
 * and deletes it when the page is closed. Overviews hide drafts.
 */
export const DRAFT_PREFIX = 'antipode-draft-';

export const isDraft = ({ name }: { readonly name: string }): boolean => name.startsWith(DRAFT_PREFIX);
