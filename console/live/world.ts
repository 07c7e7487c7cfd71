/** The live cluster state that the pages show, and the actions that they can perform. */

import { z } from 'zod';
import { API_VERSION } from '../../src/api/v1alpha1/common.ts';
import { drExecutionKind, type drExecutionSpec } from '../../src/api/v1alpha1/dr-execution.ts';
import type { Control, InspectRequest } from '../../src/api/v1alpha1/dr-execution-control.ts';
import { drScenarioKind } from '../../src/api/v1alpha1/dr-scenario.ts';
import { isDraft } from '../../src/api/v1alpha1/draft-name.ts';
import { recoveryPointKind } from '../../src/api/v1alpha1/recovery-point.ts';
import { regionHealthKind } from '../../src/api/v1alpha1/region-health.ts';
import type { ReportFormat } from '../../src/api/v1alpha1/report-config-map.ts';
import { fromRfc3339, type Instant, instant } from '../../src/domain/base/time.ts';
import type { Liveness } from '../../src/domain/executions/liveness/liveness.ts';
import type { ReportFile } from '../../src/domain/executions/report/published-report.ts';
import type {
  ExecutionObject,
  OverviewFacts,
  RegionObject,
  ScenarioObject,
} from '../../src/domain/records/scenario/facts.ts';
import { type PolicyObject, parsedPolicies } from '../../src/domain/views/region/plan.ts';
import { collection } from './collection.ts';
import { type ConnectionDeps, monitorConnection } from './connection.ts';
import type { ConsoleExecution } from './executions.ts';
import { type FollowDeps, follow, type Item, item } from './list-watch.ts';
import { monitorOperator } from './operator.ts';
import { pace } from './pace.ts';
import { type Permission, permissionChecker, whoAmI } from './permissions.ts';
import { fetchReport, type GraphAnswer, graphOf } from './published.ts';
import { API, post, read, send, write } from './requests.ts';
import { scenarios } from './scenarios.ts';

export interface ConsolePoint {
  readonly namespace: string;
  readonly name: string;
  readonly scenario: string;
  readonly keep: string | undefined;
  readonly isMissing: boolean;
}

export interface World extends OverviewFacts {
  /** Suspended scenarios that the wizard created to preview a source region. */
  readonly drafts: readonly ScenarioObject[];
  readonly executions: readonly ConsoleExecution[];
  readonly points: readonly ConsolePoint[];
  readonly session: Session | undefined;
  /** The connection error, if any. While it is set, the state is as of `now`. */
  readonly connectionError: string | undefined;
  /** Whether the operator is running. Undefined until the first check has ended. */
  readonly liveness: Liveness | undefined;
  /** Notices about incomplete or unreadable data. */
  readonly remarks: readonly string[];
  readonly isListed: boolean;
  /** False while the DRExecutions cannot be listed or watched. */
  readonly areExecutionsCurrent: boolean;
}

export interface Live {
  /** Returns the same object until the listeners are called. */
  readonly world: () => World;
  /** @param onChange called on changes, throttled, and once a second @returns a function that unsubscribes */
  readonly listen: (onChange: () => void) => () => void;
  /** Why the user cannot perform the action now, or undefined. The default action is to create executions. */
  readonly whyDisabled: (namespace: string, permission?: Permission) => string | undefined;
  readonly scenarios: ReturnType<typeof scenarios>;
  /** Patches `spec.control` of an execution that has not ended. @throws RefusedError */
  readonly steer: (namespace: string, name: string, control: Control) => Promise<unknown>;
  /** @returns the name of the execution @throws RefusedError with the API server's message */
  readonly start: (namespace: string, execution: NewExecution) => Promise<string>;
  /** Reads the last published dependency graph of a scenario. */
  readonly graphOf: (scenario: { readonly namespace: string; readonly name: string }) => Promise<GraphAnswer>;
  /** Reads a diff, listing or file from a recovery point. @throws RefusedError */
  readonly inspect: (
    scenario: ScenarioObject,
    recoveryPoint: string,
    inspect: Partial<InspectRequest>,
  ) => Promise<Blob>;
  /** Lists the policies that the user may see. A browser has no connection left to watch them. @throws RefusedError */
  readonly policies: () => Promise<readonly PolicyObject[]>;
  /** Reads one file of an execution's signed report. */
  readonly reportOf: (execution: ExecutionObject, format: ReportFormat) => Promise<ReportFile>;
}

export type NewExecution = z.input<typeof drExecutionSpec>;
export type LiveDeps = FollowDeps & ConnectionDeps;

const session = z.object({
  cluster: z.string().optional(),
  context: z.string().optional(),
  namespace: z.string().optional(),
  version: z.string().optional(),
});
export type Session = z.infer<typeof session>;

/** The part of an execution's name between the scenario name and the unique suffix. */
const NAME_INFIXES = {
  Failover: 'over',
  Switchover: 'move',
  Failback: 'home',
  Restore: 'back',
  Test: 'test',
  Capture: 'copy',
  Inspect: 'read',
} as const;

const createdAt = ({ metadata }: Item): Instant => fromRfc3339(metadata.creationTimestamp) ?? instant(0);

