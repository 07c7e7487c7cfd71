/** Validates a spec's hooks without contacting any cluster. Pure. */
import type { DRScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import { parseDuration } from '../time.ts';

/** As the API server checks labels: an optional prefix, then a name; a value may be empty. */
const LABEL_NAME = /^([a-z0-9]([-a-z0-9.]*[a-z0-9])?\/)?[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$/;
const LABEL_VALUE = /^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$/;

/** Each problem names the field and the remedy. */
export function hookProblems({ replication, resources }: DRScenarioSpec): readonly string[] {
  return replication.hooks.flatMap(({ name, namespace, podSelector, timeout }) => {
    const problems: string[] = [];
    const addProblem = (field: string, message: string) =>
      problems.push(`spec.replication.hooks[${name}].${field} ${message}`);
    // Permission to create a scenario must not grant permission to run commands anywhere in the cluster.
    if (!resources.namespaces.includes(namespace))
      addProblem(
        'namespace',
        `is ${namespace}, which is not protected: use one of spec.resources.namespaces, by its name in the source region`,
      );
    for (const [label, value] of Object.entries(podSelector))
      if (!LABEL_NAME.test(label) || !LABEL_VALUE.test(value))
        addProblem('podSelector', `has "${label}: ${value}", which is not a valid label: correct it`);
    const limit = parseDuration(timeout);
    if (limit === undefined || limit <= 0)
      addProblem('timeout', `is "${timeout}": use a positive duration such as 30s`);
    return problems;
  });
}
