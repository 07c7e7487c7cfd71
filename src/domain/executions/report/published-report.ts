/**
 * Locates and unpacks the copy of a signed report that the operator publishes in a ConfigMap. The CLI and the console
 * share it, so it uses no Node.js API.
 */
import { textAt } from '../../../api/fields.ts';
import type { EvidenceStatus } from '../../../api/v1alpha1/dr-execution-report.ts';
import { REPORT_KEYS, type ReportFormat } from '../../../api/v1alpha1/report-config-map.ts';
import { gunzipBase64 } from '../../base/gunzip.ts';

/** The same limit as for `report verify`. It stops a modified ConfigMap from exhausting memory. */
const MAX_UNPACKED_BYTES = 16 * 1024 * 1024;

export interface ReportUnavailable {
  readonly kind: 'unavailable';
  readonly message: string;
}
export type ReportLocation = { readonly kind: 'published'; readonly configMap: string } | ReportUnavailable;
export type ReportFile = { readonly kind: 'file'; readonly text: string } | ReportUnavailable;

export const reportUnavailable = (message: string): ReportUnavailable => ({ kind: 'unavailable', message });

/** @param evidence `status.evidence` of an execution that has ended */
export function locateReport(evidence: EvidenceStatus | undefined): ReportLocation {
  if (evidence === undefined)
    return reportUnavailable('This execution has no signed report: it ended before Antipode wrote reports');
  const { state, configMap, message } = evidence;
  if (state === 'None')
    return reportUnavailable(`This execution has no signed report: ${message ?? 'there is no store for it'}`);
  if (state === 'Waiting')
    return reportUnavailable(`The signed report is not available yet: ${message ?? 'being written'}`);
  if (configMap !== undefined) return { kind: 'published', configMap };
  const cause = message ?? 'it was not published';
  return reportUnavailable(`The signed report cannot be downloaded: ${cause}. ${storeHint(evidence)}`);
}

export const reportForbidden = (namespace: string, name: string): ReportUnavailable =>
  reportUnavailable(
    `You do not have permission to download the report. Ask an administrator for "get" on ConfigMap ${name} in namespace ${namespace}`,
  );

/** @param configMap the ConfigMap that `evidence` names, or undefined if it does not exist */
export async function unpackReport(
  configMap: unknown,
  format: ReportFormat,
  evidence: EvidenceStatus,
): Promise<ReportFile> {
  const failed = (cause: string): ReportUnavailable =>
    reportUnavailable(`ConfigMap ${evidence.configMap} ${cause}. ${storeHint(evidence)}`);
  if (configMap === undefined) return failed('has been deleted');
  const packed = textAt(configMap, 'binaryData', REPORT_KEYS[format]);
  if (packed === undefined) return failed(`has no key ${REPORT_KEYS[format]}`);
  try {
    return { kind: 'file', text: await gunzipBase64(packed, MAX_UNPACKED_BYTES) };
  } catch (error) {
    return failed(`is damaged (${(error instanceof Error && error.message) || 'not gzip data'})`);
  }
}

export function storeHint({ json, html }: EvidenceStatus): string {
  const keys = [json, html].filter((key) => key !== undefined).join(' and ');
  return `Get the report from the scenario's store${keys === '' ? '' : `: ${keys}`}`;
}
