/**
 * Computes the `Content-MD5` header of an upload. A bucket with a default retention (Object Lock) rejects objects
 * without a checksum. Older servers do not support the newer checksum types, but every server supports MD5.
 */
import { createHash, type Hash } from 'node:crypto';

/**
 * Returns the digest as an upload parameter. Omits it if MD5 is unavailable, as in FIPS mode; only buckets with a
 * default retention require it.
 */
export function contentMd5(
  body: Uint8Array,
  md5: () => Hash = () => createHash('md5'),
): { readonly ContentMD5?: string } {
  try {
    return { ContentMD5: md5().update(body).digest('base64') };
  } catch {
    return {};
  }
}
