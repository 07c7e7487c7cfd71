/** Shows the outcome of an execution, downloads its signed report, and verifies a report file. */

import { join } from 'node:path';
import { locateReport, reportForbidden } from '../../domain/executions/report/published-report.ts';
import { hasEnded } from '../../domain/records/journal/ended.ts';
import { recordOf } from '../../reporting/report/build-report.ts';
import type { ExecutionRecord } from '../../reporting/report/report.ts';
import { readReport } from '../../reporting/report/signed-report.ts';
import { visible } from '../../reporting/report/text.ts';
import { verifiedDownload } from '../../reporting/report/verified-download.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { unlessForbidden } from '../../system/kube/requests.ts';
import { CONFIG_MAPS, EXECUTIONS } from '../../system/kube/resource-types.ts';
import { EXPORT_PUBLIC_KEY, type PublicKey, readPublicKey } from '../../system/signing/keys.ts';
import { noExecution } from '../connection/find-namespace.ts';
import { executionOf, type ReadExecution } from '../connection/read-overview.ts';
import type { ScenarioKey } from '../connection/read-scenario.ts';
import type { TextFormat } from '../connection/with-objective.ts';
import type { CliContext } from '../context.ts';
import { done, type Outcome, problem } from '../output/outcome.ts';
import { reportText, summaryOf } from '../output/report-text.ts';
import { json } from '../output/table.ts';

const UNREADABLE = 'does not exist or cannot be read';

/** @param keyFile the public key. Without it the report is shown, but the command fails */
export async function verifyReport(
  file: string,
  keyFile: string | undefined,
  read: CliContext['read'],
): Promise<Outcome> {
  const key = keyFile === undefined ? undefined : await keyIn(keyFile, read);
  if (key?.kind === 'invalid') return problem(`${keyFile} ${key.message}`);
  const text = await read(file);
  if (text === undefined) return problem(`${file} ${UNREADABLE}`);
  const found = readReport(text, key);
  if (found.kind === 'invalid') return problem(`${file} ${found.message}`);
  const summary = summaryOf(found.report);
  const claimedKeys = found.keyIds.map(visible).join(', ') || 'an unnamed key';
  if (key === undefined) {
    const message = `the signature was not verified, so anyone could have written this report. It claims to be signed with ${claimedKeys}. Get the public key from a trusted source or from the cluster, and pass it with --key: ${EXPORT_PUBLIC_KEY}`;
    return { kind: 'problem', message, text: `Not verified. The file contains:\n\n${summary}` };
  }
  if (found.isGenuine !== true) {
    const message = `NOT genuine: ${file} was modified, or was not signed with ${keyFile} (${key.id}). It claims to be signed with ${claimedKeys}`;
    return { kind: 'problem', message };
  }
  const verdict = `Genuine: signed with the key in ${keyFile}, and not changed since.\n  ${key.id}\n`;
  return done(`${summary}\n${verdict}`);
}

async function keyIn(file: string, read: CliContext['read']): Promise<PublicKey> {
  const text = await read(file);
  return text === undefined ? { kind: 'invalid', message: UNREADABLE } : readPublicKey(text);
}

interface DownloadOptions {
  readonly directory: string;
  readonly keyFile: string | undefined;
  readonly output: TextFormat;
}

/**
 * `antipode report EXECUTION --download DIRECTORY`: verifies the signed report, and saves it as JSON and HTML.
 * Never overwrites a file. @throws KubeError
 */
export async function downloadReport(
  objective: Cluster,
  key: ScenarioKey,
  { directory, keyFile, output }: DownloadOptions,
  { createPrivateFile, read, signal }: CliContext,
): Promise<Outcome> {
  const { namespace, name } = key;
  const publicKey = keyFile === undefined ? undefined : await keyIn(keyFile, read);
  if (publicKey?.kind === 'invalid') return problem(`${keyFile} ${publicKey.message}`);
  const execution = await readEnded(objective, key, signal);
  if (execution.kind === 'problem') return execution;
  const { evidence = { state: 'None' } } = execution.status;
  const location = locateReport(execution.status.evidence);
  if (location.kind === 'unavailable') return problem(location.message);
  const request = objective.get(CONFIG_MAPS, { namespace, name: location.configMap }, signal);
  const configMap = await unlessForbidden(request, 'forbidden');
  if (configMap === 'forbidden') return problem(reportForbidden(namespace, location.configMap).message);
  const report = await verifiedDownload(configMap, { ...key, uid: execution.uid, evidence }, publicKey);
  if (report.kind === 'unavailable') return problem(report.message);
  const paths = { json: join(directory, `${name}.json`), html: join(directory, `${name}.html`) };
  let saved = '';
  for (const format of ['json', 'html'] as const) {
    const failure = await createPrivateFile(paths[format], report[format]);
    if (failure !== undefined) return problem(`${saved}${paths[format]} could not be created: ${failure}`);
    saved = `Saved only ${paths[format]}. `;
  }
  const text =
    output === 'json'
      ? json(paths)
      : `Saved ${paths.json} (signed) and ${paths.html}\nVerified the signature with the key ${report.keyId}\n`;
  return done(text);
}

/** Reads an execution that has ended, and therefore has a report. @throws KubeError */
export async function readEnded(objective: Cluster, key: ScenarioKey, signal: AbortSignal) {
  const object = await objective.get(EXECUTIONS, key, signal);
  const title = `DRExecution ${key.namespace}/${key.name}`;
  if (object === undefined) return noExecution(key);
  const execution = executionOf(object);
  if (execution === undefined) return problem(`${title} cannot be read by this version of the CLI`);
  const { progress = 'no', message = 'it is queued' } = execution.status;
  return hasEnded(execution)
    ? { ...execution, kind: 'ended' as const, uid: object.metadata.uid }
    : problem(`${title} has not finished: ${progress} steps are done; ${message}`);
}

export function describeEnd(execution: ReadExecution, output: TextFormat): string {
  const record: ExecutionRecord = recordOf(execution, '');
  // Only the signed report records the operator version.
  const { versions: _versions, ...known } = record;
  return output === 'json' ? json(known) : reportText(record);
}
