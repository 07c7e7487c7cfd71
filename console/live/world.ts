/** All that the pages show, kept as it is in the cluster, and the few things that they do there. */
import { z } from 'zod';
import { API_VERSION } from '../../src/api/v1alpha1/common.ts';
import { drExecutionKind, drExecutionSpec, drExecutionStatus } from '../../src/api/v1alpha1/dr-execution.ts';
import type { Control } from '../../src/api/v1alpha1/dr-execution-control.ts';
import { drScenarioSpec, drScenarioStatus } from '../../src/api/v1alpha1/dr-scenario.ts';
import { isDraft } from '../../src/api/v1alpha1/draft-name.ts';
import { recoveryPointSpec, recoveryPointStatus } from '../../src/api/v1alpha1/recovery-point.ts';
import { regionHealthSpec, regionHealthStatus } from '../../src/api/v1alpha1/region-health.ts';
import type { OverviewFacts, RegionObject, ScenarioObject } from '../../src/domain/overview/facts.ts';
import { fromRfc3339, type Instant, instant } from '../../src/domain/time.ts';
import { collection } from './collection.ts';
import { keepContact } from './contact.ts';
import type { ExecutionNow } from './executions.ts';
import { type FollowDeps, follow, type Item } from './follow.ts';
import { type GraphAnswer, graphOf } from './graph-record.ts';
import { pace } from './pace.ts';
import { answered, post, RefusedError, write } from './requests.ts';
import { type Right, rights } from './rights.ts';
import { type Scenarios, scenarios } from './scenarios.ts';
import { whoAmI } from './who-am-i.ts';

export interface PointNow {
  readonly namespace: string;
  readonly name: string;
  readonly scenario: string;
  readonly keep: string | undefined;
  readonly isMissing: boolean;
}

export interface World extends OverviewFacts {
  /** Scenarios that only pages like this one have made, to look at a source. */
  readonly drafts: readonly ScenarioObject[];
  readonly executions: readonly ExecutionNow[];
  readonly points: readonly PointNow[];
  readonly session: Session | undefined;
  /** Why what is shown is not live: it is as of `now`. */
  readonly cut: string | undefined;
  /** What else the reader has to know of what is shown. */
  readonly remarks: readonly string[];
  readonly isListed: boolean;
}

export interface Live {
  /** The same one until listeners are called. */
  readonly world: () => World;
  /** @param onChange called some times a second at most, and each second. @returns what ends it */
  readonly listen: (onChange: () => void) => () => void;
  /** Why the reader cannot do that there now; undefined when they can. Default: create executions. */
  readonly whyNot: (namespace: string, right?: Right) => string | undefined;
  readonly scenarios: Scenarios;
  /** Asks something of an execution that has not ended. @throws RefusedError */
  readonly steer: (namespace: string, name: string, control: Control) => Promise<unknown>;
  /**
   * @param ending of its name: with the same one, a second request starts nothing more. Default: one that is new
   * @returns its name @throws RefusedError with the words of the API server
   */
  readonly start: (namespace: string, execution: NewExecution, ending?: string) => Promise<string>;
  /** What a scenario consists of and how that depends on each other, as last published. */
  readonly graphOf: (scenario: { readonly namespace: string; readonly name: string }) => Promise<GraphAnswer>;
}

export type NewExecution = z.input<typeof drExecutionSpec>;
export interface LiveDeps extends FollowDeps {
  readonly tick: () => number;
}

const session = z.object({
  cluster: z.string().optional(),
  context: z.string().optional(),
  namespace: z.string().optional(),
  version: z.string().optional(),
});
export type Session = z.infer<typeof session>;

const API = `/api/kube/apis/${API_VERSION}`;
/** What names of executions end with, before a few characters that make them unique. */
const SUFFIX = {
  Failover: 'over',
  Switchover: 'move',
  Failback: 'home',
  Restore: 'back',
  Test: 'test',
} as const;

const createdAt = ({ metadata }: Item): Instant => fromRfc3339(metadata.creationTimestamp) ?? instant(0);

