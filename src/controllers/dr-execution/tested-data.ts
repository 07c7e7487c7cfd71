/** Compares a recovery point with the part of it that a DR test restores, to plan which data the test reads. Pure. */
import { arrayAt, textAt } from '../../api/fields.ts';
import { groupOf, type KubeObject, parseRefKey } from '../../api/object.ts';
import type { DRScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import { planCoverage } from '../../domain/databases/test-coverage.ts';
import { namespacesOf } from '../../domain/dr-test/namespace-names.ts';
import type { DrTest } from '../../domain/dr-test/source-namespace.ts';
import { isCustom } from '../../domain/graph/kinds.ts';
import { keepsPodsRunning, podTemplatesOf } from '../../domain/graph/pod-template.ts';
import { claimNamesOf } from '../../domain/mover/scheduling.ts';
import { renamedKey } from '../../domain/transforms/namespaces.ts';
import type { OpenPoint } from '../../replication/engine.ts';
import { isDrTestPoint } from '../../replication/points/dr-test-point.ts';
import { type TransformedPoint } from '../../replication/points/transformed-point.ts';

export function testedData(
  whole: OpenPoint,
  tested: TransformedPoint,
  drTest: DrTest,
  spec: DRScenarioSpec,
): DrTest['data'] {
  const names = namespacesOf(drTest);
  const restored = new Set(tested.manifest.objects.map(({ key }) => key));
  const omitted = whole.manifest.objects.flatMap(({ key }) =>
    restored.has(renamedKey(key, names)) ? [] : (whole.object(key) ?? []),
  );
  const isStarted = (claim: string): boolean => {
    const { namespace, name = '' } = parseRefKey(renamedKey(claim, names)) ?? {};
    return [...restored].some((key) => {
      const object = parseRefKey(key)?.namespace === namespace ? tested.object(key) : undefined;
      return object !== undefined && keepsPodsRunning(object) && mayMount(object, name);
    });
  };
  const renamed = isDrTestPoint(tested) ? [...tested.changedNames.keys()] : [];
  return planCoverage({ volumes: whole.manifest.volumes ?? [], omitted, renamed, isStarted, spec });
}

/** The operator of a custom resource may create any Pod. */
const mayMount = (object: KubeObject, pvc: string): boolean =>
  isCustom(groupOf(object.apiVersion)) ||
  podTemplatesOf(object).some(({ spec }) => claimNamesOf(spec).includes(pvc)) ||
  arrayAt(object, 'spec', 'volumeClaimTemplates').some(
    (template) =>
      pvc.replace(/-\d+$/, '') === `${textAt(template, 'metadata', 'name')}-${object.metadata.name}`,
  );
