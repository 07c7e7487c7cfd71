/**
 * Dry-runs objects under rules that their namespace does not have in the target yet, in a stand-in namespace that has
 * them. Other controllers react to each new namespace, so an acceptance is reused until its inputs change.
 */
import { hash } from 'node:crypto';
import { fieldsAt, omit, pick, textAt } from '../../../api/fields.ts';
import { isPresent, type KubeObject, objectKey } from '../../../api/object.ts';
import { FENCE_LABEL, RECOVERY_POINT_ANNOTATION } from '../../../api/ownership.ts';
import { between, minutes } from '../../../domain/base/time.ts';
import {
  type AdmissionCheck,
  admissionChecks,
  denialHolds,
  missedCheck,
} from '../../../domain/executions/feasibility/stand-in-limits.ts';
import { LAST_APPLIED } from '../../../domain/objects/labels.ts';
import { mayWriteIn } from '../../../domain/records/access/grant.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { grantOf, sharedClient } from '../../../system/kube/confined-cluster.ts';
import { KubeError } from '../../../system/kube/errors.ts';
import {
  ADMISSION_POLICIES,
  ADMISSION_POLICY_BINDINGS,
  MUTATING_WEBHOOKS,
  NAMESPACES,
  VALIDATING_WEBHOOKS,
} from '../../../system/kube/resource-types.ts';
import { withSecondAttempt } from '../../../system/request-outcome.ts';
import type { Acceptance, DryRunBudget } from '../../apply-outcome.ts';
import type { DecisionContext } from '../decide-in-target.ts';
import { offerChoices } from '../offer-choices.ts';
import { type DryRunAnswer, explain, isServerError } from './answer.ts';
import { metadataOf, type NamespaceRules } from './namespace-rules.ts';
import { neededOf } from './pod.ts';
import { copyInto, openStandIn } from './stand-in-namespace.ts';

/** The rules of a policy engine are not among the inputs that are compared. */
const MAX_AGE = minutes(60);
const NO_STAND_IN = 'the rules of its namespace could not be checked';
const CONFIG_TYPES = [ADMISSION_POLICIES, ADMISSION_POLICY_BINDINGS, MUTATING_WEBHOOKS, VALIDATING_WEBHOOKS];

interface Question {
  readonly key: string;
  readonly object: KubeObject;
  readonly resource: string;
  readonly rules: NamespaceRules;
  /** A further check of the object as it is in the stand-in. */
  readonly inspect?: (moved: KubeObject) => Promise<DryRunAnswer | undefined>;
}

interface Admission {
  readonly checks: readonly AdmissionCheck[];
  /** Changes with every change of a policy, a binding or a webhook. */
  readonly version: string;
}

/** The stand-ins of one call. */
export class StandIns {
  /** The caller deletes these, and saves `accepted`. */
  readonly namespaces: KubeObject[] = [];
  readonly accepted = new Map<string, Acceptance>();
  /** See DryRunProgress.standInDenial. */
  denial: string | undefined;
  readonly #context: DecisionContext;
  /** A stand-in is outside the scenario's access rules, so those of the real namespace are checked. */
  readonly #cluster: Cluster;
  readonly #budget: DryRunBudget;
  readonly #opened = new Map<string, ReturnType<typeof openStandIn>>();
  #admission: Promise<Admission> | undefined;

  constructor(context: DecisionContext, budget: DryRunBudget) {
    this.#context = context;
    this.#cluster = sharedClient(context.cluster);
    this.#budget = budget;
  }