/** Each collection with the plural that its path ends with. */
function collections(onChange: () => void) {
  return {
    regionhealths: collection(
      { spec: regionHealthSpec, status: regionHealthStatus },
      ({ metadata: { name } }, _spec, status): RegionObject => ({ name, status }),
      onChange,
    ),
    drscenarios: collection(
      { spec: drScenarioSpec, status: drScenarioStatus },
      ({ metadata: { namespace, name } }, spec, status): ScenarioObject => ({
        namespace,
        name,
        spec,
        status,
      }),
      onChange,
    ),
    drexecutions: collection(
      { spec: drExecutionSpec, status: drExecutionStatus },
      (item, spec, status): ExecutionNow => {
        const { namespace, name } = item.metadata;
        return { namespace, name, createdAt: createdAt(item), spec, status };
      },
      onChange,
    ),
    recoverypoints: collection(
      { spec: recoveryPointSpec, status: recoveryPointStatus },
      ({ metadata: { namespace, name } }, { scenario, keep }, { missing }): PointNow => ({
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
  let about: Session | undefined;
  let only: string | undefined;
  const asked = readSession(deps);
  for (const [plural, to] of Object.entries(kinds)) {
    const narrower = async (): Promise<string | undefined> => {
      // Regions belong to no namespace.
      if (to === kinds.regionhealths) return undefined;
      only = (await asked)?.namespace;
      return only && `${API}/namespaces/${only}/${plural}`;
    };
    void follow({ path: `${API}/${plural}`, narrower }, to, deps, signal);
  }
  const contact = keepContact(`${API}/regionhealths?limit=1`, deps, signal, changed);
  void asked.then((found) => {
    about = found;
    changed();
  });
  const mayNot = rights(deps.fetch, changed);
  const cut = (): string | undefined => contact.lost();
  return {
    world: () =>
      (world ??= { ...seen(kinds, only), now: wholeSecond(contact.now()), cut: cut(), session: about }),
    listen(onChange) {
      listeners.add(onChange);
      return () => void listeners.delete(onChange);
    },
    whyNot: (namespace, right = 'create DRExecutions') =>
      cut() === undefined ? mayNot(namespace, right) : 'There is no contact with the cluster.',
    scenarios: scenarios(deps.fetch),
    steer: (namespace, name, control) =>
      write(deps.fetch, 'PATCH', `${API}/namespaces/${namespace}/drexecutions/${name}`, {
        spec: { control },
      }),
    start: (namespace, spec, ending) => start(deps, namespace, spec, ending),
    graphOf: (scenario) => graphOf(deps.fetch, scenario),
  };
}

/** Nothing is shown more exactly, and what was judged at the same moment need not be judged again. */
const wholeSecond = (at: Instant): Instant => instant(Math.floor(at / 1000) * 1000);

/** @param only the namespace that the reader may see, when that is not all */
function seen(kinds: ReturnType<typeof collections>, only: string | undefined) {
  const all = Object.values(kinds);
  const every = kinds.drscenarios.all();
  const drafts = every.filter(isDraft);
  return {
    regions: kinds.regionhealths.all(),
    scenarios: drafts.length === 0 ? every : every.filter((one) => !isDraft(one)),
    drafts,
    executions: kinds.drexecutions.all(),
    points: kinds.recoverypoints.all(),
    isListed: all.every((one) => one.isListed() || one.problem() !== undefined),
    remarks: [
      ...(only === undefined
        ? []
        : [`Only namespace ${only} is shown: you may not list those of the whole cluster`]),
      ...Object.entries(kinds).flatMap(([plural, one]) => {
        const why = one.problem();
        return why === undefined ? [] : `Changes of ${plural} are not heard: ${why}`;
      }),
      ...all.flatMap((one) => one.unreadable()),
    ],
  };
}

/** Who reads is a convenience: without it the pages are whole. */
async function readSession({ fetch }: LiveDeps): Promise<Session | undefined> {
  try {
    return session.parse(await (await answered(await fetch('/api/session'))).json());
  } catch {
    return undefined;
  }
}

const created = z.object({ metadata: z.object({ name: z.string() }) });

async function start(
  { fetch }: LiveDeps,
  namespace: string,
  spec: NewExecution,
  ending: string | undefined,
): Promise<string> {
  const begin = `${spec.scenario}-${SUFFIX[spec.kind]}-`;
  const name = ending && `${begin}${ending}`;
  const requestedBy = await whoAmI(fetch);
  try {
    const answer = await post(fetch, `${API}/namespaces/${namespace}/drexecutions`, {
      apiVersion: API_VERSION,
      kind: drExecutionKind.kind,
      metadata: name === undefined ? { generateName: begin, namespace } : { name, namespace },
      spec: { ...spec, ...(requestedBy === undefined ? {} : { requestedBy }) },
    });
    return created.parse(answer).metadata.name;
  } catch (error) {
    if (name && error instanceof RefusedError && error.reason === 'AlreadyExists') return name;
    throw error;
  }
}
