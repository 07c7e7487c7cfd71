/** The live cluster state that the pages show, and the actions that they can perform. */

import { z } from 'zod';
import { API_VERSION } from '../../src/api/v1alpha1/common.ts';
import { drExecutionKind, type drExecutionSpec } from '../../src/api/v1alpha1/dr-execution.ts';
import { drScenarioKind } from '../../src/api/v1alpha1/dr-scenario.ts';
import { isDraft } from '../../src/api/v1alpha1/draft-name.ts';
import { recoveryPointKind } from '../../src/api/v1alpha1/recovery-point.ts';
import { regionHealthKind } from '../../src/api/v1alpha1/region-health.ts';
import { isScheduledTest } from '../../src/api/v1alpha1/scheduled-test.ts';
import { fromRfc3339, type Instant, instant } from '../../src/domain/base/time.ts';
import type { Liveness } from '../../src/domain/executions/liveness/liveness.ts';
import type { OverviewFacts, RegionObject, ScenarioObject } from '../../src/domain/records/scenario/facts.ts';
import type { NamespacedName } from '../../src/domain/records/scenario/replicator-subjects.ts';
import { type PolicyObject, parsedPolicies } from '../../src/domain/views/region/plan.ts';
import { collection } from './collection.ts';
import { type ConnectionDeps, type ConnectionLoss, monitorConnection } from './connection.ts';
import type { ConsoleExecution } from './executions.ts';
import { type FollowDeps, follow, type Item, item } from './list-watch.ts';
import { monitorOperator } from './operator.ts';
import { pace } from './pace.ts';
import { type Permission, permissionChecker, whoAmI } from './permissions.ts';
import { API, post, read, send } from './requests.ts';
import { followSession, readableNamespace, type Session } from './session.ts';

export interface ConsolePoint extends NamespacedName {
  readonly keep: string | undefined;
}

export interface World extends OverviewFacts {
  /** Suspended scenarios that the wizard created to preview a source region. */
  readonly drafts: readonly ScenarioObject[];
  readonly executions: readonly ConsoleExecution[];
  readonly points: readonly ConsolePoint[];
  readonly session: Session | undefined;
  /** The namespace that is listed, if the user may not list all namespaces. */
  readonly onlyNamespace: string | undefined;
  /** While it is set, the state is as of `now`. */
  readonly connectionError: ConnectionLoss | undefined;
  /** Whether the operator is running. Undefined until the first check has ended. */
  readonly liveness: Liveness | undefined;
  /** Notices about incomplete or unreadable data. */
  readonly remarks: readonly string[];
  readonly isListed: boolean;
  /** False if the DRScenarios have never been listed, so that an empty list means nothing. */
  readonly areScenariosKnown: boolean;
  /** False while the DRExecutions cannot be listed or watched. */
  readonly areExecutionsCurrent: boolean;
}

export type Live = ReturnType<typeof live>;
type NewMetadata = NamespacedName | Record<'namespace' | 'generateName', string>;
export type NewExecution = z.input<typeof drExecutionSpec>;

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
        return {
          namespace,
          name,
          createdAt: createdAt(one),
          isScheduled: isScheduledTest(one),
          spec,
          status,
        };
      },
      onChange,
    ),
    recoverypoints: collection(
      recoveryPointKind,
      ({ metadata: { namespace, name } }, { keep }): ConsolePoint => ({ namespace, name, keep }),
      onChange,
    ),
  };
}

