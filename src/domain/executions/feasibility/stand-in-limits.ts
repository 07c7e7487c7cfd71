/**
 * A stand-in has the rules of a namespace, but not its name or its other objects. This file decides from the cluster's
 * webhook configurations, admission policies and bindings when that can change the API server's answer. Pure.
 */
import { arrayAt, at, fieldsAt, textAt, textsAt } from '../../../api/fields.ts';
import { groupOf, type KubeObject } from '../../../api/object.ts';
import { isFromAntipodeChart } from '../../data/platform/regional.ts';
import { covers } from '../../graph/infer/admission.ts';
import { matches, selectorAt } from '../../objects/labels.ts';

export const NAME_LABEL = 'kubernetes.io/metadata.name';

/** A webhook, or a policy with one of its bindings. */
export interface AdmissionCheck {
  /** The name that the API server quotes in a denial. */
  readonly name: string;
  readonly description: string;
  /** The selectors and resource rules. A request must match all of them. */
  readonly scopes: readonly unknown[];
  /** Whether it can read the namespace's name or its other objects. */
  readonly mayReadName: boolean;
}

export interface Creation {
  readonly namespace: KubeObject;
  readonly object: KubeObject;
  /** The plural name of the object's kind. */
  readonly resource: string;
}

export const admissionChecks = (configs: readonly KubeObject[]): readonly AdmissionCheck[] =>
  configs.flatMap((config) => {
    const { spec, metadata } = config;
    const policy = configs.find(
      (one) => one.kind === 'ValidatingAdmissionPolicy' && one.metadata.name === textAt(spec, 'policyName'),
    );
    if (policy === undefined)
      return arrayAt(config, 'webhooks').map((webhook) => {
        const name = textAt(webhook, 'name') ?? '';
        return { name, description: `the webhook ${name}`, scopes: [webhook], mayReadName: true };
      });
    // The chart's policies treat all application namespaces alike.
    if (isFromAntipodeChart(policy) || !textsAt(spec, 'validationActions').includes('Deny')) return [];
    // Without a namespace of its own, a parameter is looked up in the namespace of the request.
    const hasLocalParameters = at(spec, 'paramRef') !== undefined && !textAt(spec, 'paramRef', 'namespace');
    return {
      name: metadata.name,
      description: `the admission policy ${policy.metadata.name}`,
      scopes: [at(policy, 'spec', 'matchConstraints'), at(spec, 'matchResources')],
      mayReadName: hasLocalParameters || readsName(policy),
    };
  });

const COPIED_METADATA = /namespaceObject\.\??metadata\.\??(labels|annotations)/g;

/** CEL has many ways to test a name, so any other reference to the namespace counts. */
const readsName = (policy: KubeObject): boolean =>
  ['matchConditions', 'variables', 'validations']
    .flatMap((list) => arrayAt(policy, 'spec', list))
    .map((one) => textAt(one, 'expression') ?? '')
    .some((text) => text.includes(NAME_LABEL) || /namespace/i.test(text.replaceAll(COPIED_METADATA, '')));

/** @param name the namespace's name; empty for its stand-in */
function applies({ scopes }: AdmissionCheck, { namespace, object, resource }: Creation, name: string) {
  // The API server converts a request to the version that a rule names.
  const type = { group: groupOf(object.apiVersion), version: '*', resource };
  const isCovered = (rule: unknown): boolean =>
    textsAt(rule, 'operations').some((operation) => operation === 'CREATE' || operation === '*') &&
    covers({ ...fieldsAt(rule), apiVersions: ['*'] }, type);
  return scopes.every((scope) => {
    const rules = [...arrayAt(scope, 'rules'), ...arrayAt(scope, 'resourceRules')];
    const labels = { ...namespace.metadata.labels, [NAME_LABEL]: name };
    return (
      (rules.length === 0 || rules.some(isCovered)) &&
      matches(selectorAt(scope, 'namespaceSelector') ?? {}, labels) &&
      matches(selectorAt(scope, 'objectSelector') ?? {}, object.metadata.labels ?? {})
    );
  });
}

/** @returns a check that may deny in the namespace what its stand-in has accepted */
export const missedCheck = (checks: readonly AdmissionCheck[], creation: Creation) =>
  checks.find(
    (check) =>
      applies(check, creation, creation.namespace.metadata.name) &&
      (check.mayReadName || !applies(check, creation, '')),
  );

/** Whether the namespace itself would get the denial that its stand-in got. */
export function denialHolds(checks: readonly AdmissionCheck[], creation: Creation, message: string): boolean {
  const quoted = message.split(/['"]/);
  const deniers = checks.filter(({ name }) => quoted.includes(name));
  // Security context constraints depend on the RoleBindings in the namespace.
  if (deniers.length === 0) return !/webhook|security context constraint|failed to configure/.test(message);
  const isDown = message.includes('failed calling webhook');
  return deniers.every(
    (check) => applies(check, creation, creation.namespace.metadata.name) && (isDown || !check.mayReadName),
  );
}
