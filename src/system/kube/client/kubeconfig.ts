/**
 * Validates a kubeconfig before connecting. The text is checked before client-node loads it, because client-node
 * opens `token-file` while parsing and runs `exec` commands. A kubeconfig from a Secret must not make the operator
 * read its own files or run programs. Messages quote only field names, never values.
 */
import { hash } from 'node:crypto';
import { resolve } from 'node:path';
import { KubeConfig } from '@kubernetes/client-node';
import { YAMLException } from 'js-yaml';
import { arrayAt, at, type Fields, fieldsAt, isFields, textAt, textsAt } from '../../../api/fields.ts';
import { parseYaml } from '../../../api/kubernetes-yaml.ts';
import { PROXY_URL_FORMS, parseProxyUrl } from '../../../domain/base/proxy.ts';
import type { Instant } from '../../../domain/base/time.ts';
import {
  type CredentialsExpiry,
  checkCertificates,
  credentialsExpiry,
  type Validity,
} from './certificates.ts';

/** The address and credentials of one cluster, validated as far as possible without connecting. */
export interface Connection {
  /** `https://host:port`, with a path when the API is served below one; no trailing slash. */
  readonly server: string;
  /** For messages. */
  readonly host: string;
  readonly arn?: string | undefined;
  /** Does the authentication; holds credentials, never to be logged. */
  readonly kubeConfig: KubeConfig;
  /** The credentials are static: they need no file and no command. */
  readonly fixed: boolean;
  /** The client certificate's validity period; undefined for other credentials. */
  readonly validity: Validity | undefined;
  /** When the credentials expire; undefined if they do not state it. */
  readonly end: CredentialsExpiry | undefined;
  /** The kubeconfig's `proxy-url`. It may contain a password. */
  readonly proxyUrl?: string | undefined;
  /** The headers for the kubeconfig's `as`, `as-uid` and `as-groups`. */
  readonly impersonation?: RequestHeaders;
  /** The {@link kubeconfigDigest} of the kubeconfig, if there is one. */
  readonly digest?: string;
  /** Obtains a plugin's credentials, which can take minutes if it prompts. @throws CredentialsError */
  readonly logIn?: () => Promise<unknown>;
  /** For a region: the UID of the only cluster that may get requests. See identity-check.ts. */
  readonly knownUid?: () => string | undefined;
}

export type RequestHeaders = Readonly<Record<string, string | string[]>>;

/** Identifies a kubeconfig without revealing its credentials. */
export const kubeconfigDigest = (text: string): string => hash('sha256', text).slice(0, 16);

export const singleContextKubeconfig = (name: string, cluster: Fields, user: Fields): Fields => ({
  apiVersion: 'v1',
  kind: 'Config',
  'current-context': name,
  contexts: [{ name, context: { cluster: name, user: name } }],
  clusters: [{ name, cluster }],
  users: [{ name, user }],
});

export type ParsedKubeconfig =
  | { readonly kind: 'valid'; readonly connection: Connection }
  /** `message` is shown to users and contains no credentials. */
  | { readonly kind: 'invalid'; readonly message: string };

/**
 * The origin determines what a kubeconfig may do. One from a Secret must be self-contained. One from a local file
 * may refer to other files (relative to `directory`) and run credential plugins.
 */
export type KubeconfigOrigin =
  { readonly kind: 'secret' } | { readonly kind: 'file'; readonly directory: string };

interface Entries {
  readonly cluster: Fields;
  readonly user: Fields;
}

/** Parses the current context of a kubeconfig. Other contexts are neither read nor checked. */
export function parseKubeconfig(text: string, origin: KubeconfigOrigin, now: Instant): ParsedKubeconfig {
  const entries = currentEntries(text);
  if (typeof entries === 'string') return invalid(entries);
  const problem =
    redactionProblem(entries) ??
    clusterProblem(entries.cluster) ??
    oidcProblem(entries.user, origin) ??
    (origin.kind === 'secret' ? externalAccessProblem(entries) : undefined) ??
    (hasCredentials(entries.user) ? undefined : NO_CREDENTIALS);
  if (problem !== undefined) return invalid(problem);
  try {
    const kubeConfig = loadChecked(entries, origin);
    const validity = checkCertificates(kubeConfig, now);
    if (typeof validity === 'string') return invalid(validity);
    const { server, host } = serverOf(kubeConfig);
    const fixed = externalAccessProblem(entries) === undefined;
    const end = credentialsExpiry(kubeConfig.getCurrentUser()?.token, validity);
    const proxyUrl = textAt(entries.cluster, 'proxy-url') || undefined;
    const [impersonation, digest] = [impersonationOf(entries.user), kubeconfigDigest(text)];
    const connection = { server, host, kubeConfig, fixed, validity, end, proxyUrl, impersonation, digest };
    return { kind: 'valid', connection };
  } catch (error) {
    if (origin.kind === 'file' && textAt(error, 'syscall') !== undefined)
      return invalid('a file that the kubeconfig refers to cannot be read');
    // client-node's error message is omitted because it may quote the kubeconfig.
    return invalid('the kubeconfig cannot be loaded: an entry has a value of the wrong type');
  }
}

