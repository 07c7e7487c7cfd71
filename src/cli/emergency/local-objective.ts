/**
 * Stands in for the objective cluster, so that the operator's execution controller runs unchanged in the CLI. It holds
 * the scenario, the source region and the executions in memory.
 */
import type { KubeObject } from '../../api/object.ts';
import { API_VERSION } from '../../api/v1alpha1/common.ts';
import { drExecutionKind, drExecutionStatus } from '../../api/v1alpha1/dr-execution.ts';
import { type DRScenarioStatus, drScenarioKind } from '../../api/v1alpha1/dr-scenario.ts';
import { FENCING_FINALIZER } from '../../api/v1alpha1/placement.ts';
import { regionHealthKind } from '../../api/v1alpha1/region-health.ts';
import { hasEnded } from '../../domain/records/journal/ended.ts';
import type { ScenarioIdentity } from '../../replication/scenario.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import type { JournalEntry } from './journal.ts';

export interface LocalState {
  readonly scenario: ScenarioIdentity;
  readonly status: DRScenarioStatus;
  /** The region that the user has declared lost. */
  readonly lostRegion: string;
  /** Its API server answers all the same. */
  readonly isReachable: boolean;
  /** The UID of its cluster, if it has a fence agent. */
  readonly agent: string | undefined;
  /** The execution to run. */
  readonly execution: JournalEntry;
  /** The failed execution that it continues, if any. */
  readonly earlier: JournalEntry | undefined;
  /** Makes a new status durable. The controller acts on it only after this has returned. */
  readonly save: (execution: JournalEntry, signal: AbortSignal) => Promise<void>;
}

const SELF_FENCING = {
  type: 'SelfFencing',
  status: 'Unknown',
  reason: 'AgentUnchecked',
  message: '',
  lastTransitionTime: '1970-01-01T00:00:00Z',
};

export function localObjective(state: LocalState): Cluster {
  const { scenario, status, lostRegion, earlier, save } = state;
  let { execution } = state;
  const executionObject = ({ name, ...content }: JournalEntry): KubeObject => ({
    apiVersion: API_VERSION,
    kind: drExecutionKind.kind,
    metadata: {
      namespace: scenario.namespace,
      name,
      uid: name,
      generation: 1,
      finalizers: hasEnded(content) ? [] : [FENCING_FINALIZER],
    },
    ...content,
  });
  const { namespace, name, uid } = scenario;
  const objects = (kind: string): readonly KubeObject[] =>
    [
      {
        apiVersion: API_VERSION,
        kind: drScenarioKind.kind,
        metadata: { namespace, name, uid },
        spec: status.acceptedSpec,
        status,
      },
      {
        apiVersion: API_VERSION,
        kind: regionHealthKind.kind,
        metadata: { name: lostRegion },
        spec: { region: lostRegion, clusterRef: { secretName: 'none' } },
        status: {
          verdict: state.isReachable ? 'Unknown' : 'Failed',
          message: 'declared lost by antipode recover',
          clusterUid: state.agent,
          conditions: state.agent === undefined ? [] : [SELF_FENCING],
        },
      },
      ...[execution, ...(earlier === undefined ? [] : [earlier])].map(executionObject),
    ].filter((object) => object.kind === kind);
  const unsupported = (): never => {
    throw new Error('an emergency recovery has no objective cluster');
  };
  return {
    name: 'objective',
    server: 'local',
    get: async ({ kind }, key) => objects(kind).find(({ metadata }) => metadata.name === key.name),
    list: async ({ kind }) => ({ items: objects(kind), resourceVersion: '' }),
    apply: async (object, _options, signal) => {
      if (object.kind !== drExecutionKind.kind || object.metadata.name !== execution.name) unsupported();
      // The signed report needs the operator's key.
      const { evidence: _evidence, ...published } = drExecutionStatus.parse(object['status']);
      const next = { ...execution, status: published };
      await save(next, signal);
      execution = next;
      return executionObject(next);
    },
    close: async () => undefined,
    throttledResponses: () => 0,
    discover: unsupported,
    typeFor: unsupported,
    create: unsupported,
    replace: unsupported,
    mergePatch: unsupported,
    remove: unsupported,
    exec: unsupported,
    attach: unsupported,
    proxyToService: unsupported,
    putSubresource: unsupported,
    time: unsupported,
    raw: unsupported,
    informer: unsupported,
  };
}
