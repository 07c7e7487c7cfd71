/** Makes the browser save a file. */

/** How long the browser has to start a download before its object URL is released. */
const OBJECT_URL_LIFETIME = 60_000;

/** The opaque content type ensures that the browser saves the file, and never renders it in the console's origin. */
export function saveFile(name: string, content: string | Blob): void {
  const link = document.createElement('a');
  link.href = URL.createObjectURL(new Blob([content], { type: 'application/octet-stream' }));
  link.download = name;
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), OBJECT_URL_LIFETIME);
}
