/**
 * Checks in advance whether a DNS record could be switched in a failover: the authoritative servers return the
 * published targets, external-dns owns the record, and the next target has the same record type.
 */

import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import {
  aliasOf,
  answerOf,
  classifyAnswers,
  type Hosts,
  isDefiniteReply,
  longestTtl,
  type ServerView,
} from './classify-answers.ts';
import { DEFAULT_TTL, type Desired } from './desired.ts';

// Determines who owns a DNS record from external-dns's TXT registry (`heritage=external-dns,external-dns/owner=…`).
// external-dns never changes a record that has another owner and logs this only at debug level, so this module
// explains why a record was not switched.

export interface TxtOwnership {
  readonly record: string;
  readonly owner: string;
  /** The object that the record was created for, such as `service/dr/antipode-…`. */
  readonly resource: string | undefined;
}

/** The external-dns flags that name its TXT records. Each is undefined if the flag is not set. */
export type TxtNaming = Pick<DRScenarioSpec['dns'], 'txtPrefix' | 'txtSuffix' | 'txtWildcardReplacement'>;

/** Placeholder for the record type in a prefix or suffix. */
const TYPE = '%{record_type}';

/**
 * Returns the name of the TXT record that owns `hostname`.
 * @param recordType empty for the format before external-dns v0.12
 */
function ownershipRecordName(hostname: string, recordType: string, naming: TxtNaming): string {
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

export interface DnsRecordCheck {
  readonly hostname: string;
  /** `unclear`: the record resolves as published or no server answers, and it is unknown if it can be switched. */
  readonly state: 'ready' | 'not-served' | 'stuck' | 'not-owned' | 'unclear';
  readonly message: string;
}

/** The observed state of one DNS record. */
export interface DnsRecordFacts {
  /** The published targets. */
  readonly desired: Desired;
  readonly views: readonly ServerView[];
  /** See `needsHosts`. */
  readonly hosts?: Hosts | undefined;
  readonly claims: readonly TxtOwnership[];
  /** How external-dns records ownership. */
  readonly ownership: TxtNaming & { readonly registry?: 'TXT' | 'Other' | undefined };
  /** The Service that publishes the record, as external-dns names it: `service/<namespace>/<name>`. */
  readonly resource: string;
  /** The target after a failover, if it is known and is a host name. */
  readonly next: string | undefined;
}

export function classifyDnsRecord(facts: DnsRecordFacts): DnsRecordCheck {
  const { desired, views, hosts, claims, resource } = facts;
  const { hostname } = desired;
  const answers = classifyAnswers(desired, views, hosts);
  const { message } = answers;
  if (!views.some(({ reply }) => isDefiniteReply(reply))) return { hostname, state: 'unclear', message };
  const why = explainUnswitchedRecord(claims, resource, answerOf(views));
  if (answers.kind === 'differs')
    return { hostname, state: 'not-served', message: `${message}; ${why}${shortTtlNote(desired)}` };
  const mixed = aliasProblem(facts);
  if (mixed !== undefined) return { hostname, ...mixed };
  const [claim] = claims;
  if (claim !== undefined && claims.every((ownership) => ownership.resource !== resource))
    return { hostname, state: 'unclear', message: `${hostname} resolves as published, but ${why}` };
  if (claim === undefined && facts.ownership.registry !== 'Other')
    return { hostname, state: 'not-owned', message: describeUnowned(facts) };
  // A shorter TTL may come from a cache, and an ALIAS has the TTL of its target.
  if (aliasOf(desired) === undefined && longestTtl(views) > desired.ttl)
    return {
      hostname,
      state: 'unclear',
      message: `${message}. external-dns may be unable to update the record, also in a failover: check its log and owner ID, or raise the record's ttl to the provider's minimum`,
    };
  return { hostname, state: 'ready', message: message + ownerNote(claim) };
}

const shortTtlNote = ({ ttl }: Desired): string =>
  ttl < DEFAULT_TTL
    ? `. If the provider rejects a TTL of ${ttl}s, set the record's ttl to ${DEFAULT_TTL}`
    : '';

function describeUnowned({ desired: { hostname, targets }, ownership, resource }: DnsRecordFacts): string {
  const types = [...new Set(targets.map(({ type }) => type))];
  const names = types.map((type) => ownershipRecordName(hostname, type, ownership)).join(' and ');
  return (
    `${hostname} resolves as published, but has no external-dns ownership record, so a failover would not switch it. ` +
    `To adopt it, add TXT ${names} with "heritage=external-dns,external-dns/owner=OWNER_ID,external-dns/resource=${resource}". ` +
    'If external-dns already owns it, set dns.txtPrefix, dns.txtSuffix or dns.registry'
  );
}

/** On Route 53, external-dns creates an ALIAS for these hosts (`canonicalHostedZone`) and a CNAME for any other. */
const ALIASED = /\.elb\.([a-z0-9-]+\.)?amazonaws\.com(\.cn)?$|\.(awsglobalaccelerator\.com|cloudfront\.net)$/;

/** An ALIAS is a type A record, so replacing it with a CNAME is a type change and would not take effect. */
function aliasProblem(facts: DnsRecordFacts): Omit<DnsRecordCheck, 'hostname'> | undefined {
  const { desired, views, next } = facts;
  const now = aliasOf(desired);
  if (now === undefined || next === undefined || ALIASED.test(now) === ALIASED.test(next)) return undefined;
  const change = `${desired.hostname} would change between an ALIAS and a CNAME, from ${now} to ${next}`;
  const remedy =
    'use AWS load balancer host names on both sides or on neither, or run external-dns with --aws-prefer-cname';
  if (answerOf(views) === 'addresses') return { state: 'stuck', message: `${change}: ${remedy}` };
  const isRoute53 = views.some(({ server }) => server.includes('.awsdns-'));
  if (!isRoute53 || ALIASED.test(now)) return undefined;
  return {
    state: 'unclear',
    message: `${change}, unless external-dns runs with --aws-prefer-cname: otherwise ${remedy}`,
  };
}

/** The owner ID that external-dns uses if --txt-owner-id is not set. */
const DEFAULT_OWNER = 'default';

const ownerNote = (claim: TxtOwnership | undefined): string =>
  claim?.owner === DEFAULT_OWNER
    ? '; warning: external-dns uses the owner ID "default", so any other instance with that ID will delete the record: set --txt-owner-id'
    : '';
