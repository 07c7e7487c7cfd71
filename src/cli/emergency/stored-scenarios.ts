/** Finds the scenarios that own the applications of a region, from a store alone. */
import type { OwnerRecord } from '../../api/owner-record.ts';
import { parseScenarioLabel, scenarioLabel } from '../../api/ownership.ts';
import type { GroupSpec } from '../../api/v1alpha1/dr-execution-group.ts';
import { drScenarioSpec, drScenarioStatus } from '../../api/v1alpha1/dr-scenario.ts';
import { firstFew } from '../../domain/base/first-few.ts';
import type { Instant } from '../../domain/base/time.ts';
import {
  linksAmong,
  objectsIn,
  type PlatformPart,
  platformPartOf,
} from '../../domain/data/platform/needs.ts';
import { type Captured, storedDuplicates } from '../../domain/executions/ownership/owners.ts';
import {
  isStoredRelease,
  storedRetirement,
  storedWarnings,
} from '../../domain/executions/ownership/stored.ts';
import { unswitchedHostNotes } from '../../domain/graph/dns/unswitched-hosts.ts';
import type { PointManifest } from '../../domain/objects/point-format/point.ts';
import {
  currentNamespaces,
  type ScenarioObject,
  scenarioKeyOf,
} from '../../domain/records/scenario/facts.ts';
import type { LeftOutScenario } from '../../domain/records/scenario/ownership-states.ts';
import { callsOfPoint } from '../../domain/views/region/calls.ts';
import { describeTooNew } from '../../domain/views/region/earlier-time.ts';
import { isNamedBy, namedExactly } from '../../domain/views/region/group.ts';
import { readManifest } from '../../replication/points/manifest-file.ts';
import { readOwnerRecord } from '../../replication/points/owner-records.ts';
import type { ScenarioName } from '../../replication/scenario.ts';
import { inParallel } from '../../system/runtime/parallel.ts';
import type { Store } from '../../system/store/store.ts';
import { openStoredPoint, type StoredPoint, storedPoints } from './stored-points.ts';

export interface StoredSelection extends Pick<GroupSpec, 'only' | 'except'> {
  readonly namespace?: string | undefined;
  readonly at?: Instant | undefined;
  readonly includeDeleted?: boolean;
}

interface StoredScenario {
  readonly key: string;
  readonly scenario: ScenarioObject;
  readonly point: string;
  readonly capturedAt: string;
  readonly warnings: readonly string[];
}

interface Candidate {
  readonly key: string;
  /** Those up to the requested time, newest first. */
  readonly points: readonly StoredPoint[];
  /** Where its newest point was captured. */
  readonly region: string | undefined;
  /** Undefined if its point cannot be read. */
  readonly scenario: Captured | undefined;
  readonly retirement: Omit<LeftOutScenario, 'key'> | undefined;
  readonly warnings: readonly string[];
}

const AT_ONCE = 4;

/** @returns the scenarios whose newest point is from the region, or why their order cannot be known. @throws StoreError */
export async function storedScenarios(
  region: string,
  store: Store,
  selection: StoredSelection,
  signal: AbortSignal,
): Promise<
  { readonly owners: readonly StoredScenario[]; readonly leftOut: readonly LeftOutScenario[] } | string
> {
  const { only, except = [], namespace } = selection;
  const all = (await storedPoints(store, undefined, signal)).flatMap(({ scenario, ...point }) =>
    scenario === undefined || scenario.namespace !== (namespace ?? scenario.namespace)
      ? []
      : { ...point, scenario },
  );
  const unknown = [...(only ?? []), ...except].find(
    (pattern) => !all.some(({ scenario }) => isNamedBy(scenario)(pattern)),
  );
  if (unknown !== undefined) return `no scenario in the store matches ${unknown}`;
  const chosen = all.filter(
    ({ scenario }) => (only?.some(isNamedBy(scenario)) ?? true) && !except.some(isNamedBy(scenario)),
  );
  const histories = [...Map.groupBy(chosen, ({ scenario }) => scenarioKeyOf(scenario)).values()];
  const candidates = (
    await inParallel(histories, AT_ONCE, (points) => readCandidate(points, store, selection, signal))
  ).flat();
  // A predecessor that has no record must not start an application that was since moved or deleted.
  const duplicates = storedDuplicates(
    candidates.flatMap(({ scenario, retirement }) =>
      retirement === undefined || scenario?.status.ownership?.state === 'NamespaceDeleted'
        ? (scenario ?? [])
        : [],
    ),
  );
  const causeOf = ({ scenario, retirement }: Candidate): Candidate['retirement'] => {
    const duplicate = scenario && duplicates.get(scenario);
    return duplicate === undefined ? retirement : { message: duplicate.message, isDeleted: false };
  };
  const here = candidates.filter((one) => (one.region ?? region) === region);
  const results = await inParallel(
    here.filter((one) => causeOf(one) === undefined),
    AT_ONCE,
    (one) => openCandidate(one, store, signal),
  );
  const problems = results.filter((result) => typeof result === 'string');
  if (problems.length > 0)
    return `nothing was changed: ${firstFew(problems, 5, '; ')}. Leave them out with --except, and recover them one by one`;
  const opened = results.filter((result) => typeof result !== 'string');
  const linksOf = linksAmong(opened.map(({ part }) => part));
  return {
    owners: opened.map(({ part, scenario, ...rest }) => ({
      ...rest,
      scenario: { ...scenario, status: { ...scenario.status, platform: linksOf(part) } },
    })),
    leftOut: here.flatMap((one) => {
      const cause = causeOf(one);
      return cause === undefined ? [] : { key: one.key, ...cause };
    }),
  };
}

