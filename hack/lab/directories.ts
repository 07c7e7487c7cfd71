/**
 * Manages lab directories and removes those whose owner was killed. Each lab has one directory. Creating it
 * reserves the lab's name, and its `owner.json` identifies the owning process.
 */
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmdirSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir, userInfo } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { LabError } from './errors.ts';
import {
  isAlive,
  type ProcessIdentity,
  processIdentitySchema,
  thisProcess,
} from './processes/process-identity.ts';

const OWNER_FILE = 'owner.json';
/** The prefix of directories that are being created or removed. No lab name starts with it. */
const DRAFT = '.draft-';
/** Servers of a killed lab end within moments, but may still write while their files are removed. */
const REMOVE_RETRIES = 20;

/** Returns `$ANTIPODE_LAB_DIR`, or a per-user directory in the system's temporary directory. */
export function labsDirectory(environment: NodeJS.ProcessEnv): string {
  const configured = environment['ANTIPODE_LAB_DIR'];
  if (configured !== undefined && configured !== '') return configured;
  return join(tmpdir(), `antipode-lab-${userInfo().uid}`);
}

/**
 * Creates the directory of a new lab owned by this process, after removing the labs of dead owners.
 * @throws LabError 'AlreadyRunning'
 */
export function claimDirectory(labs: string, name: string): string {
  sweep(labs);
  const draft = makeDraft(labs);
  writeFileSync(join(draft, OWNER_FILE), JSON.stringify(thisProcess()));
  const directory = join(labs, name);
  try {
    // Fails when the folder exists, so only one of several claimants gets it.
    renameSync(draft, directory);
  } catch (cause) {
    removeDirectory(draft);
    throw new LabError('AlreadyRunning', `a lab called ${name} is running already (${directory})`, { cause });
  }
  return directory;
}

/** Removes a lab's directory, and the parent directory if that is then empty. */
export function removeDirectory(directory: string): void {
  rmSync(directory, { recursive: true, force: true, maxRetries: REMOVE_RETRIES, retryDelay: 100 });
  removeWhenEmpty(dirname(directory));
}

/** Keeps the directory if it still contains other labs or a log. */
export function removeWhenEmpty(labs: string): void {
  try {
    rmdirSync(labs);
  } catch (error) {
    if (!hasCode(error, 'ENOTEMPTY') && !hasCode(error, 'ENOENT')) throw error;
  }
}

/**
 * Releases a directory but keeps its files, so that you can read the logs of a failed start. The next
 * command that starts or stops a lab removes them.
 */
export function abandonDirectory(directory: string): void {
  writeFileSync(join(directory, OWNER_FILE), JSON.stringify({ pid: process.pid, started: 'abandoned' }));
}

/** The process that owns a lab's folder; undefined when there is no such lab. */
export function ownerOf(directory: string): ProcessIdentity | undefined {
  try {
    return processIdentitySchema.parse(JSON.parse(readFileSync(join(directory, OWNER_FILE), 'utf8')));
  } catch {
    return undefined; // Missing, or not a lab directory.
  }
}

/** Removes the folders of labs whose owner is dead. @returns their names */
export function sweep(labs: string): readonly string[] {
  if (!existsSync(labs)) return [];
  const removed: string[] = [];
  for (const name of readdirSync(labs)) {
    const owner = ownerOf(join(labs, name));
    if (owner !== undefined && !isAlive(owner) && discard(labs, name)) removed.push(name);
  }
  return removed;
}

/** Retries if the last lab removed the parent directory while stopping. */
function makeDraft(labs: string): string {
  for (;;) {
    mkdirSync(labs, { recursive: true, mode: 0o700 });
    try {
      return mkdtempSync(join(labs, DRAFT));
    } catch (error) {
      if (!hasCode(error, 'ENOENT')) throw error;
    }
  }
}

function hasCode(error: unknown, code: string): boolean {
  return error instanceof Error && 'code' in error && error.code === code;
}

function discard(labs: string, name: string): boolean {
  const aside = join(labs, `${DRAFT}old-${process.pid}-${basename(name)}`);
  try {
    renameSync(join(labs, name), aside);
  } catch {
    return false; // Another process removed it first.
  }
  const owner = ownerOf(aside);
  if (owner !== undefined && isAlive(owner)) {
    // Another process claimed the name between the check and the rename.
    renameSync(aside, join(labs, name));
    return false;
  }
  rmSync(aside, { recursive: true, force: true, maxRetries: REMOVE_RETRIES, retryDelay: 100 });
  return true;
}