  /** @throws KubeError if the target cannot be queried */
  async ask(question: Question, signal: AbortSignal): Promise<DryRunAnswer> {
    const { namespace } = question.rules;
    const { name } = namespace.metadata;
    try {
      const admission = await (this.#admission ??= this.#readAdmission(signal));
      const answer = await this.#answer(question, admission, signal);
      const missed = missedCheck(admission.checks, { ...question, namespace });
      if (answer.kind !== 'accepted' || missed === undefined) return answer;
      const doubt = `${missed.description} may depend on the name of the namespace ${name}, so a stand-in cannot show that it accepts ${question.key}`;
      return { ...answer, doubt };
    } catch (error) {
      if (signal.aborted || !(error instanceof KubeError) || isServerError(error)) throw error;
      return withoutStandIn(name, error.message);
    }
  }

  async #readAdmission(signal: AbortSignal): Promise<Admission> {
    const lists = await Promise.all(CONFIG_TYPES.map((type) => this.#cluster.list(type, {}, signal)));
    // The fences of other scenarios change often, and deny no dry run.
    const configs = lists
      .flatMap(({ items }) => items)
      .filter(({ metadata }) => !metadata.labels?.[FENCE_LABEL]);
    const version = hashOf(configs.map(({ metadata }) => [metadata.uid, metadata.generation]));
    return { checks: admissionChecks(configs), version };
  }

  async #answer(
    question: Question,
    { checks, version }: Admission,
    signal: AbortSignal,
  ): Promise<DryRunAnswer> {
    const { rules, object } = question;
    const { name } = rules.namespace.metadata;
    const { clock, earlier } = this.#budget;
    const id = hashOf([
      [name, metadataOf(rules.namespace)],
      rules.policies.map((policy) => [objectKey(policy), policy['spec']]),
    ]);
    // A ConfigMap that keeps changing would otherwise cost a namespace for each recovery point.
    const inputs = hashOf([id, version, movedTo(name, object, object.kind === 'ConfigMap')]);
    const known = earlier?.get(inputs);
    let acceptance = known && between(known.at, clock.tick()) < MAX_AGE ? known : undefined;
    while (acceptance === undefined) {
      const opening = this.#opened.getOrInsertComputed(id, () => this.#open(rules, id, signal));
      const standIn = await opening;
      if (typeof standIn !== 'string') return withoutStandIn(name, standIn.problem);
      const answer = await this.#dryRun(question, standIn, checks, signal);
      if (answer?.kind === 'accepted') acceptance = { at: clock.tick(), written: answer.written };
      else if (answer !== undefined) return answer;
      else if (this.#opened.get(id) === opening) this.#opened.delete(id);
    }
    this.accepted.set(inputs, acceptance);
    return { kind: 'accepted', written: acceptance.written };
  }

  async #open(rules: NamespaceRules, id: string, signal: AbortSignal) {
    const [cluster, grant] = [this.#cluster, grantOf(this.#context.cluster)];
    if (grant !== undefined && !mayWriteIn(grant, rules.namespace.metadata.name))
      return { problem: "the region's spec.access does not let the scenario restore into it" };
    const target = { cluster, clock: this.#budget.clock };
    return openStandIn(target, rules, id, (standIn) => this.namespaces.push(standIn), signal);
  }

  /** @returns undefined if another dry run has deleted the stand-in */
  async #dryRun(
    { key, object, resource, rules: { namespace }, inspect }: Question,
    standIn: string,
    checks: readonly AdmissionCheck[],
    signal: AbortSignal,
  ): Promise<DryRunAnswer | undefined> {
    const [cluster, { point }] = [this.#cluster, this.#context];
    const moved = movedTo(standIn, object);
    const create = (candidate: KubeObject): Promise<KubeObject> =>
      withSecondAttempt(() => cluster.create(candidate, signal, { dryRun: true }), signal);
    try {
      if (object.kind === 'Pod') await copyInto(cluster, standIn, this.#accountOf(object), signal);
      const written = neededOf(await offerChoices(cluster, moved, create, signal));
      return (await inspect?.(moved)) ?? { kind: 'accepted', written };
    } catch (error) {
      if (signal.aborted || !(error instanceof KubeError) || isServerError(error)) throw error;
      // The stand-in has these objects already. The API server checks the quota and the name last.
      const isCopied =
        error.denial === 'quota' && ['ServiceAccount', 'ResourceQuota', 'LimitRange'].includes(object.kind);
      if (error.code === 'AlreadyExists' || isCopied) return { kind: 'accepted' };
      const live = await cluster.get(NAMESPACES, { name: standIn }, signal);
      if (live === undefined || !isPresent(live)) return undefined;
      const message = error.message.replaceAll(standIn, namespace.metadata.name);
      const { code, denial, unchangeable } = error;
      const details = { cluster: cluster.name, unchangeable, ...(denial && { denial }) };
      const answer = explain(point, key, object, new KubeError(code, message, details));
      // The error for a Secret does not show who rejected it, and its values were not sent.
      const isCertain =
        denial === 'rbac' ||
        denial === 'quota' ||
        (object.kind !== 'Secret' && denialHolds(checks, { namespace, object, resource }, message));
      if (answer.kind !== 'obstacle' || isCertain) return answer;
      const doubt = `${key} was denied in a stand-in for its namespace, which has another name and no other objects (${message})`;
      if (object.kind !== 'Secret')
        this.denial ??= `${doubt}: for a definite result, create or update the namespace with the source's labels, annotations and rules`;
      return { kind: 'not-rehearsed', why: NO_STAND_IN, doubt };
    }
  }

  /** One that is not in the point is an operator's or the platform's, or the capture has reported it as missing. */
  #accountOf(pod: KubeObject): KubeObject {
    const name = textAt(pod, 'spec', 'serviceAccountName') || 'default';
    const captured = this.#context.point.object(`ServiceAccount/${pod.metadata.namespace}/${name}`);
    const fields = pick(captured, ['automountServiceAccountToken', 'imagePullSecrets']);
    return { ...fields, apiVersion: 'v1', kind: 'ServiceAccount', metadata: captured?.metadata ?? { name } };
  }
}

const hashOf = (value: unknown): string => hash('sha256', JSON.stringify(value), 'base64');

const withoutStandIn = (namespace: string, problem: string): DryRunAnswer => ({
  kind: 'not-rehearsed',
  why: NO_STAND_IN,
  doubt: `the rules of the namespace ${namespace} could not be checked in a stand-in namespace (${problem})`,
});

/** The values of a Secret are always hidden, because the real namespace may be exempt from a webhook. */
function movedTo(namespace: string, object: KubeObject, hidesValues = false): KubeObject {
  const annotations = omit(object.metadata.annotations, [RECOVERY_POINT_ANNOTATION, LAST_APPLIED]);
  const moved = { ...object, metadata: { ...object.metadata, namespace, annotations } };
  if (!hidesValues && object.kind !== 'Secret') return moved;
  const keys = ['data', 'stringData'].flatMap((field) => Object.keys(fieldsAt(object, field) ?? {}));
  // `{}` in base64, which every built-in type of Secret accepts.
  return { ...moved, data: Object.fromEntries(keys.map((key) => [key, 'e30='])), stringData: undefined };
}
