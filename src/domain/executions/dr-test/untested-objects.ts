/**
 * Reports the objects that a DR test omitted, one sentence per reason. An omitted workload is a warning, because part
 * of the application did not run. Routes, policies and the like are omitted from every test, so they are notes. Pure.
 */
import { numberAt } from '../../../api/fields.ts';
import { groupOf, type KubeObject, objectKey } from '../../../api/object.ts';
import { firstFew } from '../../base/first-few.ts';
import { isWorkloadWithData } from '../../data/databases/test-coverage.ts';
import { kindOf } from '../../objects/kinds.ts';
import { podTemplatesOf } from '../../objects/pod-template.ts';
import { isolated } from './isolate-object.ts';
import { isExercised } from './test-scope.ts';

const MAX_LISTED = 5;

const ALLOW = 'Add the kinds that cannot affect production to spec.verification.customResources.';
const WITHOUT_OPERATOR = 'the test started its Pods itself, whereas a failover leaves that to its operator';
const ALLOW_IF = 'If they need it, and store no namespace name, see spec.verification.customResources.';
const CHECK = 'Check these workloads in a planned switchover.';

/**
 * @param omitted the reason why each object was omitted, by source key
 * @param hasFailed any omitted custom resource can explain a failure, such as one that generates a Secret
 * @param ran the keys of the omitted custom resources whose Pods ran
 */
export function untestedFindings(
  omitted: ReadonlyMap<string, string>,
  point: { readonly object: (key: string) => KubeObject | undefined },
  hasFailed: boolean,
  ran: ReadonlySet<string> = new Set(),
): Record<'warnings' | 'notes', readonly string[]> {
  const keys = [...omitted.keys()].filter((key) => !isExercised(key));
  const objects = keys
    .flatMap((key) => point.object(key) ?? [])
    .filter(({ metadata }) => metadata.namespace !== undefined);
  // An operator can need several kinds to start one workload, such as a Kafka and its node pools.
  const idle = objects.filter((object) => runsPods(object) && !ran.has(objectKey(object)));
  const operators = new Set(idle.map(({ apiVersion }) => groupOf(apiVersion)));
  const remedyOf = (object: KubeObject): string | undefined => {
    if (!canBeAllowed(object)) return runsPods(object) ? CHECK : undefined;
    if (ran.has(objectKey(object))) return hasFailed ? ALLOW_IF : undefined;
    return hasFailed || operators.has(groupOf(object.apiVersion)) ? ALLOW : undefined;
  };
  const remedies = new Map(objects.map((object) => [objectKey(object), remedyOf(object)]));
  const reasonOf = (key: string) => (ran.has(key) ? WITHOUT_OPERATOR : omitted.get(key));
  const describe = (some: readonly string[]): readonly string[] =>
    [...Map.groupBy(some, (key) => `${reasonOf(key)}. ${remedies.get(key) ?? ''}`.trimEnd())].map(
      ([text, all]) => `Not tested: ${firstFew(all, MAX_LISTED)}; ${text}`,
    );
  return {
    warnings: describe(keys.filter((key) => remedies.get(key) !== undefined)),
    notes: describe(keys.filter((key) => remedies.get(key) === undefined)),
  };
}

const runsPods = (object: KubeObject): boolean =>
  podTemplatesOf(object).length > 0 ||
  isWorkloadWithData(object) ||
  ['replicas', 'instances'].some((field) => (numberAt(object, 'spec', field) ?? 0) > 0);

const canBeAllowed = (object: KubeObject): boolean =>
  isolated(object, new Set()).kind === 'left-out' &&
  isolated(object, new Set([kindOf(object)])).kind === 'isolated';