/** The collections, keyed by the plural resource name. */
function collections(onChange: () => void) {
  return {
    regionhealths: collection(
      regionHealthKind,
      ({ metadata: { name } }, _spec, status): RegionObject => ({ name, status }),
      onChange,
    ),
    drscenarios: collection(
      drScenarioKind,
      ({ metadata: { namespace, name, uid, deletionTimestamp } }, spec, status): ScenarioObject => ({
        uid,
        ...(deletionTimestamp !== undefined && { isBeingDeleted: true }),
        namespace,
        name,
        spec,
        status,
      }),
      onChange,
    ),
    drexecutions: collection(
      drExecutionKind,
      (one, spec, status): ConsoleExecution => {
        const { namespace, name } = one.metadata;
        return { namespace, name, createdAt: createdAt(one), spec, status };
      },
      onChange,
    ),
    recoverypoints: collection(
      recoveryPointKind,
      ({ metadata: { namespace, name } }, { scenario, keep }, { missing }): ConsolePoint => ({
        namespace,
        name,
        scenario,
        keep,
        isMissing: missing === true,
      }),
      onChange,
    ),
  };
}

export function live(deps: LiveDeps, signal: AbortSignal): Live {
  const listeners = new Set<() => void>();
  let world: World | undefined;
  const changed = pace(() => {
    world = undefined;
    for (const listener of listeners) listener();
  }, signal);
  const kinds = collections(changed);
  let currentSession: Session | undefined;
  let only: string | undefined;
  const sessionRequest = readSession(deps);
  for (const [plural, to] of Object.entries(kinds)) {
    const narrower = async (): Promise<string | undefined> => {
      // RegionHealth is cluster-scoped.
      if (to === kinds.regionhealths) return undefined;
      only = (await sessionRequest)?.namespace;
      return only && `${API}/namespaces/${only}/${plural}`;
    };
    void follow({ path: `${API}/${plural}`, narrower }, to, deps, signal);
  }
  const contact = monitorConnection(`${API}/regionhealths?limit=1`, deps, signal, changed);
  void sessionRequest.then((result) => {
    currentSession = result;
    changed();
  });
  let liveness: Liveness | undefined;
  const ownNamespace = async () => (await sessionRequest)?.namespace;
  void monitorOperator({ ...deps, namespace: ownNamespace }, signal, (result) => {
    liveness = result;
    changed();
  });
  const permissionDenial = permissionChecker(deps.fetch, changed);
  return {
    world: () =>
      (world ??= {
        ...snapshot(kinds, only),
        now: wholeSecond(contact.now()),
        connectionError: contact.lost(),
        liveness,
        session: currentSession,
      }),
    listen(onChange) {
      listeners.add(onChange);
      return () => void listeners.delete(onChange);
    },
    whyDisabled: (namespace, permission = 'create DRExecutions') =>
      contact.lost() === undefined
        ? permissionDenial(namespace, permission)
        : 'There is no connection to the cluster.',
    scenarios: scenarios(deps.fetch),
    steer: (namespace, name, control) =>
      write(deps.fetch, 'PATCH', `${API}/namespaces/${namespace}/drexecutions/${name}`, {
        spec: { control },
      }),
    start: (namespace, spec) => start(deps, namespace, spec),
    graphOf: (scenario) => graphOf(deps.fetch, scenario),
    inspect: async ({ namespace, name: scenario }, recoveryPoint, inspect) => {
      const request = { namespace, scenario, recoveryPoint, inspect };
      return (await send(deps.fetch, 'POST', '/api/inspect', request)).blob();
    },
    policies: async () => {
      const path = `${API}${only === undefined ? '' : `/namespaces/${only}`}/drpolicies`;
      return parsedPolicies(z.object({ items: z.array(item) }).parse(await read(deps.fetch, path)).items);
    },
    reportOf: (execution, format) => fetchReport(deps.fetch, execution, format),
  };
}

/** Pages show whole seconds, and rounding lets assessments within the same second be cached. */
const wholeSecond = (at: Instant): Instant => instant(Math.floor(at / 1000) * 1000);

/** @param only the namespace that is listed, if the user may not list all namespaces */
function snapshot(kinds: ReturnType<typeof collections>, only: string | undefined) {
  const all = Object.values(kinds);
  const allScenarios = kinds.drscenarios.all();
  const drafts = allScenarios.filter(isDraft);
  return {
    regions: kinds.regionhealths.all(),
    scenarios: drafts.length === 0 ? allScenarios : allScenarios.filter((one) => !isDraft(one)),
    drafts,
    executions: kinds.drexecutions.all(),
    points: kinds.recoverypoints.all(),
    isListed: all.every((one) => one.isListed() || one.problem() !== undefined),
    areExecutionsCurrent: kinds.drexecutions.isListed() && kinds.drexecutions.problem() === undefined,
    remarks: [
      ...(only === undefined
        ? []
        : [
            `Only namespace ${only} is shown: you do not have permission to list resources in all namespaces`,
          ]),
      ...Object.entries(kinds).flatMap(([plural, one]) => {
        const why = one.problem();
        return why === undefined ? [] : `Cannot watch ${plural}: ${why}`;
      }),
      ...all.flatMap((one) => one.unreadable()),
    ],
  };
}

/** The session is optional: the pages work without it. */
async function readSession({ fetch }: LiveDeps): Promise<Session | undefined> {
  try {
    return session.parse(await read(fetch, '/api/session'));
  } catch {
    return undefined;
  }
}

const created = z.object({ metadata: z.object({ name: z.string() }) });

async function start({ fetch }: LiveDeps, namespace: string, spec: NewExecution): Promise<string> {
  const prefix = `${spec.group?.region ?? spec.scenario}-${NAME_INFIXES[spec.kind]}-`;

  const requestedBy = await whoAmI(fetch);
  const answer = await post(fetch, `${API}/namespaces/${namespace}/drexecutions`, {
    apiVersion: API_VERSION,
    kind: drExecutionKind.kind,
    metadata: { generateName: prefix, namespace },
    spec: { ...spec, ...(requestedBy === undefined ? {} : { requestedBy }) },
  });
  return created.parse(answer).metadata.name;
}
