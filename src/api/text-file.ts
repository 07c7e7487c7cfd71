/**
 * Decodes a text file that a user saved. Editors and shells use
 * different encodings: Windows PowerShell's `>`
 * writes UTF-16, Notepad a byte order mark, and both end lines with CR LF.
 */

/** Returns the text without a byte order mark and with LF line endings. */
export function decodeText(bytes: Uint8Array): string {
  return new TextDecoder(encodingOf(bytes)).decode(bytes).replaceAll('\r\n', '\n');
}

/** Detects the encoding as YAML does: by the byte order mark, or by the zero byte of the first (ASCII) character. */
function encodingOf([first, second]: Uint8Array): 'utf-16le' | 'utf-16be' | 'utf-8' {
  if (first === 0xff && second === 0xfe) return 'utf-16le';
  if (first === 0xfe && second === 0xff) return 'utf-16be';
  if (first !== undefined && first !== 0 && second === 0) return 'utf-16le';
  return first === 0 ? 'utf-16be' : 'utf-8';
}
