/** Writes a recovery point, decrypted, in formats that other tools read. */
import { dump } from 'js-yaml';
import { API_VERSION } from '../../api/v1alpha1/common.ts';
import { drScenarioKind } from '../../api/v1alpha1/dr-scenario.ts';
import type { PointManifest } from '../../domain/objects/point-format/point.ts';
import type { OpenPoint } from '../../replication/engine.ts';
import { withChoices } from '../../replication/objects/choices.ts';
import { normalize } from '../../replication/objects/normalize.ts';
import { archiveKey, backupFolder } from '../../replication/points/layout.ts';
import { archiveParts } from '../../replication/points/points.ts';
import { veleroFiles } from '../../replication/points/velero-files.ts';
import type { Store } from '../../system/store/store.ts';

/** @returns undefined if the point has no record of its scenario */
export function scenarioYaml({
  scenario: { namespace, name },
  scenarioRecord,
}: PointManifest): string | undefined {
  return (
    scenarioRecord &&
    dump({
      apiVersion: API_VERSION,
      kind: drScenarioKind.kind,
      metadata: { name, namespace },
      spec: scenarioRecord.spec,
    })
  );
}

/** Writes `scenario.yaml`, `objects.yaml` and a Velero backup. @throws StoreError, PointDamagedError */
export async function exportPoint(
  point: OpenPoint,
  from: Store,
  to: Store,
  signal: AbortSignal,
): Promise<void> {
  const { manifest } = point;
  const scenario = scenarioYaml(manifest);
  if (scenario !== undefined) await to.put('scenario.yaml', Buffer.from(scenario), signal);
  const objects = manifest.units.flatMap((unit) => unit.objects.flatMap((key) => point.object(key) ?? []));
  async function* documents(): AsyncGenerator<Uint8Array> {
    for (const object of objects) {
      // An API server refuses a Service's choice that it cannot keep, but accepts a node that does not exist.
      const plain = object.kind === 'Pod' ? normalize(object) : withChoices(object);
      yield Buffer.from(`---\n${dump(plain, { noRefs: true, skipInvalid: true })}`);
    }
  }
  await to.putStream('objects.yaml', documents(), signal);
  const archive = archiveKey(manifest.name);
  await to.putStream(archive, archiveParts(from, manifest, signal), signal);
  if (manifest.archive.encrypted === true) {
    const namespaces = [...new Set(objects.flatMap(({ metadata }) => metadata.namespace ?? []))];
    for (const [key, body] of veleroFiles(manifest, objects, namespaces)) await to.put(key, body, signal);
    return;
  }
  for (const key of await from.list(backupFolder(manifest.name), signal)) {
    const body = key === archive ? undefined : await from.get(key, signal);
    if (body !== undefined) await to.put(key, body, signal);
  }
}
