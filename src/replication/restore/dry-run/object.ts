/**
 * Runs a server-side dry run of what a restore would write for one object. If the object cannot be checked because its
 * CRD is part of the recovery, that is reported separately and never counts as accepted.
 */

import { definedFields } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { FIELD_MANAGER } from '../../../api/ownership.ts';
import { firstFew } from '../../../domain/base/first-few.ts';
import { tick } from '../../../domain/base/time.ts';
import { operatorPods, startsPods } from '../../../domain/executions/feasibility/capacity-demand.ts';
import { NO_CRD } from '../../../domain/executions/feasibility/feasibility.ts';
import { ACTIVATION_FIELDS } from '../../../domain/graph/gitops/adoption.ts';
import { isCustomResource } from '../../../domain/objects/kinds.ts';
import type { PointObject } from '../../../domain/objects/point-format/point.ts';
import type { Finding } from '../../../domain/records/scenario/feasibility-finding.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { KubeError } from '../../../system/kube/errors.ts';
import { withSecondAttempt } from '../../../system/request-outcome.ts';
import { orError } from '../../../system/runtime/deadline.ts';
import type { DryRunBudget } from '../../apply-outcome.ts';
import type { OpenPoint } from '../../engine.ts';
import { normalizeWithoutOwners } from '../../objects/normalize.ts';
import { contentDifferences } from '../../objects/shared-objects.ts';
import type { ScenarioIdentity } from '../../scenario.ts';
import { asBound, withSourceOf } from '../../volumes/place/pre-bind.ts';
import { checkVolume } from '../../volumes/place/volume-preflight.ts';
import { type SharedLists, sharedLists } from '../../volumes/verify/shared-lists.ts';
import { foreign, nameBeingDeleted, type RestoreBlocker } from '../blockers.ts';
import { type DecisionContext, decideInTarget, type RestoreCandidate } from '../decide-in-target.ts';
import { avoidSecondDefault } from '../default-class.ts';
import { completeNamespace } from '../existing-namespace.ts';
import { expectedChanges } from '../expected-changes.ts';
import { offerChoices } from '../offer-choices.ts';
import { prepare, type ResolvedOwner } from '../prepare.ts';
import { type Served, Target } from '../target.ts';
import { checkPrunedFields } from '../write.ts';
import { type DryRunAnswer, explain, NOT_IN_POINT, notChecked, type ObjectDryRunResult } from './answer.ts';
import { ClassesOfTarget } from './classes.ts';
import { type NamespaceRules, pendingRules } from './namespace-rules.ts';
import { neededOf, podFor, podOf, withoutMissing } from './pod.ts';
import { StandIns } from './stand-in.ts';

/** A namespace that a dry run can use. `rules` is set if it has other rules after the restore than it has now. */
interface Place {
  readonly kind: 'usable';
  readonly exists: boolean;
  readonly rules?: NamespaceRules | undefined;
}

/** Runs the dry runs of one call. Lookups that many objects share are cached. */
export class ObjectDryRunner {
  readonly #context: DecisionContext;
  readonly #point: OpenPoint;
  readonly #target: Target;
  readonly #cluster: Cluster;
  readonly #classes: ClassesOfTarget;
  readonly #lists: SharedLists;
  readonly #served = new Map<string, Promise<Served>>();
  readonly #namespaces = new Map<string, Promise<DryRunAnswer | Place>>();
  readonly #entries: ReadonlyMap<string, PointObject>;
  readonly standIns: StandIns;
  /** The ResourceQuotas that a restore would create or change, in the namespaces seen so far. */
  readonly quotas: KubeObject[] = [];

