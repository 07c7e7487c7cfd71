/** kubectl helpers for the API tests. */

import { readdir, readFile } from 'node:fs/promises';
import path from 'node:path';
import { applyDefinitions } from '../../../hack/harness/definitions.ts';
import { LabCommandError } from '../../../hack/lab/errors.ts';
import type { LabCluster } from '../../../hack/lab/types.ts';
import { kinds } from '../../../src/api/v1alpha1/kinds.ts';

const CRDS = path.join(import.meta.dirname, '../../../charts/antipode/files/crds');

/** Installs the committed CRDs and waits until they are served. */
export async function applyCrds(cluster: LabCluster): Promise<void> {
  const files = (await readdir(CRDS)).filter((file) => file.endsWith('.yaml'));
  const manifests = await Promise.all(files.map((file) => readFile(path.join(CRDS, file), 'utf8')));
  const names = kinds.map((kind) => `${kind.plural}.antipode.dev`);
  await applyDefinitions(cluster, manifests.join('\n---\n'), names);
}

/**
 * Returns kubectl's error output for a manifest that must be rejected.
 * @throws Error when the manifest was accepted
 */
export async function refusalOf(
  cluster: LabCluster,
  args: readonly string[],
  manifest: object,
): Promise<string> {
  let output: string;
  try {
    output = await cluster.kubectl(args, { input: JSON.stringify(manifest) });
  } catch (error) {
    if (error instanceof LabCommandError) return error.stderr;
    throw error;
  }
  throw new Error(`expected a rejection, but kubectl printed: ${output}`);
}