const NO_CREDENTIALS =
  'the user of the current context has no credentials: give it a token, or client-certificate-data and client-key-data';
const invalid = (message: string): ParsedKubeconfig => ({ kind: 'invalid', message });

/** The cluster and user of the current context, or why there are none. */
function currentEntries(text: string): Entries | string {
  const document = parseKubeconfigYaml(text);
  if (typeof document === 'string') return document;
  const current = textAt(document, 'current-context');
  if (current === undefined || current === '') return 'no current-context is set';
  const context = findByName(document, 'contexts', current);
  if (context === undefined) return 'current-context names a context that is not among contexts';
  const cluster = findByName(document, 'clusters', textAt(context, 'context', 'cluster'));
  if (cluster === undefined) return 'the current context names a cluster that is not among clusters';
  const user = findByName(document, 'users', textAt(context, 'context', 'user'));
  if (user === undefined) return 'the current context names a user that is not among users';
  return { cluster: fieldsAt(cluster, 'cluster') ?? {}, user: fieldsAt(user, 'user') ?? {} };
}

/** In characters. This is enough for hundreds of clusters with their certificates. */
const MAX_KUBECONFIG_LENGTH = 4 * 2 ** 20;

/** @returns the document, or a problem that quotes none of it */
export function parseKubeconfigYaml(text: string): Fields | string {
  if (text.length > MAX_KUBECONFIG_LENGTH)
    return 'the text is longer than 4 MiB: keep only the context that is needed (kubectl config view --minify --flatten)';
  if (text.trim() === '') return 'the kubeconfig is empty';
  try {
    const [document] = parseYaml(text);
    if (isFields(document)) return document;
    if (typeof document === 'string' && ENCODED.test(document)) return ENCODED_TWICE;
    return 'not a kubeconfig: the text is not a YAML mapping';
  } catch (error) {
    // Report only the line number, because the exception's message quotes the surrounding text.
    const line = error instanceof YAMLException ? error.mark?.line : undefined;
    if (line === undefined) return 'not valid YAML';
    const isTabbed = /^ *\t/.test(text.split('\n')[line] ?? '');
    const remedy = isTabbed ? ': it begins with a tab, which YAML does not allow: use spaces' : '';
    return `not valid YAML (line ${line + 1})${remedy}`;
  }
}

const ENCODED = /^[A-Za-z0-9+/\s]{64,}=*$/;
const ENCODED_TWICE =
  'the kubeconfig is base64-encoded twice: put the plain file under stringData of the Secret, or encode it once under data';

function findByName(document: Fields, list: string, name: string | undefined): unknown {
  return arrayAt(document, list).find((entry) => name !== undefined && textAt(entry, 'name') === name);
}

/** `kubectl config view` replaces credentials with these placeholders. */
function redactionProblem({ cluster, user }: Entries): string | undefined {
  const values = [...Object.values(cluster), ...Object.values(user)];
  return values.some((value) => value === 'DATA+OMITTED' || value === 'REDACTED')
    ? 'its credentials are redacted: export it with kubectl config view --raw --flatten'
    : undefined;
}

function clusterProblem(cluster: Fields): string | undefined {
  const server = textAt(cluster, 'server');
  if (server === undefined || server === '') return 'the cluster of the current context has no server';
  if (!URL.canParse(server) || new URL(server).protocol !== 'https:')
    return 'the server of the current context is not an https:// URL';
  const { username, password } = new URL(server);
  if (username !== '' || password !== '') return 'the server URL must not hold a user name or password';
  if (at(cluster, 'insecure-skip-tls-verify') === true)
    return 'insecure-skip-tls-verify is refused: set certificate-authority-data instead';
  if (isSet(cluster, 'proxy-url') && parseProxyUrl(textAt(cluster, 'proxy-url') ?? '') === undefined)
    return `proxy-url is not ${PROXY_URL_FORMS}`;
  return undefined;
}