  constructor(point: OpenPoint, scenario: ScenarioIdentity, cluster: Cluster, budget: DryRunBudget) {
    this.#context = { cluster, point, scenario };
    this.standIns = new StandIns(this.#context, budget);
    this.#entries = new Map(point.manifest.objects.map((entry) => [entry.key, entry]));
    this.#point = point;
    this.#cluster = cluster;
    this.#target = new Target(cluster, point);
    this.#classes = new ClassesOfTarget(cluster, point);
    // The frozen clock caches every list for the whole check.
    this.#lists = sharedLists(cluster, { tick: () => tick(0) });
  }

  /** @throws KubeError if the target cannot be queried */
  async check(key: string, signal: AbortSignal): Promise<ObjectDryRunResult> {
    const captured = this.#point.object(key);
    if (captured === undefined)
      return { key, verdict: { kind: 'not-rehearsed', why: NOT_IN_POINT }, findings: [], notes: [] };
    const site = { point: this.#point, target: this.#cluster, lists: this.#lists };
    const volume = await checkVolume(key, captured, site, signal);
    const missingDependencies = [
      ...volume.findings,
      ...(volume.needsClass
        ? await this.#classes.findings(key, captured, operatorPods(captured, this.#entries.get(key)), signal)
        : []),
      ...(await this.#classes.topologyFindings(key, captured, signal)),
    ];
    const answer = await this.#object(key, captured, signal);
    if (answer.kind === 'obstacle') {
      const finding = {
        ...findingOf(answer.obstacle),
        ...definedFields({ isImmutable: answer.isImmutable, isUpdate: answer.isUpdate }),
      };
      return { key, verdict: { kind: 'refused' }, findings: [...missingDependencies, finding], notes: [] };
    }
    const notes = answer.note === undefined ? [] : [`${key} ${answer.note}`];
    if (isCustomResource(captured) && this.#entries.get(key)?.pods?.some(({ isOutdated }) => isOutdated))
      notes.push(
        `${key} is patched by a transform, so the Pods of its operator are unknown and were not checked`,
      );
    return {
      key,
      verdict: missingDependencies.length > 0 ? { kind: 'refused' } : answer,
      findings: missingDependencies,
      notes,
      doubt: answer.doubt,
      pod: answer.pod,
      changes: expectedChanges(captured, this.#point, volume.expected ?? answer.written),
    };
  }

  /** @throws KubeError */
  async #object(key: string, captured: KubeObject, signal: AbortSignal): Promise<DryRunAnswer> {
    // Each unserved kind makes the client repeat API discovery.
    const served = await this.#served.getOrInsertComputed(`${captured.apiVersion} ${captured.kind}`, () =>
      this.#target.serves(key, captured, signal),
    );
    if (served.kind === 'obstacle') return this.#target.defines(captured) ? notChecked(NO_CRD) : served;
    const place = await this.#namespace(captured.metadata.namespace, signal);
    if (place.kind !== 'usable') return place;
    const inPlace = place.exists ? await this.#inPlace(key, captured, served, signal) : undefined;
    const isNew = inPlace === undefined || (inPlace.kind === 'accepted' && inPlace.newAs !== undefined);
    const inStandIn =
      place.rules && isNew ? await this.#inStandIn(key, captured, served, place.rules, signal) : undefined;
    const written = either(inStandIn, inPlace);
    if (written.kind !== 'accepted') return written;
    const pods = await this.#pods(key, captured, place, signal);
    return pods.kind === 'accepted'
      ? { ...written, doubt: written.doubt ?? pods.doubt, pod: pods.pod }
      : pods;
  }

  /** @throws KubeError */
  async #inPlace(
    key: string,
    captured: KubeObject,
    served: ServedType,
    signal: AbortSignal,
  ): Promise<DryRunAnswer> {
    const existing = await this.#cluster.get(served.type, captured.metadata, signal);
    const { type, apiVersion } = served;
    const { captured: adjusted, note } = await avoidSecondDefault(this.#cluster, captured, type, signal);
    const inVersion = { ...adjusted, apiVersion };
    const written = await this.#write(key, { captured: inVersion, existing, type }, signal);
    if (written.kind === 'obstacle' && existing !== undefined) return { ...written, isUpdate: true };
    return written.kind === 'accepted' ? { ...written, note: written.note ?? note } : written;
  }

  /** @throws KubeError */
  async #inStandIn(
    key: string,
    captured: KubeObject,
    { apiVersion, type }: ServedType,
    rules: NamespaceRules,
    signal: AbortSignal,
  ): Promise<DryRunAnswer> {
    const prepared = this.#prepared({ ...captured, apiVersion }, []);
    const object = captured.kind === 'Pod' ? await this.#admissible(prepared, true, signal) : prepared;
    const inspect = async (moved: KubeObject): Promise<DryRunAnswer | undefined> => {
      const obstacle = await checkPrunedFields(this.#target, { key, captured: moved, type }, signal);
      return obstacle && { kind: 'obstacle', obstacle };
    };
    const answer = await this.standIns.ask({ key, object, resource: type.resource, rules, inspect }, signal);
    return answer.kind === 'accepted' ? { ...answer, newAs: type.resource } : answer;
  }

  #prepared(captured: KubeObject, owners: readonly ResolvedOwner[]): KubeObject {
    return prepare(captured, owners, this.#context.scenario, this.#point.manifest).object;
  }

  /** @throws KubeError */
  async #namespace(name: string | undefined, signal: AbortSignal): Promise<DryRunAnswer | Place> {
    if (name === undefined) return { kind: 'usable', exists: true };
    return this.#namespaces.getOrInsertComputed(name, async () => {
      const found = await this.#target.namespace(name, signal);
      const isCreated = found === undefined && this.#point.object(`Namespace/${name}`) !== undefined;
      const obstacle = isCreated
        ? undefined
        : this.#target.namespaceBlocker(`Namespace/${name}`, name, found);
      if (obstacle !== undefined) return { kind: 'obstacle', obstacle };
      const rules = await pendingRules(this.#context, name, found, signal);
      this.quotas.push(...(rules?.written ?? []).filter(({ kind }) => kind === 'ResourceQuota'));
      return { kind: 'usable', exists: !isCreated, rules };
    });
  }

  /** Sends exactly the write that a restore would send, as a dry run. @throws KubeError */
  async #write(key: string, found: RestoreCandidate, signal: AbortSignal): Promise<DryRunAnswer> {
    const { captured, existing, type } = found;
    const decision = await decideInTarget(this.#context, key, found, signal);
    const { name: cluster } = this.#cluster;
    switch (decision.kind) {
      case 'adopt':
        return this.#adopt(key, captured, decision.existing, signal);
      case 'create':
      case 'update': {
        const isNew = decision.kind === 'create';
        const pruned = isNew
          ? await checkPrunedFields(this.#target, { key, captured, type }, signal)
          : undefined;
        if (pruned !== undefined) return { kind: 'obstacle', obstacle: pruned };
        const prepared = this.#prepared(captured, await this.#target.owners.of(captured, signal));
        const isPvc = existing?.kind === 'PersistentVolumeClaim';
        const object = isPvc ? withSourceOf(asBound(prepared, existing), existing) : prepared;
        const answer = await this.#dryRun(key, object, signal);
        return isNew && answer.kind === 'accepted' ? { ...answer, newAs: type.resource } : answer;
      }
      case 'complement':
        return this.#dryRun(key, normalizeWithoutOwners(captured), signal, { force: false });
      case 'accept': {
        const { note } =
          captured.kind === 'Namespace'
            ? await completeNamespace(this.#context, captured, decision.existing, { dryRun: true }, signal)
            : decision;
        return { kind: 'accepted', note };
      }
      case 'foreign':
        return { kind: 'obstacle', obstacle: foreign(key, cluster, decision) };
      case 'being-deleted':
        return { kind: 'obstacle', obstacle: nameBeingDeleted(key, decision.existing, cluster) };
    }
  }

  /** A PVC is replaced, not updated, so it needs no dry run. @throws KubeError */
  async #adopt(
    key: string,
    captured: KubeObject,
    existing: KubeObject,
    signal: AbortSignal,
  ): Promise<DryRunAnswer> {
    if (captured.kind === 'PersistentVolumeClaim') return { kind: 'accepted' };
    const object = this.#prepared(captured, await this.#target.owners.of(captured, signal));
    const answer = await this.#dryRun(key, object, signal);
    const fields = contentDifferences(captured, existing).filter(
      (field) => !ACTIVATION_FIELDS.includes(field),
    );
    return answer.kind !== 'accepted' || fields.length === 0
      ? answer
      : { ...answer, note: `is adopted, and gets the source's ${firstFew(fields, 5)}` };
  }

  /** Pod policies check Pods, not their owners, so one Pod of each kind is dry-run as well. @throws KubeError */
  async #pods(key: string, captured: KubeObject, own: Place, signal: AbortSignal): Promise<DryRunAnswer> {
    const entry = this.#entries.get(key);
    const template = startsPods(captured, entry) ? podOf(captured) : undefined;
    const recorded = operatorPods(captured, entry).map((group) => podFor(captured, group));
    let result: DryRunAnswer = { kind: 'accepted' };
    for (const pod of template === undefined ? recorded : [template]) {
      const { namespace } = pod.metadata;
      // An operator may run the Pods in a namespace that is not part of the recovery.
      if (namespace !== captured.metadata.namespace && !this.#entries.has(`Namespace/${namespace}`)) continue;
      const place = template === undefined ? await this.#namespace(namespace, signal) : own;
      const answer = place.kind === 'usable' ? await this.#pod(key, pod, place, signal) : place;
      // An operator's Pods may run there already, as for a standby. The capacity check counts only the missing ones.
      if (!template && answer.kind === 'obstacle' && answer.isOverQuota) continue;
      if (answer.kind !== 'accepted') return answer;
      const admitted = template && answer.written && neededOf(answer.written);
      result = { ...result, doubt: answer.doubt ?? result.doubt, pod: admitted?.['spec'] };
    }
    return result;
  }

  /** A missing LimitRange may supply what an existing quota demands, so the stand-in is asked first. */
  async #pod(
    key: string,
    pod: KubeObject,
    { exists, rules }: Place,
    signal: AbortSignal,
  ): Promise<DryRunAnswer> {
    const question = rules && {
      key,
      rules,
      resource: 'pods',
      object: await this.#admissible(pod, true, signal),
    };
    const inStandIn = question && (await this.standIns.ask(question, signal));
    if (inStandIn !== undefined && !(exists && isUndecided(inStandIn))) return inStandIn;
    const object = await this.#admissible(pod, false, signal);
    return either(inStandIn, await this.#dryRun(key, object, signal));
  }

  /** A stand-in gets each ServiceAccount that a Pod names. */
  #admissible(pod: KubeObject, isStandIn: boolean, signal: AbortSignal): Promise<KubeObject> {
    return withoutMissing(
      pod,
      async (ref) => (isStandIn && ref.kind === 'ServiceAccount') || this.#classes.has(ref, signal),
    );
  }

  async #dryRun(
    key: string,
    object: KubeObject,
    signal: AbortSignal,
    { force } = { force: true },
  ): Promise<DryRunAnswer> {
    const options = { fieldManager: FIELD_MANAGER, force, dryRun: true };
    const apply = (candidate: KubeObject): Promise<KubeObject> =>
      withSecondAttempt(() => this.#cluster.apply(candidate, options, signal), signal);
    const written = await orError(offerChoices(this.#cluster, object, apply, signal), KubeError, signal);
    return written instanceof KubeError
      ? explain(this.#point, key, object, written)
      : { kind: 'accepted', written };
  }
}

type ServedType = Exclude<Served, { kind: 'obstacle' }>;

const isUndecided = (answer: DryRunAnswer): boolean =>
  answer.kind !== 'obstacle' && answer.doubt !== undefined;

/** Prefers a stand-in's denial to the answer of the namespace as it is now, and keeps its doubt. */
function either(inStandIn: DryRunAnswer | undefined, inPlace: DryRunAnswer | undefined): DryRunAnswer {
  if (inPlace === undefined || inStandIn?.kind === 'obstacle') return inStandIn ?? notChecked(NOT_IN_POINT);
  return inPlace.kind === 'obstacle' ? inPlace : { ...inPlace, doubt: inStandIn?.doubt };
}

function findingOf({ kind, key, message, why }: RestoreBlocker): Finding {
  const { cause, remedy } = why ?? { cause: message, remedy: 'see the message' };
  const finding = { object: key, reason: 'RecoveryRefuses' as const, message: cause, remedy };
  return kind === 'foreign' ? { ...finding, isForeign: true } : finding;
}
