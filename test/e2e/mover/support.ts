/** Shared setup for the mover tests: an operator, two regions that share no storage, and a bucket. */
import { ensureCsi } from '../../../hack/harness/csi.ts';
import { ensureBucket } from '../../../hack/harness/mover.ts';
import { waitFor } from '../../../hack/harness/wait.ts';
import type { Lab, LabCluster } from '../../../hack/lab/types.ts';
import { type Fields, textAt } from '../../../src/api/fields.ts';
import type { DRScenarioStatus } from '../../../src/api/v1alpha1/dr-scenario.ts';
import { objectsIn, removeFromRegions, scenarioOn } from '../moves/support.ts';
import { allowedStore, setAccess } from '../support/access.ts';
import { aNamespace, apply, aScenario, installOn } from '../support/antipode.ts';

const DATA = 'antipode-data';

/** @param name names the application's namespace, the scenario and the bucket */
export async function moverWorld(
  lab: Lab,
  name: string,
  values: readonly string[],
  listsSnapshots = true,
  isTenant = false,
) {
  await ensureCsi(lab, { backend: 'separate', listsSnapshots });
  const bucket = await ensureBucket(lab, name);
  const antipode = await installOn(
    lab,
    { regionValues: ['mover.enabled=true', ...values] },
    isTenant ? [allowedStore(bucket.store.s3), '--administrators=dr'] : [],
  );
  if (isTenant) await setAccess(lab, [{ scenariosIn: [`${name}-dr`], namespaces: [name], into: [name] }]);
  const key = { namespace: `${name}-dr`, name };
  const scenario = scenarioOn(lab, antipode, key);
  await apply(lab.source, [aNamespace(name)]);
  return {
    ...bucket,
    ...scenario,
    antipode,
    key,
    protect: (volumes: Fields, spec: Fields = {}) => {
      const replication = { store: bucket.store, volumes, keep: 3, retention: { hourly: 0, daily: 0 } };
      return apply(lab.objective, [
        aNamespace(key.namespace),
        aScenario(lab, { ...key, namespaces: [name], spec: { ...spec, replication } }),
      ]);
    },
    /** Waits until every PVC is copied and pre-filled with its current data. */
    untilCurrent: () => {
      const since = new Date().toISOString();
      return scenario.until(
        'current pre-filled volumes',
        ({ volumes = [] }) =>
          volumes.length > 0 && volumes.every(({ prefill }) => (prefill?.asOf ?? '') > since),
      );
    },
    end: async () => {
      await antipode.remove();
      await removeFromRegions(lab, [name]);
      await bucket.s3.start();
      await disableMover(lab);
    },
  };
}
export type MoverWorld = Awaited<ReturnType<typeof moverWorld>>;

/** The lab applies the chart without Helm, so a later installation would not remove these. */
export async function disableMover(lab: Lab): Promise<void> {
  for (const region of [lab.source, lab.recovery]) {
    await region.kubectl(['-n', DATA, 'delete', 'pods,pvc,configmaps', '--all', '--wait=false']);
    const names = ['pods', 'volumes', 'pvcs', 'successors'].map((name) => `antipode-mover-${name}`);
    const bindings = ['validatingadmissionpolicybinding', ...names];
    await region.kubectl(['delete', '--ignore-not-found', ...bindings]);
  }
}

/** Waits until a PVC has a volume, and returns its directory. */
export const pathOf = (region: LabCluster, namespace: string, claim: string): Promise<string> =>
  waitFor({ what: `the volume of ${namespace}/${claim}`, seconds: 120 }, async () => {
    const name = await region.kubectl([
      '-n',
      namespace,
      'get',
      'pvc',
      claim,
      '-o',
      'jsonpath={.spec.volumeName}',
    ]);
    const { spec } = JSON.parse(await region.kubectl(['get', `pv/${name}`, '-o', 'json']));
    return textAt(spec, 'hostPath', 'path') ?? textAt(spec, 'csi', 'volumeAttributes', 'path');
  }).catch(async (error: unknown) => {
    console.log(await region.kubectl(['-n', namespace, 'get', 'pods,pvc,events', '-o', 'wide']));
    throw error;
  });

export const stagingIn = async (region: LabCluster) =>
  (await objectsIn(region, 'pvc', [DATA])).filter(
    ({ metadata }) =>
      metadata.labels?.['antipode.dev/volume-purpose'] === 'staging' &&
      metadata.deletionTimestamp === undefined,
  );

export const volumeIn = ({ volumes = [] }: DRScenarioStatus, name: string) =>
  volumes.find(({ claim }) => claim.endsWith(`/${name}`));

export function anApp(
  namespace: string,
  name: string,
  claims: readonly string[],
  securityContext: Fields = {},
): Fields {
  const labels = { app: name };
  const volumeMounts = claims.map((claim) => ({ name: claim, mountPath: `/${claim}` }));
  const volumes = claims.map((claim) => ({ name: claim, persistentVolumeClaim: { claimName: claim } }));
  const template = {
    metadata: { labels },
    spec: { containers: [{ name, image: name, volumeMounts }], volumes, securityContext },
  };
  return {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { namespace, name },
    spec: { selector: { matchLabels: labels }, template },
  };
}
