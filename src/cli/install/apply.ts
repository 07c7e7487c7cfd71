/** Turns the plan of `install` into actions. Each starts from what the clusters have, so it can be repeated. */

import { isDeepStrictEqual } from 'node:util';
import { arrayAt, at, type Fields, isFields, numberAt, pick, textAt } from '../../api/fields.ts';
import { type KubeObject, namespaceObject } from '../../api/object.ts';
import { storedRegion } from '../../api/v1alpha1/stored.ts';
import { MOVER_NAMESPACE } from '../../domain/objects/own-names.ts';
import { bucketUrl } from '../../domain/objects/point-format/store-url.ts';
import { conditionOf } from '../../domain/objects/status.ts';
import { writtenRules } from '../../domain/records/access/grant.ts';
import { leaseNameOf } from '../../domain/records/scenario/shards.ts';
import { leaseLock } from '../../system/kube/controller/lease-lock.ts';
import { createIfAbsent } from '../../system/kube/requests.ts';
import { DEPLOYMENTS, PODS, REGIONS } from '../../system/kube/resource-types.ts';
import { FIRST_KEY_ACTIONS } from '../commands/key-command.ts';
import { readLiveness } from '../connection/liveness.ts';
import { styleOf } from '../context.ts';
import { checkCrds } from '../doctor/crds.ts';
import { findingsText } from '../doctor/finding.ts';
import { checkRecoveryKey } from '../doctor/recovery-key.ts';
import { readInstalledKey } from '../input/key-file.ts';
import type { Outcome } from '../output/outcome.ts';
import { addRegion } from '../region/region-command.ts';
import { verifyRegion } from '../region/verify.ts';
import { isAbsent } from './absent-region.ts';
import { describeRules } from './access.ts';
import type { Action } from './actions.ts';
import type { Bucket } from './bucket.ts';
import { checkImage } from './check-pod.ts';
import { InstallError } from './error.ts';
import type { InstallOptions } from './options.ts';
import { hasMover, type Plan, type PlannedRegion, type PlannedRelease } from './plan.ts';
import { releaseText } from './plan-text.ts';
import type { KeyPlan } from './preflight.ts';
import { applyRelease } from './releases.ts';
import { sharePullSecrets, writeSecret } from './secrets.ts';
import type { Site } from './sites.ts';
import { changedValues } from './values.ts';
import { describe, progress, type Run, waitUntil } from './wait.ts';

const deploymentsOf = ({ objects }: PlannedRelease) =>
  objects.filter(({ kind }) => kind === DEPLOYMENTS.kind);

/** A running installation is not touched unless every cluster can run the new image. */
export const imageChecks = ({ releases }: Pick<Plan, 'releases'>, run: Run): readonly Action[] =>
  releases
    .filter((release) => hasMover(release) || deploymentsOf(release).length > 0)
    .map((release) => ({
      site: release.site,
      text: 'run a test Pod with the image',
      progress: `Pulling the image in ${release.site.context}`,
      perform: async () => {
        await createIfAbsent(namespaceObject(release.namespace), release.site.cluster, run.signal);
        await checkImage(release, run);
      },
    }));

/** Everything from the key to the operator's check of the regions. */
export function setUp(
  plan: Plan,
  { bucket, key, revoked }: { bucket: Bucket | undefined; key: KeyPlan; revoked: readonly Site[] },
  options: InstallOptions,
  run: Run,
): readonly Action[] {
  const { site } = plan.operator;
  const kept = plan.regions.filter(
    (region) => !needsConnecting(region) && !revoked.includes(region.release.site),
  );
  return [
    keyAction(key, plan.operator, run),
    ...[bucket ?? []].flat().map(({ spec, newSecrets, details = [] }) => ({
      site,
      text: `use the bucket ${bucketUrl(spec)}`,
      details: [...newSecrets.map((secret) => `write ${describe(secret)}`), ...details],
      perform: async () => {
        for (const secret of newSecrets) await writeSecret(secret, site.cluster, run.signal);
      },
    })),
    {
      site,
      text: `use the namespace ${options.namespace} for scenarios`,
      perform: () => createIfAbsent(namespaceObject(options.namespace), site.cluster, run.signal),
    },
    ...plan.releases.map((release) => releaseAction(release, run)),
    ...plan.regions.flatMap((region) => regionActions(region, kept.includes(region), site, run)),
    ...[plan.absentRegion ?? []].flat().map((region) => ({
      site,
      text: `add the recovery region ${region.metadata.name}, without a cluster`,
      details: describeRules(writtenRules(region['spec'])),
      perform: () => createIfAbsent(region, site.cluster, run.signal),
    })),
    {
      site,
      text: 'check the installation',
      perform: () => verify(plan.operator, kept, key.action === 'keep' ? options.key : key.file, run),
    },
  ];
}

