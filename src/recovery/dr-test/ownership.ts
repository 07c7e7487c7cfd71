/** The labels and annotations that link a DR test's namespaces to its execution, so that orphans can be found. */
import type { KubeObject } from '../../api/object.ts';
import { DR_TEST_LABEL } from '../../domain/executions/dr-test/network-policies.ts';
import type { Key } from '../../system/kube/controller/reconciler.ts';

/** The DRExecution that owns a DR test. */
export interface DrTestOwner extends Key {
  readonly uid: string;
  /** The UID of the objective cluster, if known. */
  readonly objective: string | undefined;
}

const EXECUTION = 'antipode.dev/execution';
const EXECUTION_UID = 'antipode.dev/execution-uid';
const OBJECTIVE_UID = 'antipode.dev/objective-uid';

export const drTestMetadata = (id: string, { namespace = '', name, uid, objective }: DrTestOwner) => ({
  labels: { [DR_TEST_LABEL]: id },
  annotations: {
    [EXECUTION]: `${namespace}/${name}`,
    [EXECUTION_UID]: uid,
    ...(objective === undefined ? {} : { [OBJECTIVE_UID]: objective }),
  },
});

/** Returns undefined if the object lacks the annotations. */
export function drTestOwnerOf({ metadata: { annotations = {} } }: KubeObject): DrTestOwner | undefined {
  const [namespace, name] = (annotations[EXECUTION] ?? '').split('/');
  const uid = annotations[EXECUTION_UID];
  if (namespace === undefined || name === undefined || uid === undefined) return undefined;
  return { namespace, name, uid, objective: annotations[OBJECTIVE_UID] };
}
