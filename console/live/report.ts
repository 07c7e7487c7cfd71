/** Reads an execution's signed report from the ConfigMap in which the operator publishes it. */
import type { ReportFormat } from '../../src/api/v1alpha1/report-config-map.ts';
import type { ExecutionObject } from '../../src/domain/overview/facts.ts';
import {
  locateReport,
  type ReportFile,
  reportForbidden,
  reportUnavailable,
  unpackReport,
} from '../../src/domain/published-report.ts';
import { answered, type Fetch, messageOf } from './requests.ts';

export async function fetchReport(
  fetch: Fetch,
  { namespace, status }: ExecutionObject,
  format: ReportFormat,
): Promise<ReportFile> {
  const { evidence = { state: 'None' } } = status;
  const location = locateReport(status.evidence);
  if (location.kind === 'unavailable') return location;
  try {
    const response = await fetch(`/api/kube/api/v1/namespaces/${namespace}/configmaps/${location.configMap}`);
    if (response.status === 403) return reportForbidden(namespace, location.configMap);
    const configMap: unknown = response.status === 404 ? undefined : await (await answered(response)).json();
    return await unpackReport(configMap, format, evidence);
  } catch (error) {
    return reportUnavailable(`The report could not be downloaded: ${messageOf(error)}`);
  }
}
