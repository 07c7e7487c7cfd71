/**
 * Serves an execution's report after verifying it. It reads the DRExecution and the ConfigMap with the user's
 * credentials. The pages cannot verify it themselves, because some supported browsers lack Ed25519.
 */
import type { ServerResponse } from 'node:http';
import { text } from 'node:stream/consumers';
import { arrayAt, at, parseJson, textAt } from '../api/fields.ts';
import { API_VERSION } from '../api/v1alpha1/common.ts';
import { evidence as evidenceSchema } from '../api/v1alpha1/dr-execution-report.ts';
import {
  locateReport,
  reportForbidden,
  reportUnavailable,
} from '../domain/executions/report/published-report.ts';
import {
  type ReportOwner,
  type VerifiedDownload,
  verifiedDownload,
} from '../reporting/report/verified-download.ts';
import type { Transport } from '../system/kube/client/transport.ts';
import { KubeError } from '../system/kube/errors.ts';
import { orError } from '../system/runtime/deadline.ts';
import { sendJson, whenClosed } from './responses.ts';

type ExecutionName = Pick<ReportOwner, 'namespace' | 'name'>;
interface ApiResponse {
  readonly status: number;
  readonly body: unknown;
}

/** Responds with both files, or with the reason why they are unavailable. */
export async function sendReport(
  execution: ExecutionName,
  transport: Pick<Transport, 'relay'>,
  response: ServerResponse,
): Promise<void> {
  const signal = whenClosed(response);
  const get = async (path: string): Promise<ApiResponse> => {
    const request = { verb: 'get', method: 'GET', path, kind: path, repeat: 'once' } as const;
    const { status, body } = await transport.relay(request, signal);
    return { status, body: parseJson(await text(body)) };
  };
  const report = await orError(download(execution, get), KubeError);
  if (report instanceof KubeError) sendJson(response, 502, { message: report.message });
  else sendJson(response, 200, report);
}

async function download(
  { namespace, name }: ExecutionName,
  get: (path: string) => Promise<ApiResponse>,
): Promise<VerifiedDownload> {
  // A console user needs `list` on executions, and may lack `get`.
  const list = await get(
    `/apis/${API_VERSION}/namespaces/${namespace}/drexecutions?fieldSelector=metadata.name=${name}`,
  );
  if (list.status !== 200) return failed(list);
  const [execution] = arrayAt(list.body, 'items');
  if (execution === undefined)
    return reportUnavailable(
      `DRExecution ${namespace}/${name} has been deleted. Get its report from the scenario's store`,
    );
  const evidence = evidenceSchema.safeParse(at(execution, 'status', 'evidence')).data;
  if (evidence === undefined)
    return reportUnavailable('This execution has no signed report that this version can read');
  const location = locateReport(evidence);
  if (location.kind === 'unavailable') return location;
  const configMap = await get(`/api/v1/namespaces/${namespace}/configmaps/${location.configMap}`);
  if (configMap.status === 403) return reportForbidden(namespace, location.configMap);
  const owner = { namespace, name, uid: textAt(execution, 'metadata', 'uid'), evidence };
  if (configMap.status === 404) return verifiedDownload(undefined, owner);
  return configMap.status === 200 ? verifiedDownload(configMap.body, owner) : failed(configMap);
}

const failed = ({ status, body }: ApiResponse): VerifiedDownload =>
  reportUnavailable(
    `The report could not be downloaded: ${textAt(body, 'message') ?? `HTTP status ${status}`}`,
  );
