/** `antipode report verify`: what a report in a file is about, and whether it is genuine. Needs no cluster. */
import { type PublicKey, readPublicKey } from '../report/keys.ts';
import { readReport } from '../report/signed-report.ts';
import { visible } from '../report/words.ts';
import { FileTooLargeError } from './file-size.ts';
import { type Outcome, problem } from './outcome.ts';
import { summaryOf } from './report-text.ts';

/** An execution is an object of 1.5 MiB at most, and its report not much longer. */
const LARGEST_REPORT_MIB = 16;
const LARGEST_KEY_MIB = 1;

const GET_KEY = `kubectl -n antipode-system get secret antipode-report-key -o jsonpath='{.data.public\\.pem}' | base64 -d > public.pem`;

type Read = (path: string, most: number) => Promise<string | undefined>;

/** @param keyFile with the public key; without one nothing is proven, which is a problem too */
export async function verifyReport(file: string, keyFile: string | undefined, read: Read): Promise<Outcome> {
  const key = keyFile === undefined ? undefined : await keyIn(keyFile, read);
  if (key?.kind === 'invalid') return problem(`${keyFile} ${key.message}`);
  const text = await textOf(file, LARGEST_REPORT_MIB, read);
  if (text.kind === 'invalid') return problem(`${file} ${text.message}`);
  const found = readReport(text.text, key);
  if (found.kind === 'invalid') return problem(`${file} ${found.message}`);
  const summary = summaryOf(found.report);
  const said = found.keyIds.map(visible).join(', ') || 'a key that it does not name';
  if (key === undefined) {
    const message = `nothing is proven: anybody could have written this. It says that it was signed with ${said}. Get the public key from somebody you trust, or from the cluster, and pass it with --key:\n  ${GET_KEY}`;
    return { kind: 'problem', message, text: `Not proven. The file says:\n\n${summary}` };
  }
  if (found.isGenuine !== true) {
    const message = `NOT genuine: ${file} was changed, or signed with another key than ${keyFile} (${key.id}). It says that it was signed with ${said}`;
    return { kind: 'problem', message };
  }
  const proof = `Genuine: signed with the key in ${keyFile}, and not changed since.\n  ${key.id}\n`;
  return { kind: 'done', text: `${summary}\n${proof}`, notes: [] };
}

async function keyIn(file: string, read: Read): Promise<PublicKey> {
  const text = await textOf(file, LARGEST_KEY_MIB, read);
  return text.kind === 'invalid' ? text : readPublicKey(text.text);
}

type Text =
  | { readonly kind: 'text'; readonly text: string }
  | { readonly kind: 'invalid'; readonly message: string };

async function textOf(file: string, mostMib: number, read: Read): Promise<Text> {
  try {
    const text = await read(file, mostMib * 1024 * 1024);
    return text === undefined
      ? { kind: 'invalid', message: 'does not exist or cannot be read' }
      : { kind: 'text', text };
  } catch (error) {
    if (!(error instanceof FileTooLargeError)) throw error;
    return { kind: 'invalid', message: `is larger than ${mostMib} MiB: it is something else` };
  }
}
