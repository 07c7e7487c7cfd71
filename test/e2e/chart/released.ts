/**
 * Installs the objects, statuses and store that an earlier release left behind. They are adapted to look as if that
 * release had run in this lab, because a store records the identity of its objective cluster.
 */
import { cp, readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Lab, LabCluster } from '../../../hack/lab/types.ts';
import { type Fields, fieldsAt, textAt } from '../../../src/api/fields.ts';
import type { KubeObject } from '../../../src/api/object.ts';
import { FIELD_MANAGER } from '../../../src/api/ownership.ts';
import { MANIFESTS, OWNERSHIP_MARKERS } from '../../../src/replication/points/layout.ts';
import { pointDigest } from '../../../src/replication/points/manifest-file.ts';
import { RELEASED, releasedObjects } from '../../support/released.ts';
import { aNamespace, apply, aRegionHealth } from '../support/antipode.ts';

const VERSION = '6e551e5';
export const RELEASED_CHART = join(RELEASED, 'b1b6eeb1', 'chart.tgz');
/** The protected scenario, and an execution of an earlier scenario with the same name. */
export const SCENARIO = { namespace: 'dr', name: 'shop' };
export const EXECUTION = 'fire';

/** A second scenario, which has failed over. */
export const FAILED_OVER = { namespace: 'moved', name: 'shop' };

/** @param storeDir does not exist yet */
export async function putReleased(lab: Lab, storeDir: string): Promise<void> {
  const digests = await putStore(storeDir, await uidOf(lab.objective));
  const current = (text: string) =>
    [...digests].reduce((all, [before, now]) => all.replaceAll(before, now), text);
  const moved = (await releasedObjects(VERSION, 'failed-over-drs.yaml')).filter(
    ({ kind }) => kind !== 'RegionHealth',
  );
  const objects = [
    ...(await releasedObjects(VERSION, 'protected-drs.yaml')),
    ...moved.filter(({ kind }) => kind === 'DRExecution'),
    ...moved.map((object) => ({
      ...object,
      metadata: { ...object.metadata, namespace: FAILED_OVER.namespace },
    })),
  ];
  const adapted = await Promise.all(objects.map((object) => adaptToLab(object, [lab.source, lab.recovery])));
  await apply(lab.objective, [
    aNamespace(SCENARIO.namespace),
    aNamespace(FAILED_OVER.namespace),
    ...adapted.map((object) => partOf(object, 'spec')),
  ]);
  const former = moved.find(({ kind }) => kind === 'DRScenario')?.metadata.uid ?? '';
  const uid = ['get', 'drs', FAILED_OVER.name, '-n', FAILED_OVER.namespace, '-o', 'jsonpath={.metadata.uid}'];
  const known = await lab.objective.kubectl(uid);
  const statusOf = (object: KubeObject): string => {
    const text = JSON.stringify(partOf(object, 'status'));
    return object.metadata.namespace === FAILED_OVER.namespace ? text.replaceAll(former, known) : text;
  };
  // Not sent as a List, which kubectl would validate client-side and reject for the missing specs.
  const input = current(adapted.map(statusOf).join('\n---\n'));
  const asOperator = ['--subresource=status', `--field-manager=${FIELD_MANAGER}`];
  await lab.objective.kubectl(['apply', '--server-side', ...asOperator, '-f', '-'], { input });
}

/** @returns a map from each point's original digest to its digest in this lab */
async function putStore(storeDir: string, objective: string): Promise<ReadonlyMap<string, string>> {
  await cp(join(RELEASED, VERSION, 'store'), storeDir, { recursive: true });
  const digests = new Map<string, string>();
  for (const folder of [OWNERSHIP_MARKERS, MANIFESTS])
    for (const name of await readdir(join(storeDir, folder))) {
      const file = join(storeDir, folder, name);
      const before = await readFile(file, 'utf8');
      const former = textAt(JSON.parse(before), 'objective') ?? '';
      const now = before.replaceAll(former, objective);
      await writeFile(file, now);
      digests.set(pointDigest(Buffer.from(before)), pointDigest(Buffer.from(now)));
    }
  return digests;
}

/** Gives a RegionHealth this lab's probes and the UID of the cluster that its Secret points to. */
async function adaptToLab(object: KubeObject, regions: readonly LabCluster[]): Promise<KubeObject> {
  const cluster = regions.find(({ name }) => object.kind === 'RegionHealth' && name === object.metadata.name);
  if (cluster === undefined) return object;
  const status = { ...fieldsAt(object, 'status'), clusterUid: await uidOf(cluster) };
  return { ...object, spec: fieldsAt(aRegionHealth(cluster), 'spec'), status };
}

function partOf(object: KubeObject, part: 'spec' | 'status'): Fields {
  const { apiVersion, kind, metadata } = object;
  const { name, namespace } = metadata;
  return {
    apiVersion,
    kind,
    metadata: { name, ...(namespace === undefined ? {} : { namespace }) },
    [part]: object[part],
  };
}

const uidOf = (cluster: LabCluster): Promise<string> =>
  cluster.kubectl(['get', 'namespace', 'kube-system', '-o', 'jsonpath={.metadata.uid}']);
