/** `antipode restic`: prints what unmodified restic needs to restore a PVC without Antipode. */

import type { DRScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import type { StoreSpec } from '../../api/v1alpha1/dr-scenario-store.ts';
import type { VolumeStatus } from '../../api/v1alpha1/dr-scenario-volumes.ts';
import { firstFew } from '../../domain/base/first-few.ts';
import { SCRIPT_FILE } from '../../domain/data/mover/block-image.ts';
import {
  keyOfRepository,
  locationVariables,
  POINT_TAG,
  repositoryLocation,
  repositoryOf,
  repositoryPassword,
  rotatedRepository,
} from '../../domain/data/mover/repository.ts';
import { pvcNameFromKey } from '../../domain/data/volumes/unprotected.ts';
import type { Keyring } from '../../domain/objects/point-format/recovery-key.ts';
import { OVERLAY_TAG } from '../../mover-pod/backup.ts';
import { noScenario } from '../connection/find-namespace.ts';
import { readScenario } from '../connection/read-scenario.ts';
import {
  type AddCommand,
  type CommonOptions,
  withCommonOptions,
  withObjective,
} from '../connection/with-objective.ts';
import type { CliContext } from '../context.ts';
import { readKeyFile } from '../input/key-file.ts';
import { loadScenarioFile } from '../input/scenario-file.ts';
import { done, type Outcome, problem } from '../output/outcome.ts';

interface ResticOptions extends CommonOptions {
  readonly key: string;
  readonly filename?: string;
}

interface Request {
  readonly scenario: string;
  readonly claim: string;
  readonly key: Keyring;
}

export const addResticCommand: AddCommand = (program, cli, ended) => {
  withCommonOptions(program.command('restic'))
    .description(
      'Print the variables, including the password, and the command with which restic restores a PVC without Antipode',
    )
    .argument('<scenario>', 'name of the DRScenario')
    .argument('<pvc>', 'namespace/name of the PVC')
    .requiredOption('--key <file>', 'the recovery key')
    .option('-f, --filename <file>', 'YAML with the DRScenario; then no cluster is needed')
    .action(async (scenario: string, claim: string, options: ResticOptions) => {
      const key = await readKeyFile(options.key, cli);
      if (typeof key === 'string') return ended(problem(key));
      const request = { scenario, claim, key };
      if (options.filename === undefined) ended(await fromCluster(request, options, cli));
      else ended(await fromFile(request, options.filename, options, cli));
    });
};

const fromCluster = (
  { scenario: name, claim, key }: Request,
  options: ResticOptions,
  cli: CliContext,
): Promise<Outcome> =>
  withObjective(options, cli, async (objective, namespace) => {
    const scenario = await readScenario(objective, { namespace, name }, cli.signal);
    if (scenario === undefined)
      return {
        ...noScenario({ namespace, name }),
        notes: ['-f reads the scenario from a YAML file instead'],
      };
    const { acceptedSpec, volumes = [] } = scenario.status;
    const copied = volumes.filter(({ repository }) => repository !== undefined);
    const volume = copied.find((one) => pvcNameFromKey(one.claim) === claim);
    if (volume !== undefined && acceptedSpec !== undefined) return describe(acceptedSpec, volume, key);
    const listed = copied.map((one) => pvcNameFromKey(one.claim));
    const names = firstFew(listed, 10);
    return problem(`status.volumes lists no copy of ${claim} by the mover. It lists: ${names || 'none'}`);
  });

async function fromFile(
  { scenario, claim, key }: Request,
  filename: string,
  { namespace }: ResticOptions,
  cli: CliContext,
): Promise<Outcome> {
  const [, claimNamespace, name] = /^([^/]+)\/([^/]+)$/.exec(claim) ?? [];
  if (name === undefined)
    return problem(`${claim} is not a PVC: write it as namespace/name, e.g. shop/data-db-0`);
  const file = await loadScenarioFile(filename, { namespace, name: scenario }, cli.read);
  if (file.kind === 'invalid') return problem(file.message);
  const { metadata } = file.object;
  const repository = repositoryOf(metadata, { namespace: claimNamespace, name });
  const current = key.keys.length > 1 ? rotatedRepository(repository, key) : repository;
  return describe(file.spec, { repository: current }, key);
}

const quoted = (text: string): string => `'${text.replaceAll("'", String.raw`'\''`)}'`;

function describe(
  { replication: { store } }: DRScenarioSpec,
  { repository = '', snapshot, blocks }: Pick<VolumeStatus, 'repository' | 'snapshot' | 'blocks'>,
  key: Keyring,
): Outcome {
  const location = repositoryLocation(store, repository);
  if (typeof location === 'string') return problem(location);
  const restic = `restic --no-lock${location.isPathStyle === true ? ' -o s3.bucket-lookup=path' : ''}`;
  const text = [
    ...Object.entries(locationVariables(location)).map(([name, value]) => `export ${name}=${quoted(value)}`),
    `export RESTIC_PASSWORD=${repositoryPassword(keyOfRepository(repository, key).secret, repository)}`,
    `# Also set ${credentialVariables(store)}. Then, as root to keep owners:`,
    // The newest snapshot may belong to a capture that failed, and then does not match the other PVCs.
    ...(snapshot === undefined
      ? [
          '#   antipode points --store URL --key FILE    # POINT is the newest intact point of the scenario',
          `#   ${restic} snapshots --tag ${POINT_TAG}POINT    # SNAPSHOT is the last one without the tag overlay; if there is none, try the point before`,
        ]
      : []),
    `#   ${restic} restore ${snapshot ?? 'SNAPSHOT'} --sparse --target DIRECTORY`,
    ...(blocks === undefined
      ? [
          `#   ${restic} snapshots --tag ${OVERLAY_TAG}${snapshot ?? 'SNAPSHOT'}    # busy folders, a database's log or the files beside it: restore each one into DIRECTORY too`,
        ]
      : []),
    ...(blocks !== undefined || snapshot === undefined
      ? [`#   perl DIRECTORY/${SCRIPT_FILE} disk.img    # turns a block copy into a disk image`]
      : []),
  ];
  return done(`${text.join('\n')}\n`);
}

function credentialVariables({ s3, azure }: StoreSpec): string {
  if (s3 === undefined) return azure === undefined ? 'GOOGLE_APPLICATION_CREDENTIALS' : 'AZURE_ACCOUNT_KEY';
  return `AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY${s3.caSecret === undefined ? '' : ', and RESTIC_CACERT to the CA file'}`;
}
