/** The names of the objects that Antipode itself keeps in a region. */
import type { KubeObject } from '../../api/object.ts';

/** Mover Pods, their credentials and pre-filled volumes are here, out of the reach of tenants. */
export const MOVER_NAMESPACE = 'antipode-data';
/** Name of the ConfigMap and of the Pods' ServiceAccount. */
export const MOVER_NAME = 'antipode-mover';

/** Starts the names of the Secrets that hold regional copies for the scenarios of a namespace. */
export const regionalCopyPrefix = (namespace: string): string => `point.${namespace}.`;

/** The namespace of the chart's ServiceAccount in the recovery region. It may delete PVCs only there. */
export const CHECK_NAMESPACE = 'antipode-system';

/** The name of the helper's Deployment and Service, and of its ConfigMap and pull Secret in each test namespace. */
export const HELPER_NAME = 'antipode-isolation';

/** Marks the namespaces that a dry run creates for a few seconds. The chart lets the region's account delete them. */
export const STAND_IN_LABEL = 'antipode.dev/stand-in';

/** The chart creates it empty. The operator writes the fence agent's settings to it, and the agent what it has obeyed. */
export const AGENT_SECRET = { namespace: MOVER_NAMESPACE, name: 'antipode-fence-agent' } as const;

export const isFenceAgent = ({ metadata }: KubeObject): boolean =>
  metadata.labels?.['app.kubernetes.io/component'] === 'fence-agent';
