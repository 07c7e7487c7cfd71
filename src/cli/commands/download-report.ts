/** `antipode report EXECUTION --download DIRECTORY`: verifies the signed report, and saves it as JSON and HTML. */
import { join } from 'node:path';
import { locateReport, reportForbidden } from '../../domain/executions/report/published-report.ts';
import { hasEnded } from '../../domain/records/journal/ended.ts';
import { verifiedDownload } from '../../reporting/report/verified-download.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { KubeError } from '../../system/kube/errors.ts';
import { CONFIG_MAPS } from '../../system/kube/resource-types.ts';
import { noExecution } from '../connection/find-namespace.ts';
import { EXECUTIONS, executionOf } from '../connection/read-overview.ts';
import type { ScenarioKey } from '../connection/read-scenario.ts';
import type { TextFormat } from '../connection/with-objective.ts';
import type { CliContext } from '../context.ts';
import { done, type Outcome, problem } from '../output/outcome.ts';
import { json } from '../output/terminal-escape.ts';
import { keyIn } from './verify-report.ts';

interface DownloadOptions {
  readonly directory: string;
  readonly keyFile: string | undefined;
  readonly output: TextFormat;
}

/** Never overwrites a file. @throws KubeError */
export async function downloadReport(
  objective: Cluster,
  key: ScenarioKey,
  { directory, keyFile, output }: DownloadOptions,
  { createPrivateFile, read, signal }: CliContext,
): Promise<Outcome> {
  const { namespace, name } = key;
  const publicKey = keyFile === undefined ? undefined : await keyIn(keyFile, read);
  if (publicKey?.kind === 'invalid') return problem(`${keyFile} ${publicKey.message}`);
  const object = await objective.get(EXECUTIONS, key, signal);
  if (object === undefined) return noExecution(key);
  const execution = executionOf(object);
  if (execution === undefined)
    return problem(`DRExecution ${namespace}/${name} cannot be read by this version of the CLI`);
  if (!hasEnded(execution))
    return problem(`DRExecution ${namespace}/${name} has not finished, so it has no signed report yet`);
  const { evidence = { state: 'None' } } = execution.status;
  const location = locateReport(execution.status.evidence);
  if (location.kind === 'unavailable') return problem(location.message);
  let configMap: unknown;
  try {
    configMap = await objective.get(CONFIG_MAPS, { namespace, name: location.configMap }, signal);
  } catch (error) {
    if (!(error instanceof KubeError) || error.code !== 'Forbidden') throw error;
    return problem(reportForbidden(namespace, location.configMap).message);
  }
  const report = await verifiedDownload(configMap, { ...key, uid: object.metadata.uid, evidence }, publicKey);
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
