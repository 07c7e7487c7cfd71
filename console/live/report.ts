/** Fetches an execution's report from the console's server, which verifies its signature. */
import { z } from 'zod';
import type { ReportFormat } from '../../src/api/v1alpha1/report-config-map.ts';
import { type ReportFile, reportUnavailable } from '../../src/domain/executions/report/published-report.ts';
import type { ExecutionObject } from '../../src/domain/records/scenario/facts.ts';
import { type Fetch, messageOf, read } from './requests.ts';

const download = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('verified'), json: z.string(), html: z.string() }),
  z.object({ kind: z.literal('unavailable'), message: z.string() }),
]);

export async function fetchReport(
  fetch: Fetch,
  { namespace, name }: ExecutionObject,
  format: ReportFormat,
): Promise<ReportFile> {
  try {
    const report = download.parse(await read(fetch, `/api/reports/${namespace}/${name}`));
    return report.kind === 'verified' ? { kind: 'file', text: report[format] } : report;
  } catch (error) {
    return reportUnavailable(`The report could not be downloaded: ${messageOf(error)}`);
  }
}
