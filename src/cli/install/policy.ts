/** Fills in the policy that `scan` suggests, and waits until it protects the source. */

import { fieldsAt } from '../../api/fields.ts';
import { annotated, type KubeObject } from '../../api/object.ts';
import { API_VERSION } from '../../api/v1alpha1/common.ts';
import { drPolicySpec, drPolicyStatus } from '../../api/v1alpha1/dr-policy.ts';
import { storedScenario } from '../../api/v1alpha1/stored.ts';
import { firstFew } from '../../domain/base/first-few.ts';
import { POLICY_LABEL } from '../../domain/executions/ownership/owners.ts';
import { listOf } from '../../system/kube/requests.ts';
import { POLICIES, SCENARIOS } from '../../system/kube/resource-types.ts';
import { scan, scanText, suggestedPolicy } from '../commands/scan-command.ts';
import { yamlOf } from '../output/outcome.ts';
import { InstallError } from './error.ts';
import type { InstallOptions } from './options.ts';
import type { Plan } from './plan.ts';
import { objectsIn } from './releases.ts';
import { mergeValues } from './values.ts';
import { classMapping, defaultClasses } from './volume-check.ts';
import { describe, progress, type Run, waitUntil } from './wait.ts';

/** On the policy until `install` has seen it protect the source, so that a repeated command waits again. */
const AWAITED_ANNOTATION = 'antipode.dev/install-waits';

/** @throws KubeError */
export async function suggestPolicy({ source, recovery, recoveryName }: Plan, namespace: string, run: Run) {
  const { value, notes } = await scan(source.release.site.cluster, run.signal);
  for (const note of notes) progress(run, `note: ${note}`);
  const classes = recovery && (await defaultClasses(source.release.site, recovery.release.site, run.signal));
  const replication = classMapping(classes);
  const spec = mergeValues(fieldsAt(objectsIn(suggestedPolicy(value))[0], 'spec') ?? {}, {
    source: { region: source.name },
    recovery: { region: recoveryName },
    ...(Object.keys(replication).length > 0 && { template: { replication } }),
  });
  const metadata = { namespace, name: source.name };
  const policy: KubeObject = { apiVersion: API_VERSION, kind: POLICIES.kind, metadata, spec };
  const { tiers, ignore, exclude, claims, hooks } = value.velero ?? {};
  const followsVelero = [tiers, ignore, exclude, claims, hooks].some((settings) => settings?.length);
  if (followsVelero) progress(run, "note: the policy follows Velero's settings, so it may omit data");
  return { policy, findings: scanText(value), followsVelero };
}

interface Offer {
  readonly text: string;
  /** @returns the policy to wait for, or undefined if the user declines it */
  readonly choose: () => Promise<KubeObject | undefined>;
}

/** A source that has a policy or scenarios already is left as it is. @throws KubeError */
export async function planPolicy(plan: Plan, options: InstallOptions, run: Run): Promise<Offer | undefined> {
  const { source, scenarios } = plan;
  if (!options.policy) return undefined;
  const policies = (await listOf(plan.operator.site.cluster, POLICIES, {}, run.signal)).filter(
    (one) => drPolicySpec.safeParse(one['spec']).data?.source.region === source.name,
  );
  const awaited = policies.find(({ metadata }) => metadata.annotations?.[AWAITED_ANNOTATION] !== undefined);
  if (awaited !== undefined) return { text: `wait for ${describe(awaited)}`, choose: async () => awaited };
  const hasScenario = scenarios.some((one) => storedScenario(one).spec?.source?.region === source.name);
  if (policies.length > 0 || hasScenario) return undefined;
  const choose = async () => {
    const { policy, findings, followsVelero } = await suggestPolicy(plan, options.namespace, run);
    run.stdout(`\n${findings}\n${yamlOf(policy)}\n`);
    if (options.yes && followsVelero)
      throw new InstallError(
        `Antipode is installed, but ${source.name} is not protected yet, because this policy needs your review. Apply it yourself, or repeat the command without --yes`,
      );
    const isAccepted =
      options.yes ??
      /^\s*y(es)?\s*$/i.test((await run.ask?.(`Protect ${source.name} with this policy? [y/N] `)) ?? '');
    return isAccepted ? annotated(policy, { [AWAITED_ANNOTATION]: 'true' }) : undefined;
  };
  return { text: `${options.yes ? 'create' : 'offer'} a policy for all of ${source.name}`, choose };
}

/** @returns the number of protected namespaces. @throws InstallError, KubeError */
export async function applyPolicy({ operator, source }: Plan, policy: KubeObject, run: Run): Promise<number> {
  const [{ cluster }, { metadata }] = [operator.site, policy];
  if (metadata.uid === undefined) await cluster.create(policy, run.signal);
  progress(run, 'Waiting for the first recovery points. If you interrupt this, they continue…');
  let count = 0;
  await waitUntil(run, async () => {
    const { coverage } =
      drPolicyStatus.safeParse((await cluster.get(POLICIES, metadata, run.signal))?.['status']).data ?? {};
    count = (coverage?.namespaces.protected ?? 0) + (coverage?.namespaces.backedUp ?? 0);
    const generated = {
      namespace: metadata.namespace ?? '',
      labelSelector: `${POLICY_LABEL}=${metadata.name}`,
    };
    const gaps = [
      // A namespace and its PVCs usually share their cause.
      ...(coverage?.entries
        .filter(({ state }) => state === 'Unprotected')
        .filter(({ message }, index, all) => message !== all[index - 1]?.message)
        .map(({ name, message }) => `${name}: ${message}`) ?? ['the policy has not read it']),
      // Their result also has the order for a DR test.
      ...(await listOf(cluster, SCENARIOS, generated, run.signal))
        .map(storedScenario)
        .filter(
          ({ spec, status }) =>
            spec?.suspend !== true && (status?.feasibility ?? status?.noStandby) === undefined,
        )
        .map((one) => `${one.metadata.name}: its preflight checks have not run`),
    ];
    if (gaps.length === 0) return undefined;
    return `Antipode is installed, but ${source.name} is not protected yet (${firstFew(gaps, 2, '; ')}): see ${run.name} region status ${source.name} -n ${metadata.namespace}`;
  });
  const annotations = { [AWAITED_ANNOTATION]: null };
  await cluster.mergePatch(POLICIES, metadata, { metadata: { annotations } }, run.signal);
  return count;
}
