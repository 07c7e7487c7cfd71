/**
 * Determines who owns a DNS record from external-dns's TXT registry (`heritage=external-dns,external-dns/owner=…`).
 * external-dns never changes a record that has another owner and logs this only at debug level, so this module
 * explains why a record was not switched.
 */

export interface TxtOwnership {
  /** The TXT record's name. */
  readonly record: string;
  readonly owner: string;
  /** The object that the record was created for, such as `service/dr/antipode-…`. */
  readonly resource: string | undefined;
}

/** The external-dns flags that name its TXT records. Each is undefined if the flag is not set. */
export interface TxtNaming {
  readonly txtPrefix?: string | undefined;
  readonly txtSuffix?: string | undefined;
  readonly txtWildcardReplacement?: string | undefined;
}

/** Placeholder for the record type in a prefix or suffix. */
const TYPE = '%{record_type}';

/**
 * Returns the name of the TXT record that owns `hostname`.
 * @param recordType empty for the format before external-dns v0.12
 */
export function ownershipRecordName(hostname: string, recordType: string, naming: TxtNaming): string {
  const { txtPrefix = '', txtSuffix = '', txtWildcardReplacement = '*' } = naming;
  const type = recordType.toLowerCase();
  const [first = '', ...rest] = hostname.split('.');
  const label = first === '*' ? txtWildcardReplacement : first;
  const [prefix, suffix] = [txtPrefix, txtSuffix].map((text) => text.toLowerCase().replaceAll(TYPE, type));
  const typePrefix = type === '' || hasTypePlaceholder(naming) ? '' : `${type}-`;
  return [`${prefix}${typePrefix}${label}${suffix}`, ...rest].join('.');
}

const hasTypePlaceholder = ({ txtPrefix = '', txtSuffix = '' }: TxtNaming): boolean =>
  `${txtPrefix}${txtSuffix}`.toLowerCase().includes(TYPE);

/** Returns every TXT record name that may own `hostname`. */
export function ownershipRecordNames(hostname: string, naming: TxtNaming = {}): readonly string[] {
  const types = ['a', 'aaaa', 'cname', ...(hasTypePlaceholder(naming) ? [] : [''])];
  return types.map((type) => ownershipRecordName(hostname, type, naming));
}

/** @returns undefined if the text is not an external-dns ownership record */
export function parseTxtOwnership(record: string, text: string): TxtOwnership | undefined {
  const fields = new Map<string, string>();
  for (const part of text.replaceAll('"', '').split(',')) {
    const equals = part.indexOf('=');
    if (equals > 0) fields.set(part.slice(0, equals).trim(), part.slice(equals + 1).trim());
  }
  const owner = fields.get('external-dns/owner');
  if (fields.get('heritage') !== 'external-dns' || owner === undefined) return undefined;
  return { record, owner, resource: fields.get('external-dns/resource') };
}

/**
 * Explains why a record does not resolve as published, with the remedy.
 * @param resource the Service that publishes the record, as external-dns names it: `service/<namespace>/<name>`
 * @param answer the kind of record currently served
 */
export function explainUnswitchedRecord(
  claims: readonly TxtOwnership[],
  resource: string,
  answer: 'nothing' | 'alias' | 'addresses',
): string {
  const foreign = claims.find((claim) => claim.resource !== resource);
  if (foreign !== undefined) {
    const createdFor = foreign.resource === undefined ? '' : ` for ${foreign.resource}`;
    return (
      `the record belongs to external-dns owner "${foreign.owner}"${createdFor} (TXT ${foreign.record}). Unless that is the external-dns in ` +
      'the objective cluster, the record will never be updated: set external-dns/owner in the TXT record to the --txt-owner-id used in the objective cluster'
    );
  }
  if (claims.length > 0 && answer === 'addresses') {
    return "external-dns owns the record for this scenario. Either it has not published the change yet (check its log in the objective cluster), or it has and a proxy at the DNS provider, such as Cloudflare's, returns its own addresses, in which case the record's target cannot be determined";
  }
  if (claims.length > 0) {
    return 'external-dns owns the record for this scenario but has not published the change yet: check the external-dns log in the objective cluster';
  }
  return answer !== 'nothing'
    ? 'the record was created manually or by another tool, so external-dns will not change it: delete it once, or add an owner TXT record. If external-dns runs with --txt-prefix or --txt-suffix, also set dns.txtPrefix or dns.txtSuffix'
    : "the record has not been published: check that external-dns runs in the objective cluster with --source=service, and that its namespace, domain and annotation filters match the record's Service";
}
