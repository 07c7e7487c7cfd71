/** Builds the reconcile inputs of a protected `shop` scenario, with overrides for each test. */
import { type DRScenarioStatus, drScenarioSpec } from '../../../src/api/v1alpha1/dr-scenario.ts';
import type { RegionView, ScenarioInputs } from '../../../src/controllers/dr-scenario/inputs.ts';
import type { ExecutionView } from '../../../src/controllers/executions.ts';
import { knownPoints } from '../../../src/controllers/recovery-point/known-points.ts';
import { seconds } from '../../../src/domain/base/time.ts';
import { OPEN_TO_ALL } from '../../../src/domain/records/access/grant.ts';

export const shopSpec = drScenarioSpec.parse({
  source: { region: 'eu-west' },
  recovery: { region: 'eu-north' },
  objectives: { rpo: '1m', rto: '10m' },
  resources: { namespaces: ['shop'] },
});

export const aRegion = (providerRegion: string, changes: Partial<RegionView> = {}): RegionView => ({
  providerRegion,
  lostAfter: seconds(70),
  verdict: 'Healthy',
  since: undefined,
  failingSince: undefined,
  message: 'all zones healthy',
  ...changes,
});

export const anExecution = (name: string, status: ExecutionView['status']): ExecutionView => ({
  name,
  spec: { scenario: 'shop', kind: 'Failover', recoveryPoint: 'latest', reason: 'test' },
  status,
});

export function aScenarioInputs(
  changes: Partial<Omit<ScenarioInputs, 'parsed'>> & {
    readonly spec?: object;
    readonly status?: DRScenarioStatus;
  } = {},
): ScenarioInputs {
  const { spec, status = {}, ...rest } = changes;
  const object = {
    apiVersion: 'antipode.dev/v1alpha1',
    kind: 'DRScenario',
    metadata: { name: 'shop', namespace: 'dr', uid: 'uid-1', generation: 2 },
  };
  return {
    kind: 'present',
    object,
    parsed: {
      kind: 'valid',
      object,
      generation: 2,
      spec: drScenarioSpec.parse({ ...shopSpec, ...spec }),
      status,
    },
    regions: new Map([
      ['eu-west', aRegion('eu-west-1')],
      ['eu-north', aRegion('eu-north-1')],
    ]),
    objectiveRegion: 'us-east-1',
    accessPolicy: OPEN_TO_ALL,
    points: knownPoints(undefined, status, undefined),
    executions: [],
    names: new Map(),
    ...rest,
  };
}
