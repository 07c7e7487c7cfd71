/** Enforces ValidatingAdmissionPolicies. Like a real API server, it learns of a change up to a second late. */
import type { Dice } from '../../kernel/random.ts';
import { NotModelled, type Scheduler } from '../../kernel/scheduler.ts';
import { type ApiObject, is, type LabelSelector, namespaceOf, Refusal } from '../objects.ts';
import { selects } from '../selectors.ts';
import { type Cel, celValue } from './cel.ts';
import type { ResourceType } from './resource-types.ts';
import type { Storage } from './storage.ts';

type Rule = Readonly<Record<'apiGroups' | 'resources' | 'operations', readonly string[]>>;

interface Match {
  readonly namespaceSelector?: LabelSelector;
  readonly objectSelector?: LabelSelector;
  readonly resourceRules?: readonly Rule[];
  readonly excludeResourceRules?: readonly Rule[];
}

interface Policy {
  readonly paramKind?: { readonly kind: string };
  readonly matchConstraints: Match;
  readonly matchConditions?: readonly { expression: string }[];
  readonly variables?: readonly { name: string; expression: string }[];
  readonly validations?: readonly {
    expression: string;
    message?: string;
    messageExpression?: string;
    reason?: string;
  }[];
}

interface Binding {
  readonly policyName: string;
  readonly validationActions: readonly string[];
  readonly matchResources?: Match;
  readonly paramRef?: { readonly selector: LabelSelector; readonly parameterNotFoundAction: string };
}

interface Attempt {
  readonly type: ResourceType;
  readonly operation: 'CREATE' | 'UPDATE' | 'DELETE';
  readonly object: ApiObject;
  readonly old?: ApiObject;
  readonly user: string;
  readonly isDryRun?: boolean;
  readonly subresource?: string | undefined;
}

export class AdmissionPolicies {
  readonly #storage: Storage;
  readonly #cel: Cel;
  #enforced: readonly { name: string; binding: Binding; policy: Policy }[] = [];

  constructor(storage: Storage, cel: Cel, scheduler: Scheduler, dice: Dice) {
    this.#storage = storage;
    this.#cel = cel;
    storage.onChange(({ object }) => {
      if (object.kind.startsWith('ValidatingAdmissionPolicy'))
        scheduler.after(dice.between(100, 1000), () => this.load());
    });
  }

  load(): void {
    this.#enforced = this.#storage
      .all('ValidatingAdmissionPolicyBinding')
      .flatMap(({ metadata: { name }, spec }) => {
        const binding = spec as Binding;
        const policy = this.#storage.get('ValidatingAdmissionPolicy', '', binding.policyName)?.spec as
          | Policy
          | undefined;
        if (policy?.paramKind !== undefined && binding.paramRef?.parameterNotFoundAction !== 'Allow')
          throw new NotModelled('admission policies with required parameters');
        return policy !== undefined && binding.validationActions.includes('Deny')
          ? [{ name, binding, policy }]
          : [];
      });
  }

  /** @throws Refusal */
  admit(attempt: Attempt): void {
    this.#holdForSuccessor(attempt);
    const checks = this.#enforced
      .filter(({ binding, policy }) =>
        [policy.matchConstraints, binding.matchResources ?? {}].every((one) => this.#matches(one, attempt)),
      )
      .flatMap((one) =>
        this.#parameters(one.policy, one.binding, attempt).map((params) => ({ ...one, params })),
      );
    for (const { name: bindingName, binding, policy, params } of checks) {
      const evaluate = this.#evaluator(policy, attempt, params);
      if (policy.matchConditions?.some(({ expression }) => evaluate(expression) !== true)) continue;
      const broken = policy.validations?.find(({ expression }) => evaluate(expression) !== true);
      if (broken === undefined) continue;
      const {
        expression,
        messageExpression,
        message = `failed expression: ${expression}`,
        reason = 'Invalid',
      } = broken;
      const why = messageExpression === undefined ? message : String(evaluate(messageExpression));
      const denial = `ValidatingAdmissionPolicy '${binding.policyName}' with binding '${bindingName}' denied request: ${why}`;
      const [{ name }, { resource }] = [attempt.object.metadata, attempt.type];
      throw new Refusal(
        reason === 'Forbidden' ? 403 : 422,
        reason,
        `${resource} "${name}" is forbidden: ${denial}`,
        { name, kind: resource, causes: [{ message: denial }] },
      );
    }
  }

  /** Only those that a selector finds in the request's namespace are modelled. */
  #parameters({ paramKind }: Policy, { paramRef }: Binding, { object }: Attempt): (ApiObject | null)[] {
    if (paramKind === undefined) return [null];
    return this.#storage
      .all(paramKind.kind, namespaceOf(object))
      .filter(({ metadata }) => selects(paramRef?.selector, metadata.labels));
  }

  /** Stands for the chart's policy `successors`. test/e2e/mover/misplaced.test.ts tests the real one. */
  #holdForSuccessor({ operation, object }: Attempt): void {
    if (operation !== 'CREATE' || !is('PersistentVolumeClaim', object)) return;
    const { namespace, name } = object.metadata;
    for (const { metadata, spec } of this.#storage.all('PersistentVolume')) {
      const { claimRef: ref } = spec;
      const isReserved = ref?.namespace === namespace && ref?.name === name && ref.uid === undefined;
      if (
        isReserved &&
        metadata.labels?.['antipode.dev/successor'] &&
        object.spec.volumeName !== metadata.name
      )
        throw new Refusal(403, 'Forbidden', `held by Antipode for PersistentVolume ${metadata.name}`);
    }
  }

  #matches(match: Match, { type, operation, object, old, subresource }: Attempt): boolean {
    const suffix = subresource === undefined ? '' : `/${subresource}`;
    const covers = ({ operations, apiGroups, resources }: Rule): boolean =>
      operations.some((one) => one === operation || one === '*') &&
      apiGroups.some((one) => one === type.group || one === '*') &&
      resources.some((one) => one === type.resource + suffix || one === `*${suffix}`);
    if (match.resourceRules?.some(covers) === false || match.excludeResourceRules?.some(covers)) return false;
    const namespace =
      type.kind === 'Namespace' ? object : this.#storage.get('Namespace', '', namespaceOf(object));
    return (
      (namespace === undefined || selects(match.namespaceSelector, namespace.metadata.labels)) &&
      [object, old ?? object].some(({ metadata }) => selects(match.objectSelector, metadata.labels))
    );
  }

  #evaluator(
    policy: Policy,
    { operation, object, old, user, isDryRun = false }: Attempt,
    params: ApiObject | null,
  ): (expression: string) => unknown {
    const { name, namespace = '' } = object.metadata;
    const context = {
      object: operation === 'DELETE' ? null : celValue(object),
      oldObject: celValue(old ?? null),
      namespaceObject: this.#storage.get('Namespace', '', namespace) ?? null,
      request: { operation, name, namespace, dryRun: isDryRun, userInfo: { username: user, groups: [] } },
      params: celValue(params),
      variables: {},
    };
    const evaluate = (expression: string): unknown => this.#cel.evaluate(expression, context);
    // Variables are lazy: one that would fail does no harm unless it is used.
    for (const variable of policy.variables ?? [])
      Object.defineProperty(context.variables, variable.name, {
        enumerable: true,
        get: () => evaluate(variable.expression),
      });
    return evaluate;
  }
}
