/** Parses a receiver's `connectionSecret`, and keeps its values out of every message about a delivery. */
import { url as urlSchema } from '../../api/v1alpha1/dr-scenario-notify.ts';
import type { Format } from '../../domain/views/notify/formats.ts';
import type { Post, Posted } from './post.ts';
import type { SecretValues } from './receiver-secrets.ts';

const HEADER_LINE = /^([\w!#$%&'*+.^`|~-]+):[ \t]*([\t\x20-\x7e]+)$/;
/** These describe the message or the connection. `host` could also reach a site that the allowlist excludes. */
const RESERVED_HEADER =
  /^(host|connection|keep-alive|upgrade|expect|transfer-encoding|content-.*|webhook-.*)$/;

interface ConnectionSecret {
  readonly url: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly ca: string | undefined;
  readonly routingKey: string | undefined;
}

/** @returns the settings, or a problem that continues "Secret NAME …" and quotes no value */
export function parseConnectionSecret(values: SecretValues, format: Format): ConnectionSecret | string {
  const service = format.delivery === 'incidents' ? format : undefined;
  const url = values['url']?.trim() ?? service?.defaultUrl;
  if (url === undefined) return "has no key url: add the receiver's URL";
  if (!urlSchema.safeParse(url).success || !URL.canParse(url))
    return 'has an invalid url: use an http or https URL, and put a user and password in the keys username and password';
  const routingKey = values['routingKey']?.trim();
  if (service && !routingKey) return `has no key routingKey: add ${service.routingKeyHint}`;
  const ca = values['ca.crt'];
  if (ca?.includes('-----BEGIN CERTIFICATE-----') === false)
    return 'has an invalid ca.crt: use PEM certificates';
  const headers = headersOf(values);
  return typeof headers === 'string' ? headers : { url, headers, ca, routingKey };
}

function headersOf(values: SecretValues): Readonly<Record<string, string>> | string {
  const headers = new Map<string, string>();
  for (const [index, line] of (values['headers'] ?? '').split('\n').entries()) {
    if (line.trim() === '') continue;
    const [, name, value] = HEADER_LINE.exec(line.trim()) ?? [];
    if (name === undefined || value === undefined)
      return `has an invalid line ${index + 1} in headers: write one "Name: value" per line, in ASCII`;
    if (RESERVED_HEADER.test(name.toLowerCase()))
      return `sets a header that Antipode manages in line ${index + 1} of headers: remove that line`;
    headers.set(name.toLowerCase(), value);
  }
  // A value that was read from a file usually ends with a newline.
  const [token, username, password] = ['token', 'username', 'password'].map((key) =>
    values[key]?.replace(/\r?\n$/, ''),
  );
  if ((username === undefined) !== (password === undefined))
    return 'has only one of username and password: add the other';
  if ([token, username, headers.get('authorization')].filter((value) => value !== undefined).length > 1)
    return 'has several credentials: keep one of token, username and password, or an Authorization header';
  if (token !== undefined && !/^[\x21-\x7e]+$/.test(token))
    return 'has an invalid token: use the token alone, without "Bearer" or spaces';
  if (token !== undefined) headers.set('authorization', `Bearer ${token}`);
  if (username !== undefined)
    headers.set('authorization', `Basic ${Buffer.from(`${username}:${password}`).toString('base64')}`);
  return Object.fromEntries(headers);
}

/** The error codes of Slack, Teams Workflows and PagerDuty. */
const KNOWN_ERRORS =
  /\b(invalid_(payload|blocks|token)|no_(text|service|team|active_hooks)|channel_(not_found|is_archived)|action_prohibited|team_disabled|AuthorizationFailed|DirectApiAuthorizationRequired|WorkflowNotFound|WorkflowTriggerIsNotEnabled|TriggerInputSchemaMismatch|Invalid routing key|Event object is invalid)\b/;

/**
 * Adds the Secret's headers and CA to each message. A response can echo the URL or a credential in any encoding, so
 * only a known error code is kept of its body.
 */
export function withConnectionSecret(post: Post, { url, headers, ca }: ConnectionSecret): Post {
  const { hostname } = new URL(url);
  return async (message, signal): Promise<Posted> => {
    const posted = await post({ ...message, headers: { ...message.headers, ...headers }, ca }, signal);
    if (posted.kind === 'taken') return posted;
    // DNS errors name the host, which is the credential of some webhook services.
    if (posted.kind === 'away') {
      const words = posted.message.split(/([\s:,]+)/);
      const redacted = words.map((word) => (word === hostname ? "the Secret's host" : word));
      return { ...posted, message: redacted.join('') };
    }
    const code = KNOWN_ERRORS.exec(posted.excerpt)?.[0];
    return {
      ...posted,
      message: code === undefined ? posted.message : `${posted.message} (${code})`,
      excerpt: code ?? '',
    };
  };
}
