/** Decodes a text file that a user saved. Windows PowerShell's `>` writes UTF-16, and Notepad a byte order mark. */
import { legacyHookDecode } from '@exodus/bytes/encoding-lite.js';

/** Returns the text without a byte order mark and with LF line endings. */
export const decodeText = (bytes: Uint8Array): string => legacyHookDecode(bytes).replaceAll('\r\n', '\n');
