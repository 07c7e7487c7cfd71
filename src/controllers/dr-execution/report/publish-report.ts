/** Publishes a copy of an execution's report in a ConfigMap, because users usually have no access to the store. */
import { promisify } from 'node:util';
import { gzip } from 'node:zlib';
import type { KubeObject } from '../../../api/object.ts';
import { FIELD_MANAGER } from '../../../api/ownership.ts';
import type { EvidenceStatus } from '../../../api/v1alpha1/dr-execution-report.ts';
import {
  REPORT_KEYS,
  type ReportFormat,
  reportConfigMapName,
} from '../../../api/v1alpha1/report-config-map.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { KubeError } from '../../../system/kube/errors.ts';
import { CONFIG_MAPS } from '../../../system/kube/resource-types.ts';

/** The API server's limit for the data of a ConfigMap, including its keys, is 1 MiB. */
const MAX_PUBLISHED_KIB = 1000;

/**
 * @returns the name of the ConfigMap, or the reason why the report cannot be published
 * @throws KubeError if a retry may succeed
 */
export async function publishReport(
  execution: KubeObject,
  files: Readonly<Record<ReportFormat, Buffer>>,
  { objective }: { readonly objective: Cluster },
  signal: AbortSignal,
): Promise<Pick<EvidenceStatus, 'configMap' | 'message'>> {
  const { namespace = '', name: executionName, uid = '' } = execution.metadata;
  const name = reportConfigMapName(executionName, uid);
  const [json, html] = await Promise.all([promisify(gzip)(files.json), promisify(gzip)(files.html)]);
  const kib = Math.ceil((json.length + html.length) / 1024);
  if (kib > MAX_PUBLISHED_KIB)
    return {
      message: `the report is too large for a ConfigMap (${kib} KiB compressed, limit ${MAX_PUBLISHED_KIB} KiB)`,
    };
  const owner = { apiVersion: execution.apiVersion, kind: execution.kind, name: executionName, uid };
  const configMap = {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name, namespace, ownerReferences: [owner] },
    binaryData: { [REPORT_KEYS.json]: json.toString('base64'), [REPORT_KEYS.html]: html.toString('base64') },
  };
  try {
    const existing = await objective.get(CONFIG_MAPS, { namespace, name }, signal);
    if (existing !== undefined && existing.metadata.ownerReferences?.some((ref) => ref.uid === uid) !== true)
      return {
        message: `ConfigMap ${namespace}/${name} already exists and does not belong to this execution`,
      };
    await objective.apply(configMap, { fieldManager: FIELD_MANAGER, force: true }, signal);
    return { configMap: name };
  } catch (error) {
    // Expired credentials are renewed, so that error is retried too.
    if (!(error instanceof KubeError) || (error.code !== 'Forbidden' && error.code !== 'Invalid'))
      throw error;
    return { message: `the operator could not create ConfigMap ${namespace}/${name}: ${error.message}` };
  }
}
