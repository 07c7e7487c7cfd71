/** Antipode's own resources, as a user reads them with kubectl. */
import type { DRPolicySpec, DRPolicyStatus } from '../../../src/api/v1alpha1/dr-policy.ts';
import type {
  StoredExecution,
  StoredPoint,
  StoredRegion,
  StoredScenario,
} from '../../../src/api/v1alpha1/stored.ts';
import type { ApiObject } from '../kubernetes/objects.ts';
import type { Application } from '../sequence.ts';
import { applicationNamed } from './applications.ts';
import type { World } from './world.ts';

export type Scenario = ApiObject & Omit<StoredScenario, 'metadata'>;
export type Execution = ApiObject & Omit<StoredExecution, 'metadata'>;
export type Point = ApiObject & Omit<StoredPoint, 'metadata'>;
export type Policy = ApiObject & { readonly spec: DRPolicySpec; readonly status?: DRPolicyStatus };

export const scenarios = (world: World): Scenario[] => world.objective.api.all('DRScenario') as Scenario[];
export const executions = (world: World): Execution[] =>
  world.objective.api.all('DRExecution') as Execution[];
export const policies = (world: World): Policy[] => world.objective.api.all('DRPolicy') as Policy[];

/** Oldest first. */
export const pointsOf = (world: World, { metadata }: Scenario): Point[] =>
  (world.objective.api.all('RecoveryPoint', metadata.namespace) as Point[])
    .filter(
      (point) => point.spec?.scenario === metadata.name && point.metadata.deletionTimestamp === undefined,
    )
    .toSorted((a, b) => (a.status?.sequence ?? 0) - (b.status?.sequence ?? 0));

export const verdictOf = (world: World, region: string): string | undefined =>
  (world.objective.api.get('RegionHealth', '', region) as StoredRegion | undefined)?.status?.verdict;

export const keyOf = ({ metadata }: ApiObject): string => `${metadata.namespace}/${metadata.name}`;
/** As the arguments of a command. */
export const named = ({ metadata }: ApiObject): string => `${metadata.name} -n ${metadata.namespace}`;

export const conditionOf = (object: Scenario | Policy, type: string): string | undefined =>
  object.status?.conditions?.find((condition) => condition.type === type)?.status;

/** A scenario for a whole application has its name. One for a part has none of these names. */
export const applicationOf = ({ metadata }: Scenario): Application | undefined =>
  applicationNamed(metadata.name);

export const scenariosOf = (world: World, application: Application): Scenario[] =>
  scenarios(world).filter((scenario) => applicationOf(scenario) === application);

export const isGenerated = ({ metadata }: Scenario): boolean =>
  metadata.labels?.['antipode.dev/policy'] !== undefined;

export const isSuspendedByPolicy = ({ metadata }: Scenario): boolean =>
  metadata.labels?.['antipode.dev/suspended-because'] !== undefined;

export const hasEnded = ({ status }: Execution): boolean =>
  status?.phase === 'Succeeded' || status?.phase === 'Failed' || status?.phase === 'Refused';

export const unfinished = (world: World): Execution[] => executions(world).filter((one) => !hasEnded(one));

export const isMove = ({ spec }: Execution): boolean =>
  spec?.kind === 'Failover' || spec?.kind === 'Switchover' || spec?.kind === 'Failback';

export const isAutomatic = ({ metadata }: Execution): boolean =>
  metadata.labels?.['antipode.dev/automatic'] === 'true';

/** Includes the moves of a whole region. */
export const movesOf = (world: World, application: Application): Execution[] =>
  unfinished(world).filter(
    (one) => isMove(one) && (one.spec?.scenario === application || one.spec?.scenario === '*'),
  );

/** The moment that a point represents, in epoch milliseconds; NaN without a point. */
export const newestPointAt = ({ status }: Scenario): number =>
  Date.parse(status?.recoveryPoint?.confirmedAt ?? status?.recoveryPoint?.capturedAt ?? '');
