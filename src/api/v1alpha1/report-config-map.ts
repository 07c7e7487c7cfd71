/**
 * The ConfigMap in which the operator publishes an execution's signed report, so that users can download it with their
 * own RBAC permissions. It is in the execution's namespace and is owned by the DRExecution.
 */

export const REPORT_CONFIG_MAP_PREFIX = 'antipode-report-';

/** The keys in `binaryData`. Each value is the gzip of the file that is in the store. */
export const REPORT_KEYS = { json: 'report.json.gz', html: 'report.html.gz' } as const;
export type ReportFormat = keyof typeof REPORT_KEYS;

/** Leaves room for the prefix and the UID within the 253 characters of an object name. */
const MAX_NAME_PART = 200;

/** Includes the UID, so that an execution that is recreated under the same name gets its own ConfigMap. */
export function reportConfigMapName(execution: string, uid: string): string {
  const name = execution.slice(0, MAX_NAME_PART).replace(/[-.]+$/, '');
  return `${REPORT_CONFIG_MAP_PREFIX}${[name, uid.slice(0, 8)].filter((part) => part !== '').join('-')}`;
}
