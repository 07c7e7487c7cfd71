/** `antipode restic`: prints what unmodified restic needs to restore a PVC without Antipode. */
import type { DRScenarioSpec } from '../api/v1alpha1/dr-scenario.ts';
import type { VolumeStatus } from '../api/v1alpha1/dr-scenario-volumes.ts';
import { firstFew } from '../domain/first-few.ts';
import type { RecoveryKey } from '../domain/mover/recovery-key.ts';
import { repositoryOf, repositoryPassword, repositoryUrl } from '../domain/mover/repository.ts';
import { pvcNameFromKey } from '../domain/volumes/unprotected.ts';
import type { CliContext } from './context.ts';
import { readKeyFile } from './key-command.ts';
import { type Outcome, problem } from './outcome.ts';
import { readScenario } from './read-scenario.ts';
import { readScenarioFile } from './scenario-file.ts';
import { type AddCommand, type CommonOptions, withCommonOptions, withObjective } from './with-objective.ts';

interface ResticOptions extends CommonOptions {
  readonly key: string;
  readonly filename?: string;
}

interface Request {
  readonly scenario: string;
  readonly claim: string;
  readonly key: RecoveryKey;
}

export const addResticCommand: AddCommand = (program, cli, ended) => {
  withCommonOptions(program.command('restic'))
    .description('print the variables and the command with which restic restores a PVC without Antipode')
    .argument('<scenario>', 'name of the DRScenario')
    .argument('<pvc>', 'namespace/name of the PVC')
    .requiredOption('--key <file>', 'the recovery key')
    .option('-f, --filename <file>', 'YAML with the DRScenario; then no cluster is needed')
    .action(async (scenario: string, claim: string, options: ResticOptions) => {
      const key = await readKeyFile(options.key, cli);
      if (typeof key === 'string') return ended(problem(key));
      const request = { scenario, claim, key };
      const { filename } = options;
      ended(
        await (filename === undefined
          ? fromCluster(request, options, cli)
          : fromFile(request, filename, options, cli)),
      );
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
      return problem(
        `there is no DRScenario ${namespace}/${name}: choose its namespace with -n, or pass its YAML with -f`,
      );
    const { acceptedSpec, volumes = [] } = scenario.status;
    const copied = volumes.filter(({ repository }) => repository !== undefined);
    const volume = copied.find((one) => pvcNameFromKey(one.claim) === claim);
    if (volume !== undefined && acceptedSpec !== undefined) return describe(acceptedSpec, volume, key);
    const names = firstFew(
      copied.map((one) => pvcNameFromKey(one.claim)),
      10,
    );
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
  const text = await cli.read(filename);
  if (text === undefined) return problem(`${filename} does not exist or cannot be read: pass -f FILE`);
  const file = readScenarioFile(text, { name: filename, namespace, fallback: 'default' });
  if (file.kind === 'invalid') return problem(file.message);
  const { metadata } = file.object;
  if (metadata.name !== scenario)
    return problem(`${filename} has the DRScenario ${metadata.name}, not ${scenario}`);
  return describe(
    file.spec,
    { repository: repositoryOf(metadata, { namespace: claimNamespace, name }) },
    key,
  );
}

const quoted = (text: string): string => `'${text.replaceAll("'", String.raw`'\''`)}'`;

function describe(
  { replication: { store } }: DRScenarioSpec,
  { repository = '', snapshot }: Pick<VolumeStatus, 'repository' | 'snapshot'>,
  key: RecoveryKey,
): Outcome {
  if (store.s3 === undefined)
    return problem('the scenario has no spec.replication.store.s3, so the mover copies nothing');
  const { region, forcePathStyle, caSecret } = store.s3;
  const restic = `restic --no-lock${forcePathStyle ? ' -o s3.bucket-lookup=path' : ''}`;
  const text = [
    `export RESTIC_REPOSITORY=${quoted(repositoryUrl(store.s3, repository))}`,
    `export RESTIC_PASSWORD=${repositoryPassword(key.secret, repository)}`,
    `export AWS_DEFAULT_REGION=${quoted(region)}`,
    `# Also set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY${caSecret === undefined ? '' : ', and RESTIC_CACERT to the CA file'}. Then, as root to keep owners:`,
    `#   ${restic} snapshots`,
    `#   ${restic} restore ${snapshot ?? 'latest'} --sparse --target DIRECTORY`,
  ];
  return { kind: 'done', text: `${text.join('\n')}\n`, notes: [] };
}
