/** The mover settings of one region. The chart writes them to a ConfigMap there. Pure. */
import { arrayAt, parseJson, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { parseQuantity } from '../../base/quantity.ts';

export const DEFAULT_MAX_PODS = 4;

export interface MoverSettings {
  readonly image: string;
  /** Of the region's chart. */
  readonly version?: string | undefined;
  readonly imagePullPolicy: string;
  readonly maxPods: number;
  /** For all Pods together. */
  readonly bytesPerSecond: number | undefined;
  readonly memory: string;
  readonly cacheSize: string;
  readonly ephemeralStorage: string | undefined;
  readonly priorityClassName: string | undefined;
  /** The proxy variables that have a value. */
  readonly env?: readonly { readonly name: string; readonly value: string }[];
  /** Only on OpenShift. Elsewhere the ServiceAccount has them. */
  readonly imagePullSecrets?: readonly unknown[];
  /** For a Pod that waits for further tasks. */
  readonly waiting: { readonly priorityClassName: string; readonly configMapUid: string };
}

/** @returns undefined if the ConfigMap is missing or names no image */
export function parseSettings(configMap: KubeObject | undefined): MoverSettings | undefined {
  const value = (name: string): string | undefined => textAt(configMap, 'data', name) || undefined;
  const image = value('image');
  if (image === undefined) return undefined;
  const env = Object.entries({ HTTPS_PROXY: value('httpsProxy'), NO_PROXY: value('noProxy') }).flatMap(
    ([name, text]) => (text === undefined ? [] : { name, value: text }),
  );
  const imagePullSecrets = arrayAt(parseJson(value('imagePullSecrets') ?? '[]'));
  return {
    ...(env.length > 0 && { env }),
    ...(imagePullSecrets.length > 0 && { imagePullSecrets }),
    image,
    version: configMap?.metadata.labels?.['app.kubernetes.io/version'],
    imagePullPolicy: value('imagePullPolicy') ?? 'IfNotPresent',
    maxPods: Math.max(1, Number(value('maxPods')) || DEFAULT_MAX_PODS),
    bytesPerSecond: parseQuantity(value('bandwidth')),
    memory: value('memory') ?? '1Gi',
    cacheSize: value('cacheSize') ?? '4Gi',
    ephemeralStorage: value('ephemeralStorage'),
    priorityClassName: value('priorityClassName'),
    waiting: {
      priorityClassName: value('waitingPriorityClassName') ?? '',
      configMapUid: configMap?.metadata.uid ?? '',
    },
  };
}

export const notEnabledIn = (region: string): string =>
  `the mover is not enabled in ${region}: install the chart there with mover.enabled=true`;

/**
 * A mover refuses the tasks of another release series. A tag that is not an earlier version may be the user's own.
 * @param series the operator's, such as `0.6`
 * @returns the cause and the fix
 */
export function versionProblem(
  { version, image }: Pick<MoverSettings, 'version' | 'image'>,
  series: string,
  region: string,
): string | undefined {
  const problem = (found: string, remedy: string): string =>
    `the mover in ${region} has version ${found}, so Antipode ${series} cannot restore volumes there. ${remedy} in that region`;
  if (version && !version.startsWith(`${series}.`)) return problem(version, 'Install the matching chart');
  const [, tag, tagSeries = ''] = /:v?((\d+\.\d+)\.\d+)(?:[-@][^/]*)?$/.exec(image) ?? [];
  const isEarlier = tag !== undefined && tagSeries.localeCompare(series, 'en', { numeric: true }) < 0;
  return isEarlier ? problem(tag, 'Remove the chart value image.tag') : undefined;
}
