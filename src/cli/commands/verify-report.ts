/** `antipode report verify`: summarises a report file and verifies its signature. Needs no cluster. */

import { readReport } from '../../reporting/report/signed-report.ts';
import { visible } from '../../reporting/report/text.ts';
import { FileTooLargeError } from '../context.ts';
import { EXPORT_PUBLIC_KEY, type PublicKey, readPublicKey } from '../../system/signing/keys.ts';
import { done, type Outcome, problem } from '../output/outcome.ts';
import { summaryOf } from '../output/report-text.ts';

/** An execution is at most 1.5 MiB, and its report is not much larger. */
const MAX_REPORT_MIB = 16;
const MAX_KEY_MIB = 1;

type Read = (path: string, most: number) => Promise<string | undefined>;

/** @param keyFile the public key. Without it the report is shown, but the command fails */
export async function verifyReport(file: string, keyFile: string | undefined, read: Read): Promise<Outcome> {
  const key = keyFile === undefined ? undefined : await keyIn(keyFile, read);
  if (key?.kind === 'invalid') return problem(`${keyFile} ${key.message}`);
  const text = await textOf(file, MAX_REPORT_MIB, read);
  if (text.kind === 'invalid') return problem(`${file} ${text.message}`);
  const found = readReport(text.text, key);
  if (found.kind === 'invalid') return problem(`${file} ${found.message}`);
  const summary = summaryOf(found.report);
  const claimedKeys = found.keyIds.map(visible).join(', ') || 'an unnamed key';
  if (key === undefined) {
    const message = `the signature was not verified, so anyone could have written this report. It claims to be signed with ${claimedKeys}. Get the public key from a trusted source or from the cluster, and pass it with --key:\n  ${EXPORT_PUBLIC_KEY}`;
    return { kind: 'problem', message, text: `Not verified. The file contains:\n\n${summary}` };
  }
  if (found.isGenuine !== true) {
    const message = `NOT genuine: ${file} was modified, or was not signed with ${keyFile} (${key.id}). It claims to be signed with ${claimedKeys}`;
    return { kind: 'problem', message };
  }
  const verdict = `Genuine: signed with the key in ${keyFile}, and not changed since.\n  ${key.id}\n`;
  return done(`${summary}\n${verdict}`);
}

export async function keyIn(file: string, read: Read): Promise<PublicKey> {
  const text = await textOf(file, MAX_KEY_MIB, read);
  return text.kind === 'invalid' ? text : readPublicKey(text.text);
}

type Text =
  { readonly kind: 'text'; readonly text: string } | { readonly kind: 'invalid'; readonly message: string };

async function textOf(file: string, maxMib: number, read: Read): Promise<Text> {
  try {
    const text = await read(file, maxMib * 1024 * 1024);
    return text === undefined
      ? { kind: 'invalid', message: 'does not exist or cannot be read' }
      : { kind: 'text', text };
  } catch (error) {
    if (!(error instanceof FileTooLargeError)) throw error;
    return { kind: 'invalid', message: `is larger than ${maxMib} MiB: check that it is the right file` };
  }
}
