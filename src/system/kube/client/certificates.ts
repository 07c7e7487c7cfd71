/**
 * Checks the certificates of a loaded kubeconfig: they must parse, the client certificate must match its key, and it
 * must be valid now. This gives a clear message where the server would only return 401 or fail the handshake.
 */
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import type { KubeConfig } from '@kubernetes/client-node';
import { numberAt, parseJson } from '../../../api/fields.ts';
import { type Instant, instant, toRfc3339 } from '../../../domain/base/time.ts';

/** The dates between which a client certificate is accepted. */
export interface Validity {
  readonly notBefore: Instant;
  readonly notAfter: Instant;
}

/** @returns the validity of the client certificate if there is one, or the problem */
export function checkCertificates(kubeConfig: KubeConfig, now: Instant): Validity | string | undefined {
  const cluster = kubeConfig.getCurrentCluster();
  const authority = bytesOf(cluster?.caFile, cluster?.caData);
  if (authority !== undefined && readCertificate(authority) === undefined)
    return 'certificate-authority-data is not a PEM certificate';
  const user = kubeConfig.getCurrentUser();
  const pem = bytesOf(user?.certFile, user?.certData);
  const key = bytesOf(user?.keyFile, user?.keyData);
  if (pem === undefined || key === undefined) return undefined;
  const certificate = readCertificate(pem);
  if (certificate === undefined) return 'client-certificate-data is not a PEM certificate';
  try {
    if (!certificate.checkPrivateKey(createPrivateKey(key)))
      return 'client-key-data does not match client-certificate-data';
  } catch {
    return 'client-key-data is not a PEM private key';
  }
  const validity = {
    notBefore: instant(+certificate.validFromDate),
    notAfter: instant(+certificate.validToDate),
  };
  return validityProblem(validity, now) ?? validity;
}

/** Returns why the certificate is invalid at `now`, or undefined if it is valid. */
export function validityProblem(validity: Validity, now: Instant): string | undefined {
  if (now > validity.notAfter) return `the client certificate expired at ${toRfc3339(validity.notAfter)}`;
  if (now < validity.notBefore)
    return `the client certificate is not valid before ${toRfc3339(validity.notBefore)}`;
  return undefined;
}

function bytesOf(file: string | undefined, data: string | undefined): Buffer | undefined {
  if (file) return readFileSync(file);
  return data ? Buffer.from(data, 'base64') : undefined;
}

function readCertificate(pem: Buffer): X509Certificate | undefined {
  try {
    return new X509Certificate(pem);
  } catch {
    return undefined;
  }
}

// Determines when the credentials of a kubeconfig expire, so that users can be warned in advance. After expiry the
// server only returns 401, without a reason.

export interface CredentialsExpiry {
  readonly of: 'token' | 'client certificate';
  readonly at: Instant;
  /** When the credentials became valid, if they state it. */
  readonly since?: Instant | undefined;
}

/** @returns the earliest expiry, or undefined if the credentials state none */
export function credentialsExpiry(
  token: string | undefined,
  validity: Validity | undefined,
): CredentialsExpiry | undefined {
  const at = timeOf('exp', token);
  if (validity !== undefined && (at === undefined || validity.notAfter < at))
    return { of: 'client certificate', at: validity.notAfter, since: validity.notBefore };
  return at === undefined ? undefined : { of: 'token', at, since: timeOf('iat', token) };
}

/** Reads the unverified claims of a JSON Web Token, as issued by `kubectl create token`. Other tokens have none. */
export function claimsOf(token: string): unknown {
  const [, payload, signature] = token.split('.');
  if (payload === undefined || signature === undefined) return undefined;
  return parseJson(Buffer.from(payload, 'base64url').toString('utf8'));
}

function timeOf(claim: 'exp' | 'iat', token = ''): Instant | undefined {
  const seconds = numberAt(claimsOf(token), claim);
  return seconds === undefined ? undefined : instant(seconds * 1000);
}
