/** Checks that a recovery key is installed, and that the user's copy of it is complete. */
import { KEY_SECRET } from '../../domain/objects/point-format/recovery-key.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import type { CliContext } from '../context.ts';
import { missingKeys, readInstalledKey, readKeyFile } from '../input/key-file.ts';
import { type Finding, finding, good } from './finding.ts';

const ABOUT = 'recovery key';

const result = (state: Finding['state'], message: string, remedy?: string) => [
  finding(state, ABOUT, message, remedy),
];

/** @param file the user's copy, if they named it. @throws KubeError */
export async function checkRecoveryKey(
  objective: Cluster,
  namespace: string,
  file: string | undefined,
  cli: Pick<CliContext, 'name' | 'read' | 'signal'>,
): Promise<readonly Finding[]> {
  const copy = file === undefined ? undefined : await readKeyFile(file, cli);
  if (typeof copy === 'string') return result('Wrong', copy);
  const installed = (await readInstalledKey(objective, namespace, cli.signal))?.keyring;
  if (typeof installed === 'string') return result('Wrong', installed);
  const remedy = `${cli.name} key ${file === undefined ? 'create recovery.key' : `install ${file}`}`;
  if (installed === undefined)
    return result(
      file === undefined ? 'Look' : 'Wrong',
      'none is installed, so no recovery point is captured until the operator can create one',
      remedy,
    );
  const { id } = installed.keys[0];
  if (installed.unsaved !== undefined && (copy === undefined || missingKeys(installed, copy).length === 0))
    return result('Look', `nobody has confirmed a copy of ${id}, which the operator created`, remedy);
  if (copy === undefined) return [good(ABOUT, `${id} is installed; check your copy of it with --key FILE`)];
  const missing = missingKeys(installed, copy);
  return missing.length === 0
    ? [good(ABOUT, `${file} matches the installed key ${id}`)]
    : result(
        'Wrong',
        `${file} lacks the installed key ${missing.join(', ')}, so it could not recover the points encrypted with that key`,
        `save a new copy: kubectl -n ${namespace} get secret ${KEY_SECRET.name} -o jsonpath='{.data.key}' | base64 -d`,
      );
}
