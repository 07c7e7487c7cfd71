/**
 * Checks in advance whether a DNS record could be switched in a failover: the authoritative servers return the
 * published targets, external-dns owns the record, and the next target has the same record type.
 */

import { aliasOf, type Hosts } from './alias.ts';
import {
  answerOf,
  classifyAnswers,
  isDefiniteReply,
  longestTtl,
  type ServerView,
} from './classify-answers.ts';
import { DEFAULT_TTL, type Desired } from './desired.ts';
import type { TxtNaming } from './record-owner.ts';
import { explainUnswitchedRecord, ownershipRecordName, type TxtOwnership } from './record-owner.ts';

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
  if (answers.kind === 'differs') {
    const why = explainUnswitchedRecord(claims, resource, answerOf(views));
    return { hostname, state: 'not-served', message: `${message}; ${why}${shortTtlNote(desired)}` };
  }
  const mixed = aliasProblem(facts);
  if (mixed !== undefined) return { hostname, ...mixed };
  const [claim] = claims;
  if (claim !== undefined && claims.every((ownership) => ownership.resource !== resource)) {
    const why = explainUnswitchedRecord(claims, resource, answerOf(views));
    return { hostname, state: 'unclear', message: `${hostname} resolves as published, but ${why}` };
  }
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
function aliasProblem({
  desired,
  views,
  next,
}: DnsRecordFacts): Omit<DnsRecordCheck, 'hostname'> | undefined {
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
