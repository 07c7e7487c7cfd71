/**
 * Classifies the error codes of Node.js sockets, TLS, DNS and undici. Every client (probes, DNS, S3, Kubernetes) takes
 * the category and the description from this table and adds its own remedy.
 */

export type NetworkErrorCategory =
  /** Nothing listens at the address. */
  | 'refused'
  /** The connection was established and then reset or closed. */
  | 'reset'
  /** There is no route to the address. */
  | 'unreachable'
  | 'timeout'
  /** The local client was closed while the request was in progress. */
  | 'client-closed'
  /** DNS reported that the host name has no address. */
  | 'dns-not-found'
  /** The DNS lookup failed, so it is unknown whether the host name exists. */
  | 'dns-failure'
  | 'tls-handshake'
  /** The certificate has expired or is not yet valid. */
  | 'certificate-validity'
  | 'certificate-hostname'
  /** The certificate does not chain to a trusted CA. */
  | 'certificate-untrusted'
  /** The certificate is revoked, or its CA certificate is invalid. */
  | 'certificate-invalid'
  /** The response is not valid HTTP. */
  | 'protocol';

export interface NetworkError {
  readonly category: NetworkErrorCategory;
  /** A short phrase that fits after a colon or in parentheses, such as `connection refused`. */
  readonly description: string;
}

const UNKNOWN_AUTHORITY = 'certificate signed by unknown authority';
const HANDSHAKE_FAILED = 'TLS handshake failed';
const NOT_HTTP = 'response is not valid HTTP';

const TABLE: readonly (readonly [code: string, category: NetworkErrorCategory, description: string])[] = [
  ['ECONNREFUSED', 'refused', 'connection refused'],
  ['ECONNRESET', 'reset', 'connection reset'],
  ['ECONNABORTED', 'reset', 'connection aborted'],
  ['EPIPE', 'reset', 'connection closed'],
  ['UND_ERR_SOCKET', 'reset', 'connection closed'],
  ['EHOSTUNREACH', 'unreachable', 'no route to host'],
  ['ENETUNREACH', 'unreachable', 'network unreachable'],
  ['EADDRNOTAVAIL', 'unreachable', 'address not available'],
  ['ETIMEDOUT', 'timeout', 'connection timed out'],
  ['UND_ERR_CONNECT_TIMEOUT', 'timeout', 'connection timed out'],
  ['UND_ERR_HEADERS_TIMEOUT', 'timeout', 'response timed out'],
  ['UND_ERR_CLOSED', 'client-closed', 'client closed'],
  ['UND_ERR_DESTROYED', 'client-closed', 'client closed'],

  ['ENOTFOUND', 'dns-not-found', 'host not found'],
  ['ENODATA', 'dns-not-found', 'host has no address'],
  ['EAI_NODATA', 'dns-not-found', 'host has no address'],
  ['EBADNAME', 'dns-not-found', 'invalid host name'],
  ['EAI_AGAIN', 'dns-failure', 'DNS lookup failed'],
  // The c-ares resolver spells its timeout without the D of the socket error.
  ['ETIMEOUT', 'dns-failure', 'DNS query timed out'],
  ['EREFUSED', 'dns-failure', 'DNS query refused'],
  ['ESERVFAIL', 'dns-failure', 'DNS server failure'],

  ['EPROTO', 'tls-handshake', HANDSHAKE_FAILED],
  ['CERT_HAS_EXPIRED', 'certificate-validity', 'certificate has expired'],
  ['CERT_NOT_YET_VALID', 'certificate-validity', 'certificate is not yet valid'],
  ['ERR_TLS_CERT_ALTNAME_INVALID', 'certificate-hostname', 'certificate does not match the host name'],
  ['DEPTH_ZERO_SELF_SIGNED_CERT', 'certificate-untrusted', 'certificate is self-signed'],
  ['SELF_SIGNED_CERT_IN_CHAIN', 'certificate-untrusted', UNKNOWN_AUTHORITY],
  ['UNABLE_TO_VERIFY_LEAF_SIGNATURE', 'certificate-untrusted', UNKNOWN_AUTHORITY],
  ['UNABLE_TO_GET_ISSUER_CERT', 'certificate-untrusted', UNKNOWN_AUTHORITY],
  ['UNABLE_TO_GET_ISSUER_CERT_LOCALLY', 'certificate-untrusted', UNKNOWN_AUTHORITY],
  ['CERT_SIGNATURE_FAILURE', 'certificate-untrusted', 'certificate signature is invalid'],
  ['CERT_UNTRUSTED', 'certificate-untrusted', 'certificate is not trusted'],
  ['CERT_REVOKED', 'certificate-invalid', 'certificate has been revoked'],
  ['INVALID_CA', 'certificate-invalid', 'CA certificate is invalid'],

  ['UND_ERR_HEADERS_OVERFLOW', 'protocol', 'response headers are too large'],
  // undici's parser error may have no code, in which case callers pass its name.
  ['HTTPParserError', 'protocol', NOT_HTTP],
];

/** Returns the category and description of an error code, or undefined if it is not a known network error. */
export function classifyNetworkError(code: string): NetworkError | undefined {
  const known = TABLE.find(([one]) => one === code);
  if (known !== undefined) return { category: known[1], description: known[2] };
  if (code.startsWith('ERR_TLS_') || code.startsWith('ERR_SSL_'))
    return { category: 'tls-handshake', description: `${HANDSHAKE_FAILED} (${code})` };
  return code.startsWith('HPE_') ? { category: 'protocol', description: NOT_HTTP } : undefined;
}
