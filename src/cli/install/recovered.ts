/** Creates the scenarios of the applications that `antipode recover` has brought into the source, so that their histories continue. */

import { pick } from '../../api/fields.ts';
import { namespaceObject } from '../../api/object.ts';
import { API_VERSION } from '../../api/v1alpha1/common.ts';
import type { StoreSpec } from '../../api/v1alpha1/dr-scenario-store.ts';
import { firstFew } from '../../domain/base/first-few.ts';
import { CHECK_NAMESPACE } from '../../domain/objects/own-names.ts';
import { bucketUrl } from '../../domain/objects/point-format/store-url.ts';
import { writtenRules } from '../../domain/records/access/grant.ts';
import { accessProblem } from '../../domain/records/access/spec.ts';
import { scenarioKeyOf } from '../../domain/records/scenario/facts.ts';
import { createIfAbsent } from '../../system/kube/requests.ts';
import { SCENARIOS } from '../../system/kube/resource-types.ts';
import { markContinued, type Successor } from '../emergency/journal.ts';
import { policyOf } from './access.ts';
import type { ActionList } from './actions.ts';
import { changeBucket } from './bucket.ts';
import type { Plan } from './plan.ts';

/** The transforms and DNS targets of a scenario suit only the regions that it had. */
export function continueRecovered(plan: Plan, signal: AbortSignal): Pick<ActionList, 'actions' | 'warnings'> {
  const { recovered, scenarios, source, recoveryName } = plan;
  const { site } = plan.operator;
  const existing = new Set(scenarios.map(({ metadata }) => `${metadata.namespace}/${metadata.name}`));
  const missing = recovered
    .filter((one) => !existing.has(scenarioKeyOf(one)))
    .map((one) => inInstallation(one, plan.store));
  const fitting = missing.filter(
    ({ spec }) => spec.source.region === source.name && spec.recovery.region === recoveryName,
  );
  const others = missing.filter((one) => !fitting.includes(one));
  const perform = async () => {
    for (const one of fitting) {
      const { namespace, name, spec } = one;
      const scenario = { apiVersion: API_VERSION, kind: SCENARIOS.kind, metadata: { namespace, name }, spec };
      for (const object of [namespaceObject(namespace), scenario])
        await createIfAbsent(object, site.cluster, signal);
      await markContinued(source.release.site.cluster, CHECK_NAMESPACE, one, signal);
    }
  };
  const text = 'create the scenarios of the recovered applications, which keep their recovery points';
  return {
    actions: fitting.length === 0 ? [] : [{ site, text, details: fitting.map(scenarioKeyOf), perform }],
    warnings: [
      ...fitting.flatMap((one) => denialOf(one, plan)),
      ...others
        .slice(0, 1)
        .map(
          ({ spec }) =>
            `the scenarios of ${firstFew(others.map(scenarioKeyOf), 3)} are not continued: name the regions with --source ${spec.source.region}=CONTEXT and --recovery ${spec.recovery.region}=CONTEXT`,
        ),
    ],
  };
}

/** The earlier installation may have reached the same bucket with another Secret, which this one lacks. */
function inInstallation(successor: Successor, bucket: StoreSpec | undefined): Successor {
  const { spec } = successor;
  const { store } = spec.replication;
  if (bucket === undefined || bucketUrl(store) !== bucketUrl(bucket)) return successor;
  const stricter = (['objectLock', 'encryption'] as const).filter(
    (field) => store.s3?.[field] !== undefined && bucket.s3?.[field] === undefined,
  );
  const own = stricter.length === 0 ? {} : changeBucket(bucket, pick(store.s3 ?? {}, stricter));
  return { ...successor, spec: { ...spec, replication: { ...spec.replication, store: own } } };
}

/** `install` changes neither the rules of an existing region nor the allowlists. */
function denialOf({ namespace, name, spec }: Successor, plan: Plan): readonly string[] {
  const { operator, registered, regions, absentRegion, store } = plan;
  const rulesIn = (region: string) =>
    writtenRules(
      registered.find(({ metadata }) => metadata.name === region)?.['spec'] ??
        regions.find((one) => one.name === region)?.spec ??
        absentRegion?.['spec'],
    );
  const problem = accessProblem(spec, {
    namespace,
    policy: { ...policyOf(operator), store },
    source: rulesIn(spec.source.region),
    recovery: rulesIn(spec.recovery.region),
  });
  return problem === undefined ? [] : [`${namespace}/${name} will not be protected yet: ${problem}`];
}
