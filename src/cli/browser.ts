/** Opens a URL in the user's browser with the platform's opener. */
import { spawn } from 'node:child_process';

const OPENERS: Readonly<Partial<Record<NodeJS.Platform, readonly string[]>>> = {
  darwin: ['open'],
  // `start` is a shell builtin and treats its first argument as the window title.
  win32: ['cmd', '/c', 'start', ''],
};

/** Does nothing if there is no browser. @param url must not contain shell metacharacters */
export function openBrowser(url: string, platform: NodeJS.Platform): void {
  const [program = '', ...args] = OPENERS[platform] ?? ['xdg-open'];
  const opener = spawn(program, [...args, url], { detached: true, stdio: 'ignore' });
  // The URL is also printed, so a missing opener is not an error.
  opener.on('error', () => undefined);
  opener.unref();
}