/** client-node applies only `as`. */
function impersonationOf(user: Fields): RequestHeaders {
  const [name, uid] = [textAt(user, 'as'), textAt(user, 'as-uid')];
  const groups = textsAt(user, 'as-groups');
  if (name === undefined || name === '') return {};
  return {
    'Impersonate-User': name,
    ...(uid && { 'Impersonate-Uid': uid }),
    ...(groups.length > 0 && { 'Impersonate-Group': groups }),
  };
}

/**
 * client-node 2.0.1 passes the issuer to openid-client in a form that it rejects, so the token is never refreshed.
 * The cluster would be reachable until the id-token expires, and then appear to be lost.
 */
function oidcProblem(user: Fields, origin: KubeconfigOrigin): string | undefined {
  if (textAt(user, 'auth-provider', 'name') !== 'oidc') return undefined;
  const more = origin.kind === 'file' ? 'exec with a credential plugin, a tokenFile, ' : '';
  const remedy = `use ${more}a token, or client-certificate-data and client-key-data`;
  return `the user of the current context has auth-provider oidc, whose token could not be renewed: ${remedy}`;
}

/** Reports any field that would make the operator read a local file or run a program. */
function externalAccessProblem({ cluster, user }: Entries): string | undefined {
  const files = [
    ...['certificate-authority'].filter((field) => isSet(cluster, field)),
    ...['client-certificate', 'client-key', 'tokenFile', 'token-file'].filter((field) => isSet(user, field)),
  ];
  if (files.length > 0)
    return `refers to a file (${files.join(', ')}): embed the content, as kubectl config view --flatten does`;
  if (isSet(user, 'exec'))
    return 'runs a command (exec), which is not allowed for a kubeconfig in a Secret: use a token or a client certificate, or for a cloud login, kubectl dr region add --auth identity';
  if (isSet(user, 'auth-provider'))
    return 'its auth-provider runs a command or reads a file, which is not allowed for a kubeconfig in a Secret';
  return undefined;
}

function hasCredentials(user: Fields): boolean {
  const certificate = isSet(user, 'client-certificate-data') || isSet(user, 'client-certificate');
  const key = isSet(user, 'client-key-data') || isSet(user, 'client-key');
  return (
    (certificate && key) ||
    ['token', 'tokenFile', 'token-file', 'exec', 'auth-provider'].some((field) => isSet(user, field)) ||
    (isSet(user, 'username') && isSet(user, 'password'))
  );
}

function isSet(fields: Fields, field: string): boolean {
  const value = fields[field];
  return value !== undefined && value !== null && value !== '';
}

/** Hands client-node only the entries that were checked. */
function loadChecked({ cluster, user }: Entries, origin: KubeconfigOrigin): KubeConfig {
  const kubeConfig = new KubeConfig();
  const document = singleContextKubeconfig(
    'current',
    // The connection pool applies the proxy.
    { ...cluster, 'proxy-url': undefined },
    origin.kind === 'file' ? withTokenFile(user, origin.directory) : user,
  );
  kubeConfig.loadFromString(JSON.stringify(document));
  if (origin.kind === 'file') kubeConfig.makePathsAbsolute(origin.directory);
  return kubeConfig;
}

/**
 * client-node does not know `tokenFile`, and reads `token-file` only once. Its
 * provider for files reads the token again every minute, as client-go does.
 */
function withTokenFile(user: Fields, directory: string): Fields {
  const tokenFile = textAt(user, 'tokenFile') ?? textAt(user, 'token-file');
  if (tokenFile === undefined) return user;
  const { tokenFile: _, 'token-file': __, ...rest } = user;
  return {
    ...rest,
    'auth-provider': { name: 'tokenFile', config: { tokenFile: resolve(directory, tokenFile) } },
  };
}

function serverOf(kubeConfig: KubeConfig): { server: string; host: string } {
  const url = new URL(kubeConfig.getCurrentCluster()?.server ?? '');
  const host = url.port === '' ? `${url.hostname}:443` : url.host;
  return { server: `${url.origin}${url.pathname.replace(/\/+$/, '')}`, host };
}