/** Its requests throw RefusedError, with the API server's message. */
export function live(deps: FollowDeps & ConnectionDeps, signal: AbortSignal) {
  const listeners = new Set<() => void>();
  let world: World | undefined;
  const changed = pace(() => {
    world = undefined;
    for (const listener of listeners) listener();
  }, signal);
  const kinds = collections(changed);
  let session: Session | undefined;
  const firstSession = Promise.withResolvers<void>();
  void followSession(deps, signal, (result) => {
    session = result;
    firstSession.resolve();
    changed();
  });
  let only: string | undefined;
  const findNamespace = async (): Promise<string | undefined> => {
    await firstSession.promise;
    const found =
      only ?? (await readableNamespace(deps.fetch, session?.namespace, kinds.regionhealths.all()));
    // The first result counts, so that all kinds show the same namespace.
    return (only ??= found);
  };
  for (const [plural, to] of Object.entries(kinds)) {
    const narrower = async (): Promise<string | undefined> => {
      // RegionHealth is cluster-scoped.
      const namespace = to === kinds.regionhealths ? undefined : await findNamespace();
      return namespace && `${API}/namespaces/${namespace}/${plural}`;
    };
    void follow({ path: `${API}/${plural}`, narrower }, to, deps, signal);
  }
  const contact = monitorConnection(`${API}/regionhealths?limit=1`, deps, signal, changed);
  let liveness: Liveness | undefined;
  void monitorOperator({ ...deps, namespace: findNamespace }, signal, (result) => {
    liveness = result;
    changed();
  });
  const permissionDenial = permissionChecker(deps, changed);
  /** @returns the metadata of the stored object */
  const create = async (plural: 'drscenarios' | 'drexecutions', metadata: NewMetadata, spec: object) => {
    const { kind } = plural === 'drscenarios' ? drScenarioKind : drExecutionKind;
    const object = { apiVersion: API_VERSION, kind, metadata, spec };
    const stored = item.parse(
      await post(deps.fetch, `${API}/namespaces/${metadata.namespace}/${plural}`, object),
    );
    // Its page opens before the watch delivers it.
    kinds[plural].created(stored);
    world = undefined;
    return stored.metadata;
  };
  return {
    /** Returns the same object until the listeners are called. */
    world: (): World =>
      (world ??= {
        ...snapshot(kinds, only),
        now: wholeSecond(contact.now()),
        connectionError: contact.lost(),
        liveness,
        session,
      }),
    /** @param onChange called on changes, throttled, and once a second @returns a function that unsubscribes */
    listen(onChange: () => void): () => void {
      listeners.add(onChange);
      return () => void listeners.delete(onChange);
    },
    /** Why the user cannot perform the action now, or undefined. */
    whyDisabled: (namespace: string, permission: Permission = 'create DRExecutions'): string | undefined => {
      const lost = contact.lost();
      return lost ? `There is no connection to the ${lost.to}.` : permissionDenial(namespace, permission);
    },
    fetch: deps.fetch,
    create,
    /** Applies a merge patch. @returns the metadata of the stored object */
    patch: async (plural: keyof typeof kinds, { namespace, name }: NamespacedName, patch: object) => {
      const response = await send(
        deps.fetch,
        'PATCH',
        `${API}/namespaces/${namespace}/${plural}/${name}`,
        patch,
      );
      return item.parse(await response.json()).metadata;
    },
    /** @returns the name of the execution */
    async start(namespace: string, spec: NewExecution): Promise<string> {
      const generateName = `${spec.group?.region ?? spec.scenario}-${NAME_INFIXES[spec.kind]}-`;
      const requestedBy = await whoAmI(deps.fetch);
      return (await create('drexecutions', { generateName, namespace }, { ...spec, requestedBy })).name;
    },
    /** Lists the policies that the user may see. A browser has no connection left to watch them. */
    policies: async (): Promise<readonly PolicyObject[]> => {
      const path = `${API}${only === undefined ? '' : `/namespaces/${only}`}/drpolicies`;
      return parsedPolicies(z.object({ items: z.array(item) }).parse(await read(deps.fetch, path)).items);
    },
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
    onlyNamespace: only,
    areScenariosKnown: kinds.drscenarios.isListed(),
    areExecutionsCurrent: kinds.drexecutions.isListed() && kinds.drexecutions.problem() === undefined,
    remarks: [
      ...(only === undefined
        ? []
        : [
            `Only namespace ${only} is shown: you do not have permission to list resources in all namespaces`,
          ]),
      ...Object.entries(kinds).flatMap(([plural, one]) => {
        const why = one.problem();
        return why === undefined ? [] : `Cannot show the current ${plural}: ${why}`;
      }),
      ...all.flatMap((one) => one.unreadable()),
    ],
  };
}
