/** Reads what the operator publishes in ConfigMaps: a scenario's dependency graph, and an execution's report. */

import { z } from 'zod';
import { textAt } from '../../src/api/fields.ts';
import { GRAPH_KEY, graphConfigMapName } from '../../src/api/v1alpha1/graph-config-map.ts';
import type { ReportFormat } from '../../src/api/v1alpha1/report-config-map.ts';
import { type PublishedGraph, unpack } from '../../src/domain/graph/render/record.ts';
import type { NamespacedName } from '../../src/domain/records/scenario/replicator-subjects.ts';
import { type Fetch, messageOf, RefusedError, read } from './requests.ts';

export async function graphOf(fetch: Fetch, { namespace, name }: NamespacedName): Promise<PublishedGraph> {
  const path = `/api/kube/api/v1/namespaces/${namespace}/configmaps/${graphConfigMapName(name)}`;
  try {
    const object = await read(fetch, path);
    const unpacked = await unpack(textAt(object, 'data', GRAPH_KEY) ?? '');
    return unpacked.kind === 'record'
      ? { kind: 'graph', record: unpacked.record }
      : none(
          `The published graph cannot be read (${unpacked.message}). It was written by another version of Antipode, or was modified.`,
        );
  } catch (error) {
    return none(describeFailure(error, namespace));
  }
}

const none = (message: string): PublishedGraph => ({ kind: 'none', message });

function describeFailure(error: unknown, namespace: string): string {
  const status = error instanceof RefusedError ? error.status : undefined;
  if (status === 404)
    return "The graph is not published yet. The operator publishes it after a capture; if it does not appear, check the operator's log.";
  if (status === 403)
    return `The graph is stored in a ConfigMap, and you do not have permission to get ConfigMaps in namespace ${namespace}.`;
  return `The graph could not be read: ${messageOf(error)}`;
}

const download = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('verified'), json: z.string(), html: z.string() }),
  z.object({ kind: z.literal('unavailable'), message: z.string() }),
]);

/** Fetches an execution's report from the console's server, which verifies its signature. @throws Error with the cause */
export async function fetchReport(
  fetch: Fetch,
  { namespace, name }: NamespacedName,
): Promise<Record<ReportFormat, string>> {
  const report = download.parse(await read(fetch, `/api/reports/${namespace}/${name}`));
  if (report.kind === 'unavailable') throw new Error(report.message);
  return report;
}
