/**
 * A user recovers from a mistake by following the messages and the manual. Each action checks its own result, which
 * holds only without other faults, so they are for stored sequences.
 */
import { textAt } from '../../../src/api/fields.ts';
import { untilCaptured } from '../invariants/needs.ts';
import type { ModelCluster } from '../kubernetes/cluster.ts';
import type { ApiObject } from '../kubernetes/objects.ts';
import { dr } from '../world/cli.ts';
import { documentSetOf } from '../world/content.ts';
import { MOVER_NAMESPACE } from '../world/installation.ts';
import { scenarios, unfinished } from '../world/resources.ts';
import type { World } from '../world/world.ts';
import { type Action, type Actions, choice, forEachApplication } from './action.ts';

const namespace = 'login';
const SCENARIO = 'login -n team-a';
const CLAIM = 'data-web-0';
const RECORD = 'antipode-restore-team-a.login';

const ofLogin = (run: (world: World, home: ModelCluster) => Promise<void>): Action => ({
  weight: 0,
  choices: forEachApplication(
    (world, application, home) => application === namespace && choice('', () => run(world, home)),
  ),
});

/** @returns the pattern's first group */
async function expectOutput(world: World, command: string, pattern: RegExp): Promise<string | undefined> {
  const { output } = await dr(world, command);
  world.judge('not-recovered', !pattern.test(output) && `${command} did not print ${pattern}: ${output}`);
  return pattern.exec(output)?.[1];
}

function remove({ api }: ModelCluster, objects: readonly (ApiObject | undefined)[]): void {
  for (const object of objects) if (object !== undefined) api.remove(object);
}

async function addDependencies(world: World, { api }: ModelCluster): Promise<void> {
  const metadata = { namespace, name: 'web' };
  const roleRef = { apiGroup: 'rbac.authorization.k8s.io', kind: 'Role', name: 'web' };
  api.create({ kind: 'Secret', metadata, data: { token: 'YQ==' } });
  api.create({ kind: 'Role', metadata, rules: [] });
  api.create({
    kind: 'RoleBinding',
    metadata,
    roleRef,
    subjects: [{ kind: 'ServiceAccount', namespace, name: 'default' }],
  });
  for (const account of api.all('ServiceAccount', namespace))
    api.patch(account, { imagePullSecrets: [{ name: 'web' }] });
  const volumes = [{ name: 'token', secret: { secretName: 'web' } }];
  for (const set of api.all('StatefulSet', namespace))
    api.patch(set, { spec: { template: { spec: { volumes } } } });
  await world.wait(15);
  await dr(world, `capture ${SCENARIO}`);
}

async function restoreWorkload(world: World, home: ModelCluster, deleted: readonly string[]): Promise<void> {
  const { api } = home;
  const state = (): string =>
    JSON.stringify([
      WORKLOAD.map((kind) => api.all(kind, namespace).length),
      api.get('ServiceAccount', namespace, 'default')?.['imagePullSecrets'],
      documentSetOf(home.diskOf(namespace, CLAIM)?.files ?? new Map()),
      world.homeOf(namespace)?.name,
    ]);
  const before = state();
  remove(
    home,
    deleted
      .flatMap((kind) => api.all(kind))
      .filter(({ metadata }) => (metadata.namespace ?? metadata.name) === namespace),
  );
  await world.wait(10);
  await dr(world, `capture ${SCENARIO}`);
  await expectOutput(world, `restore ${SCENARIO} StatefulSet/login/web`, /restored objects/);
  world.judge('not-recovered', state() !== before && `the restore gave ${state()} instead of ${before}`);
}

const WORKLOAD = [
  'StatefulSet',
  'PersistentVolumeClaim',
  'ServiceAccount',
  'Secret',
  'Service',
  'Role',
  'RoleBinding',
];

async function restoreSecret(world: World, home: ModelCluster): Promise<void> {
  remove(home, home.api.all('Secret', namespace));
  await expectOutput(world, `switchover ${SCENARIO} --from west --yes`, /Secret\/login\/web was deleted/);
  await untilCaptured(world, namespace);
  await expectOutput(world, `restore ${SCENARIO} Namespace/login`, /no object was missing/);
  await expectOutput(world, `restore ${SCENARIO} pvc/login/${CLAIM}`, /--in-place/);
  const command = `restore ${SCENARIO} Secret/login/web`;
  const point = await expectOutput(world, command, /--point (\S+)/);
  const metadata = { name: 'no-secrets' };
  const resourceRules = [
    { apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['secrets'] },
  ];
  const validations = [{ expression: "request.namespace != 'login'", message: 'frozen' }];
  const policy = [
    home.api.create({
      kind: 'ValidatingAdmissionPolicy',
      metadata,
      spec: { matchConstraints: { resourceRules }, validations },
    }),
    home.api.create({
      kind: 'ValidatingAdmissionPolicyBinding',
      metadata,
      spec: { policyName: metadata.name, validationActions: ['Deny'] },
    }),
  ];
  await world.wait(3);
  await expectOutput(world, `${command} --point ${point}`, /nothing was changed: Secret/);
  remove(home, policy);
  await world.wait(3);
  await expectOutput(world, `${command} --point ${point}`, /restored objects/);
}

/**
 * The policy denies Pods in the namespace itself, and not in its stand-in.
 * @param hasDeployer the namespace then cannot be restored early, so the move finds the denial late, and rolls back
 */
