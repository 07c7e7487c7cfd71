/** `antipode key`: creates the recovery key as a file, and gives the operator a copy. */
import { generateX25519Identity, identityToRecipient } from 'age-encryption';
import { textAt } from '../api/fields.ts';
import type { KubeObject } from '../api/object.ts';
import { KEY_SECRET, parseRecoveryKey, type RecoveryKey } from '../domain/mover/recovery-key.ts';
import { toRfc3339 } from '../domain/time.ts';
import type { Cluster } from '../kube/cluster.ts';
import { SECRETS } from '../kube/resource-types.ts';
import type { CliContext } from './context.ts';
import { type Outcome, problem } from './outcome.ts';
import {
  type AddCommand,
  type CommonOptions,
  operatorNamespaceOption,
  withClusterOptions,
  withObjective,
} from './with-objective.ts';

interface KeyOptions extends CommonOptions {
  readonly operatorNamespace: string;
  readonly replace?: boolean;
}

type Action = (file: string, objective: Cluster, options: KeyOptions, cli: CliContext) => Promise<Outcome>;

const RIGHTS = { create: ({ metadata }: KubeObject) => metadata.name === KEY_SECRET.name, patch: SECRETS };

export const addKeyCommand: AddCommand = (program, cli, ended) => {
  const key = program.command('key').description('manage the recovery key that encrypts volume data');
  const add = (name: string, description: string, action: Action) =>
    withClusterOptions(key.command(name).description(description).argument('<file>', 'the key file'))
      .addOption(operatorNamespaceOption())
      .action(async (file: string, options: KeyOptions) => {
        const use = (objective: Cluster) => action(file, objective, options, cli);
        ended(await withObjective(options, cli, use, RIGHTS));
      });
  add('create', 'write a new key to a file and install it in the objective cluster', create);
  add('install', 'install an existing key, for example in a rebuilt objective cluster', install).option(
    '--replace',
    'replace a different key; data encrypted with that key cannot be read without it',
  );
};

/** @returns the key, or the problem and its fix */
export async function readKeyFile(file: string, { read }: CliContext): Promise<RecoveryKey | string> {
  const text = await read(file);
  if (text === undefined)
    return `${file} does not exist or cannot be read: pass the file that key create wrote`;
  const key = await parseRecoveryKey(Buffer.from(text));
  return typeof key === 'string' ? `${file} is not a recovery key: ${key}` : key;
}

const secretKey = ({ operatorNamespace }: KeyOptions) => ({
  namespace: operatorNamespace,
  name: KEY_SECRET.name,
});
const dataOf = (secret: string) => ({ [KEY_SECRET.field]: Buffer.from(secret).toString('base64') });
const secretOf = (secret: string, options: KeyOptions): KubeObject => ({
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: secretKey(options),
  data: dataOf(secret),
});
const done = (text: string): Outcome => ({ kind: 'done', text: `${text}\n`, notes: [] });

const create: Action = async (file, objective, options, { name, signal, clock, createPrivateFile }) => {
  const { operatorNamespace } = options;
  if ((await objective.get(SECRETS, secretKey(options), signal)) !== undefined)
    return problem(
      `a recovery key is installed already, and a new one could not read the existing data. To save a copy: kubectl -n ${operatorNamespace} get secret ${KEY_SECRET.name} -o jsonpath='{.data.key}' | base64 -d`,
    );
  const secret = await generateX25519Identity();
  const id = await identityToRecipient(secret);
  // The file comes first, so that no data is ever encrypted with a key that exists only in the cluster.
  const failure = await createPrivateFile(
    file,
    `# created: ${toRfc3339(clock.now())}\n# public key: ${id}\n${secret}\n`,
  );
  if (failure !== undefined)
    return problem(
      `${file} was not written (${failure}). If it has a key already, run ${name} key install ${file}`,
    );
  await objective.create(secretOf(secret, options), signal);
  return done(
    `Created the recovery key ${id} and installed it in ${operatorNamespace}.\nKeep ${file} outside the clusters, for example in a password manager. If the objective cluster is lost, volume data cannot be restored without it.`,
  );
};

const install: Action = async (file, objective, options, cli) => {
  const key = await readKeyFile(file, cli);
  if (typeof key === 'string') return problem(key);
  const existing = await objective.get(SECRETS, secretKey(options), cli.signal);
  const installed = `The recovery key ${key.id} is installed in ${options.operatorNamespace}.`;
  if (existing === undefined) {
    await objective.create(secretOf(key.secret, options), cli.signal);
    return done(installed);
  }
  const other = await parseRecoveryKey(
    Buffer.from(textAt(existing, 'data', KEY_SECRET.field) ?? '', 'base64'),
  );
  if (typeof other !== 'string' && other.id === key.id) return done(installed);
  if (options.replace !== true)
    return problem(
      `a different recovery key is installed${typeof other === 'string' ? '' : ` (${other.id})`}. Data encrypted with it cannot be read without it: make sure you have a copy, then pass --replace`,
    );
  await objective.mergePatch(SECRETS, secretKey(options), { data: dataOf(key.secret) }, cli.signal);
  return done(installed);
};