export const releaseAction = (release: PlannedRelease, run: Run): Action => ({
  site: release.site,
  ...releaseText(release),
  basis: [release.installed?.values, release.values],
  perform: () => rollOut(release, run),
});

const KEY_TEXTS = {
  create: 'create the recovery key, and write it to',
  save: 'write the recovery key that the operator has created to',
  install: 'install the recovery key from',
};

function keyAction({ action, file }: KeyPlan, { site, namespace }: PlannedRelease, run: Run): Action {
  if (action === 'keep') return { site, text: 'keep the installed recovery key' };
  const context = { objective: site.cluster, operatorNamespace: namespace, cli: run };
  return {
    site,
    text: `${KEY_TEXTS[action]} ${file}`,
    perform: async () => {
      // A running operator may have created a key since the plan was made. Neither action replaces it.
      const installed = await readInstalledKey(site.cluster, namespace, run.signal);
      const perform = FIRST_KEY_ACTIONS[action === 'save' ? 'create' : action];
      show(await perform(file, { ...context, installed }), run);
    },
  };
}

export function regionActions(
  region: PlannedRegion,
  keepsCredentials: boolean,
  site: Site,
  run: Run,
): readonly Action[] {
  const { name, existing, options } = region;
  const stored = existing && storedRegion(existing).spec;
  const credentials =
    options.auth === 'identity' || stored?.clusterRef?.endpoint !== undefined
      ? ' with short-lived credentials'
      : ', and store a token for it that does not expire';
  const access = keepsCredentials
    ? { site, text: `keep the credentials of ${name}` }
    : {
        site,
        text: `connect ${name}${credentials}`,
        details: describeRules(options.access),
        perform: () => connect(region, run),
      };
  if (existing === undefined || isAbsent(existing)) return [access];
  const spec = settingsOf(region);
  const details = changedValues(stored, spec).map((text) => `set ${text}`);
  const perform = async () => void (await site.cluster.mergePatch(REGIONS, { name }, { spec }, run.signal));
  const text = `change the region ${name}${'probes' in spec ? ', and keep its earlier probes' : ''}`;
  return details.length === 0 ? [access] : [{ site, text, details, basis: spec, perform }, access];
}

/** What the options change in a connected region. Probes are added to those that it has. */
function settingsOf({ existing, spec }: PlannedRegion): Fields {
  const probes = arrayAt(existing, 'spec', 'probes');
  const target = (probe: unknown) => [
    textAt(probe, 'http', 'url'),
    at(probe, 'tcp', 'host'),
    at(probe, 'tcp', 'port'),
  ];
  const given = arrayAt(spec, 'probes').filter(isFields);
  const names = [...probes, ...given]
    .map((_, index) => `probe-${index + 1}`)
    .filter((name) => !probes.some((probe) => textAt(probe, 'name') === name));
  const added = given
    .filter((probe) => !probes.some((one) => isDeepStrictEqual(target(one), target(probe))))
    .map((probe, index) => ({ ...probe, name: names[index] }));
  return { ...pick(spec, ['region', 'failure']), ...(added.length > 0 && { probes: [...probes, ...added] }) };
}