async function moveDespitePolicy(world: World, home: ModelCluster, hasDeployer = false): Promise<void> {
  const [, { api }] = world.regions;
  const label = (staged: string | null) =>
    home.api
      .all('Namespace')
      .filter(({ metadata }) => metadata.name === namespace)
      .map((one) => home.api.patch(one, { metadata: { labels: { staged } } }));
  const metadata = { name: 'not-login' };
  const resourceRules = [
    { apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['pods'] },
  ];
  const matchConstraints = { resourceRules, namespaceSelector: { matchLabels: { staged: 'true' } } };
  const validations = [{ expression: "!request.namespace.endsWith('login')", message: 'frozen' }];
  api.create({ kind: 'ValidatingAdmissionPolicy', metadata, spec: { matchConstraints, validations } });
  const spec = { policyName: metadata.name, validationActions: ['Deny'] };
  api.create({ kind: 'ValidatingAdmissionPolicyBinding', metadata, spec });
  const command = `switchover ${SCENARIO} --from west --yes`;
  label('true');
  const labels = {
    'kustomize.toolkit.fluxcd.io/name': 'web',
    'kustomize.toolkit.fluxcd.io/namespace': 'flux',
  };
  if (hasDeployer)
    for (const set of home.api.all('StatefulSet', namespace)) home.api.patch(set, { metadata: { labels } });
  await world.wait(3);
  await dr(world, `capture ${SCENARIO}`);
  if (hasDeployer) {
    await world.wait(60);
    const feasible = scenarios(world)[0]?.status?.conditions?.find(({ type }) => type === 'Feasible');
    world.judge('obstacle-not-shown', feasible?.status !== 'Unknown' && `Feasible is ${feasible?.status}`);
    await expectOutput(world, command, /rolled back.*frozen/s);
    remove(world.otherRegion(home), [api.get('ValidatingAdmissionPolicyBinding', '', metadata.name)]);
    return;
  }
  await expectOutput(world, command, /nothing was fenced.*frozen/s);
  // The label that the first attempt has left must not refuse the second.
  label(null);
  await world.wait(3);
  await dr(world, `capture ${SCENARIO}`);
  const { isOk, output } = await dr(world, command);
  world.judge('not-recovered', !isOk && `the second attempt failed: ${output}`);
}

/** Follows "An interrupted restore" in docs/recover/restore-data.md. */
async function repairSwap(world: World, home: ModelCluster): Promise<void> {
  const { api } = home;
  const claim = () => api.get('PersistentVolumeClaim', namespace, CLAIM);
  const recorded = (kind: string) => api.get(kind, kind === 'ConfigMap' ? MOVER_NAMESPACE : '', RECORD);
  const scale = (replicas: number) =>
    api.all('StatefulSet', namespace).map((set) => api.patch(set, { spec: { replicas } }));
  const spec = claim()?.spec;
  await dr(world, `restore ${SCENARIO} pvc/login/${CLAIM} --in-place --at 1s --yes --no-wait`);
  for (let left = 2000; left > 0 && claim() !== undefined; left--) await world.wait(0.05);
  const record = recorded('ConfigMap');
  if (record !== undefined) api.patch(record, { data: { record: '{' } });
  await world.until(200, () => unfinished(world).length === 0);
  await world.wait(10);
  await expectOutput(world, `status ${SCENARIO}`, /Restore incomplete/);
  scale(0);
  remove(home, [recorded('ValidatingAdmissionPolicyBinding'), claim()]);
  await world.wait(5);
  for (const volume of api.all('PersistentVolume')) {
    const { labels = {}, name: volumeName } = volume.metadata;
    if (!('antipode.dev/replaced-by' in labels)) continue;
    api.patch(volume, { spec: { claimRef: { uid: null } } });
    api.create({
      kind: 'PersistentVolumeClaim',
      metadata: { namespace, name: CLAIM },
      spec: { ...spec, volumeName },
    });
    api.patch(volume, {
      metadata: { labels: { 'antipode.dev/replaced-by': null, 'antipode.dev/kept-for': null } },
      spec: {
        persistentVolumeReclaimPolicy: textAt(
          volume,
          'metadata',
          'annotations',
          'antipode.dev/reclaim-policy',
        ),
      },
    });
  }
  remove(home, ['ConfigMap', 'ValidatingAdmissionPolicy'].map(recorded));
  scale(1);
  await untilCaptured(world, namespace);
  const isUnused = (volume: ApiObject) =>
    textAt(volume, 'spec', 'claimRef', 'name') === CLAIM && textAt(volume, 'status', 'phase') !== 'Bound';
  remove(home, api.all('PersistentVolume').filter(isUnused));
  world.judge(
    'not-recovered',
    claim()?.spec.volumeName !== spec?.volumeName && 'the PVC has lost its volume',
  );
}

export const MISTAKE_ACTIONS: Actions = {
  'add-dependencies': ofLogin(addDependencies),
  'restore-deleted-secret': ofLogin(restoreSecret),
  'restore-deleted-workload': ofLogin((world, home) => restoreWorkload(world, home, WORKLOAD)),
  'restore-workload-without-namespace': ofLogin((world, home) => restoreWorkload(world, home, ['Namespace'])),
  'move-despite-policy': ofLogin(moveDespitePolicy),
  'move-despite-policy-and-flux': ofLogin((world, home) => moveDespitePolicy(world, home, true)),
  'repair-swap-manually': ofLogin(repairSwap),
};