/** Whether the store records that the scenario with this label is deleted or taken over. @throws StoreError */
export async function isReleasedInStore(label: string, store: Store, signal: AbortSignal): Promise<boolean> {
  const { namespace, name } = parseScenarioLabel(label);
  const named = namespace !== undefined && name !== undefined ? { namespace, name } : undefined;
  const newest = (await storedPoints(store, named, signal)).find(
    ({ scenario }) => scenario !== undefined && scenarioLabel(scenario) === label,
  );
  const scenario = named ?? newest?.scenario;
  const record = scenario && (await readOwnerRecord(store, scenario, signal));
  return typeof record === 'object' && isStoredRelease(record, newest?.capturedAt);
}

async function readCandidate(
  history: readonly (StoredPoint & { readonly scenario: ScenarioName })[],
  store: Store,
  { only, at, includeDeleted }: StoredSelection,
  signal: AbortSignal,
): Promise<readonly Candidate[]> {
  const [newest] = history;
  if (newest === undefined) return [];
  const points = history.filter(({ capturedAt }) => at === undefined || Date.parse(capturedAt) <= at);
  const record = await readOwnerRecord(store, newest.scenario, signal);
  const known: Partial<OwnerRecord> = typeof record === 'object' ? record : {};
  const first = points.length === 0 ? history.find(({ sequence }) => sequence === 1) : undefined;
  const retirement =
    storedRetirement(known, newest.capturedAt, at) ??
    (first && { message: describeTooNew(first.capturedAt), isDeleted: false });
  const isWanted =
    namedExactly(only)(newest.scenario) || (includeDeleted === true && retirement?.isDeleted === true);
  const file = await readManifest(store, (points[0] ?? newest).name, signal);
  const scenario = file?.kind === 'valid' ? scenarioIn(file.point.manifest) : undefined;
  return [
    {
      key: scenarioKeyOf(newest.scenario),
      points,
      region: newest.sourceRegion,
      scenario: scenario && {
        ...scenario,
        status: { ownership: known.ownership },
        capturedAt: points[0]?.capturedAt,
      },
      retirement: isWanted ? undefined : retirement,
      warnings: storedWarnings(record, newest.capturedAt),
    },
  ];
}

function scenarioIn({ scenario, scenarioRecord }: PointManifest): ScenarioObject | undefined {
  const spec = drScenarioSpec.safeParse(scenarioRecord?.spec).data;
  const status = drScenarioStatus.safeParse({ placement: scenarioRecord?.placement }).data ?? {};
  return spec && { ...scenario, spec, status };
}

async function openCandidate(
  { key, points, warnings }: Candidate,
  store: Store,
  signal: AbortSignal,
): Promise<(StoredScenario & { readonly part: PlatformPart }) | string> {
  const opened = await openStoredPoint(store, points, undefined, signal);
  if (typeof opened === 'string') return `${key}: ${opened}`;
  const { name, capturedAt } = opened.point.manifest;
  const located = scenarioIn(opened.point.manifest);
  if (located === undefined) return `${key}: ${name} does not include its DRScenario`;
  const calls = [...callsOfPoint(opened.point, currentNamespaces(located))];
  return {
    key,
    part: platformPartOf(opened.point),
    point: name,
    capturedAt,
    warnings: [
      ...warnings,
      ...unswitchedHostNotes(objectsIn(opened.point), located.spec.dns).map(({ message }) => message),
    ],
    scenario: { ...located, status: { ...located.status, calls } },
  };
}