/** @param regions those that were not checked on connecting them. @param copy the user's file with the key */
async function verify(
  operator: PlannedRelease,
  regions: readonly PlannedRegion[],
  copy: string | undefined,
  run: Run,
): Promise<void> {
  const [{ cluster }, operatorNamespace, { signal, timeout }] = [operator.site, operator.namespace, run];
  const findings = [
    ...(await checkCrds(cluster, signal)),
    ...(await checkRecoveryKey(cluster, operatorNamespace, copy, run)),
  ];
  for (const { name, existing } of regions) {
    const digest = existing && storedRegion(existing).status?.kubeconfigDigest;
    findings.push(...(await verifyRegion(cluster, { name, digest, operatorNamespace, timeout }, run)));
  }
  run.stdout(findingsText(findings, styleOf(run)));
  if (findings.some(({ state }) => state === 'Wrong'))
    throw new InstallError(
      'Antipode is installed, but a check failed. Fix the error and run this command again',
    );
}

/** The new Pod is ready before the old one has handed over the Lease, or the Lease of a dead one has been taken. */
const awaitLeader = ({ site: { cluster }, namespace }: PlannedRelease, run: Run): Promise<void> =>
  waitUntil(run, async () => {
    const name = (await leaseLock(cluster, { namespace, name: leaseNameOf(undefined) }).read(run.signal))
      ?.record.holder;
    const pod = name ? await cluster.get(PODS, { namespace, name }, run.signal) : undefined;
    const { liveness } = await readLiveness(cluster, { operatorNamespace: namespace }, run);
    const isDead = liveness.operators.some(({ shard, state }) => shard === undefined && state === 'Stale');
    return name && !isDead && pod?.metadata.deletionTimestamp === undefined
      ? undefined
      : `the operator has not become the leader: see the logs of its Pod in ${namespace}`;
  });

async function connect({ name, options, release, existing }: PlannedRegion, run: Run): Promise<void> {
  // `region add` would replace the probes.
  const { probe: _, ...withoutProbes } = options;
  const isNew = existing === undefined || isAbsent(existing);
  const outcome = await addRegion(name, isNew ? options : withoutProbes, run);
  const message = `region ${name} failed the operator's check. Fix the error and run this command again. If the operator needs another address, add --server ${release.site.role}:URL; for a proxy or another CA, use ${run.name} region add`;
  // Only a failed check has findings as its text.
  show(outcome.kind === 'problem' && outcome.text ? { ...outcome, message } : outcome, run);
}

function show(outcome: Outcome, run: Run): void {
  run.stdout(outcome.text ?? '');
  for (const note of outcome.notes ?? []) progress(run, `note: ${note}`);
  if (outcome.kind === 'problem') throw new InstallError(outcome.message);
}

/** A working region keeps its credentials, which the user may manage. */
const needsConnecting = ({ existing, release, options }: PlannedRegion): boolean =>
  existing === undefined ||
  release.installed === undefined ||
  conditionOf(existing, 'Reachable')?.status !== 'True' ||
  options.server !== undefined;

async function rollOut(release: PlannedRelease, run: Run): Promise<void> {
  const { site, namespace } = release;
  await createIfAbsent(namespaceObject(namespace), site.cluster, run.signal);
  await applyRelease(release, release.values, run);
  if (hasMover(release)) await sharePullSecrets(release, MOVER_NAMESPACE, run.signal);
  // A recovery must not wait for a fence agent, which may have no node yet.
  if (site.role !== 'objective') return;
  for (const deployment of deploymentsOf(release))
    await waitUntil(run, async () =>
      isRolledOut(await site.cluster.get(DEPLOYMENTS, deployment.metadata, run.signal))
        ? undefined
        : `${describe(deployment)} is not ready in ${site.context}: see kubectl -n ${namespace} describe pods there`,
    );
  await site.cluster.discover(run.signal, { refresh: true });
  await awaitLeader(release, run);
}

const isRolledOut = (deployment: KubeObject | undefined): boolean =>
  deployment !== undefined &&
  numberAt(deployment, 'status', 'observedGeneration') === deployment.metadata.generation &&
  ['replicas', 'updatedReplicas', 'availableReplicas'].every(
    (field) => (numberAt(deployment, 'status', field) ?? 0) === numberAt(deployment, 'spec', 'replicas'),
  );
