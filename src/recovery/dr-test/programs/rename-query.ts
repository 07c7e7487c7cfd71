/**
 * Resolves an application's original names to the Pods and Services of its DR test. It renames the question, and
 * renames the answers back, so an original name never resolves to a standby. Other queries pass unchanged. Pure.
 */
import { type Answer, decode, encode, encodingLength, type Packet, TRUNCATED_RESPONSE } from 'dns-packet';
import type { DnsAliases } from '../../../domain/executions/dr-test/program-contract.ts';

export type Protocol = 'udp' | 'tcp';

export interface DnsNames {
  readonly aliases: DnsAliases;
  /** The cluster domain. */
  readonly domain: string;
}

interface RenamedQuery {
  /** The message for the cluster's DNS. */
  readonly query: Buffer;
  /** Turns the cluster's reply into the client's. @throws if it is malformed */
  readonly replyFrom: (reply: Buffer) => Buffer;
}

// From RFC 1035, section 4.
const HEADER_BYTES = 12;
const ANSWER_COUNT_OFFSET = 6;
const POINTER_TO_QUESTION = Buffer.from([0xc0, HEADER_BYTES]);
const MAX_BYTES = { udp: 512, tcp: 65_535 } as const;

/** @throws if the message is malformed */
export function renameQuery(
  message: Buffer,
  protocol: Protocol,
  { aliases, domain }: DnsNames,
): RenamedQuery {
  const query = decode(message);
  const [question] = query.questions ?? [];
  if (question === undefined) throw new Error('it has no question');
  const asked = rename(question.name, aliases, domain);
  if (asked === question.name && question.type !== 'PTR')
    return { query: message, replyFrom: (reply) => reply };

  const reversed: DnsAliases = aliases.map(([alias, actual]) => [actual, alias]);
  const original = (name: string): string => rename(name, reversed, domain);
  const encodeRenamed = (answer: Answer): Buffer =>
    answer.name.toLowerCase() === asked.toLowerCase()
      ? encodeForQuestion(renameTarget(answer, original))
      : encodeRecord({ ...renameTarget(answer, original), name: original(answer.name) });
  const edns = query.additionals?.find((record) => record.type === 'OPT');
  const maxBytes = Math.max(MAX_BYTES[protocol], edns?.udpPayloadSize ?? 0);
  return {
    query: encode({ ...query, questions: [{ ...question, name: asked }] }),
    replyFrom(reply) {
      // Only the answers are kept: without the SOA record, no client caches that a starting peer is missing.
      const { id, type, flags, answers = [] } = decode(reply);
      return encodeReply({ id, type, flags, questions: [question] }, answers.map(encodeRenamed), maxBytes);
    },
  };
}

function rename(name: string, pairs: DnsAliases, domain: string): string {
  for (const [from, to] of pairs) {
    const suffix = `${from}.${domain}`;
    if (`.${name.toLowerCase()}`.endsWith(`.${suffix}`))
      return `${name.slice(0, -suffix.length)}${to}.${domain}`;
  }
  return name;
}

function renameTarget(answer: Answer, renamed: (name: string) => string): Answer {
  if (answer.type === 'CNAME' || answer.type === 'PTR') return { ...answer, data: renamed(answer.data) };
  if (answer.type === 'SRV')
    return { ...answer, data: { ...answer.data, target: renamed(answer.data.target) } };
  return answer;
}

const encodeRecord = (answer: Answer): Buffer => encode({ answers: [answer] }).subarray(HEADER_BYTES);

/**
 * Replaces the record's name, here the one-byte root, with a pointer. The library does not compress names, and a
 * client that cannot retry over TCP would see only about ten Pods of a headless Service.
 */
const encodeForQuestion = (answer: Answer): Buffer =>
  Buffer.concat([POINTER_TO_QUESTION, encodeRecord({ ...answer, name: '.' }).subarray(1)]);

/** Appends the records that fit, and marks the reply as truncated if some do not. */
function encodeReply(reply: Packet, records: readonly Buffer[], maxBytes: number): Buffer {
  let bytes = encodingLength(reply);
  const fitting = records.filter((record) => {
    bytes += record.length;
    return bytes <= maxBytes;
  });
  const start = encode({ ...reply, flags: (reply.flags ?? 0) | (bytes > maxBytes ? TRUNCATED_RESPONSE : 0) });
  start.writeUInt16BE(fitting.length, ANSWER_COUNT_OFFSET);
  return Buffer.concat([start, ...fitting]);
}
