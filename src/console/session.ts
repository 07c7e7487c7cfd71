/**
 * The session of a local console. A token in a link is exchanged for a cookie. The link that launches the browser
 * works once, because other users of the machine can see process arguments. The link printed in the terminal works
 * for as long as the console runs.
 */
import { hash, timingSafeEqual } from 'node:crypto';

export interface Session {
  /** The token of the printed link. */
  readonly token: string;
  /** The value of the session cookie. */
  readonly cookie: string;
  /** Creates a one-time token. */
  createOneTimeToken(): string;
  /** Whether the token is valid. A one-time token is consumed by this call. */
  redeem(token: string): boolean;
  /** Whether the value is the session cookie. */
  isValidCookie(cookie: string): boolean;
}

const TOKEN_BYTES = 32;

/** @param randomBytes must be cryptographically secure */
export function createSession(randomBytes: (size: number) => Buffer): Session {
  const newToken = (): string => randomBytes(TOKEN_BYTES).toString('base64url');
  const [token, cookie] = [newToken(), newToken()];
  const oneTimeTokens = new Set<string>();
  return {
    token,
    cookie,
    createOneTimeToken: () => {
      const oneTimeToken = newToken();
      oneTimeTokens.add(oneTimeToken);
      return oneTimeToken;
    },
    redeem: (given) => {
      const found = [...oneTimeTokens].find((one) => isSame(one, given));
      return found === undefined ? isSame(token, given) : oneTimeTokens.delete(found);
    },
    isValidCookie: (given) => isSame(cookie, given),
  };
}

/** Compares in constant time. */
const isSame = (expected: string, given: string): boolean =>
  timingSafeEqual(hash('sha256', expected, 'buffer'), hash('sha256', given, 'buffer'));
