/** Shared by the feasibility tests: sample workloads, and helpers that create scenarios and wait for their status. */
import type { Lab } from '../../../hack/lab/types.ts';
import { arrayAt, type Fields } from '../../../src/api/fields.ts';
import {
  type Antipode,
  apply,
  aScenario,
  conditionIn,
  type SeenCondition,
  untilScenario,
} from '../support/antipode.ts';

export const aConfigMap = (namespace: string, name: string): Fields => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name, namespace },
  data: { a: 'b' },
});

/** @param pod overrides fields of the Pod spec */
export const aDeployment = (namespace: string, name: string, cpu: string, pod: Fields = {}): Fields => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name, namespace },
  spec: {
    replicas: 2,
    selector: { matchLabels: { app: name } },
    template: {
      metadata: { labels: { app: name } },
      spec: {
        containers: [{ name: 'main', image: 'registry.example/app:1', resources: { requests: { cpu } } }],
        ...pod,
      },
    },
  },
});

export const findingsOf = (status: Fields): readonly unknown[] => arrayAt(status, 'feasibility', 'findings');

export interface FeasibilityScenarios {
  /** Creates a scenario that protects the namespace `name`. @param spec overrides fields of the scenario's spec */
  declare(name: string, spec?: Fields): Promise<unknown>;
  untilFeasible(name: string, what: string, accept: (condition: SeenCondition) => boolean): Promise<Fields>;
  untilReason(name: string, reason: string): Promise<Fields>;
  /** Waits for both a capture and the Feasible reason. They are independent, so either may come first. */
  untilCaptured(name: string, reason: string): Promise<Fields>;
}

/** @param namespace the namespace of the scenarios */
export function feasibilityScenarios(lab: Lab, antipode: Antipode, namespace: string): FeasibilityScenarios {
  const until = (name: string, what: string, accept: (status: Fields) => boolean) =>
    untilScenario(lab, antipode, { namespace, name }, what, accept);
  const untilFeasible: FeasibilityScenarios['untilFeasible'] = (name, what, accept) =>
    until(name, `Feasible ${what}`, (seen) => {
      const condition = conditionIn(seen, 'Feasible');
      return condition !== undefined && accept(condition);
    });
  return {
    untilFeasible,
    declare: (name, spec = {}) =>
      apply(lab.objective, [aScenario(lab, { namespace, name, namespaces: [name], spec })]),
    untilReason: (name, reason) => untilFeasible(name, reason, (condition) => condition.reason === reason),
    untilCaptured: (name, reason) =>
      until(
        name,
        `captured while ${reason}`,
        (seen) =>
          conditionIn(seen, 'Replicated')?.status === 'True' &&
          conditionIn(seen, 'Feasible')?.reason === reason,
      ),
  };
}
