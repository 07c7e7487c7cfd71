/** `antipode key`: creates and rotates the recovery key as a file, and gives the operator a copy. */

import type { KubeObject } from '../../api/object.ts';
import { verifiedDigests } from '../../controllers/recovery-key.ts';
import { counted } from '../../domain/base/first-few.ts';
import { toRfc3339 } from '../../domain/base/time.ts';
import {
  generateKey,
  isPointDigest,
  KEY_SECRET,
  type Keyring,
  keyFileText,
  keySecretData,
} from '../../domain/objects/point-format/recovery-key.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { SECRETS } from '../../system/kube/resource-types.ts';
import {
  type AddCommand,
  type CommonOptions,
  operatorNamespaceOption,
  withClusterOptions,
  withObjective,
} from '../connection/with-objective.ts';
import type { CliContext } from '../context.ts';
import { type InstalledKey, missingKeys, readInstalledKey, readKeyFile } from '../input/key-file.ts';
import { done, type Outcome, problem } from '../output/outcome.ts';

interface KeyOptions extends CommonOptions {
  readonly operatorNamespace: string;
  readonly replace?: boolean;
}

interface KeyContext extends KeyOptions {
  readonly objective: Cluster;
  readonly installed: InstalledKey | undefined;
  readonly cli: CliContext;
}

type Action = (argument: string, context: KeyContext) => Promise<Outcome>;

const RIGHTS = { create: ({ metadata }: KubeObject) => metadata.name === KEY_SECRET.name, patch: SECRETS };

export const addKeyCommand: AddCommand = (program, cli, ended) => {
  const key = program
    .command('key')
    .description('Manage the recovery key that encrypts and signs recovery points');
  const add = (name: string, description: string, action: Action) =>
    withClusterOptions(key.command(name).description(description))
      .addOption(operatorNamespaceOption())
      .action(async (argument: string, options: KeyOptions) => {
        const use = async (objective: Cluster) => {
          const installed = await readInstalledKey(objective, options.operatorNamespace, cli.signal);
          return action(argument, { ...options, objective, installed, cli });
        };
        ended(await withObjective(options, cli, use, RIGHTS));
      });
  add(
    'create',
    "Write a new key to a file and install it, or save the operator's own key to that file",
    create,
  ).argument('<file>', 'the key file to create');
  add('install', 'Install an existing key, for example in a rebuilt objective cluster', install)
    .argument('<file>', 'the key file')
    .option(
      '--replace',
      'remove installed keys that are not in the file; their data cannot be read without them',
    );
  add(
    'rotate',
    'Use a new key for new recovery points, and keep the earlier keys for reading',
    rotate,
  ).argument('<file>', 'the key file to create, with the new key and the earlier ones');
  add('trust', 'Allow an unsigned recovery point to be restored', trust).argument(
    '<digest>',
    "the point's digest, sha256:…",
  );
};

const doneWithLine = (text: string): Outcome => done(`${text}\n`);
const NO_KEY = 'no recovery key is installed: create one with key create, or install yours with key install';

/** Fails if the Secret has changed since it was read, so that a concurrent change loses no key. */
async function save(
  keyring: Keyring,
  { objective, installed, operatorNamespace, cli }: KeyContext,
): Promise<void> {
  const [key, data] = [{ namespace: operatorNamespace, name: KEY_SECRET.name }, keySecretData(keyring)];
  if (installed === undefined)
    await objective.create({ apiVersion: 'v1', kind: 'Secret', metadata: key, data }, cli.signal);
  else {
    const metadata = { resourceVersion: installed.resourceVersion };
    await objective.mergePatch(SECRETS, key, { metadata, data }, cli.signal);
  }
}

/** The file comes first, so that no data is ever encrypted with a key that exists only in the cluster. */
async function writeKeys(
  file: string,
  keys: Keyring['keys'],
  { clock, createPrivateFile }: CliContext,
): Promise<Keyring['keys'] | string> {
  const failure = await createPrivateFile(file, `# created: ${toRfc3339(clock.now())}\n${keyFileText(keys)}`);
  return failure === undefined ? keys : `${file} was not written (${failure})`;
}

const describeTrusted = ({ size }: ReadonlySet<string>): string =>
  size === 0
    ? ''
    : `\n${counted(size, 'verified recovery point')} from before can still be restored, and will stay unencrypted until pruned.`;

const create: Action = async (file, context) => {
  const { installed, operatorNamespace, cli } = context;
  // The operator may have been first. Its key then only lacks the file.
  const generated =
    typeof installed?.keyring === 'object' && installed.keyring.unsaved !== undefined
      ? installed.keyring
      : undefined;
  if (installed !== undefined && generated === undefined)
    return problem(
      `a recovery key is installed already. To change it, run ${cli.name} key rotate ${file}. To save a copy: kubectl -n ${operatorNamespace} get secret ${KEY_SECRET.name} -o jsonpath='{.data.key}' | base64 -d`,
    );
  const trusted = generated?.trusted ?? (await verifiedDigests(context.objective, context.cli.signal));
  const keys = await writeKeys(file, generated?.keys ?? [await generateKey()], cli);
  if (typeof keys === 'string')
    return problem(`${keys}. If it has a key already, run ${cli.name} key install ${file}`);
  await save({ keys, trusted }, context);
  return doneWithLine(
    `${generated ? `Saved the recovery key ${keys[0].id} that the operator created` : `Created the recovery key ${keys[0].id} and installed it`} in ${operatorNamespace}.\nKeep ${file} outside the clusters, for example in a password manager. If the objective cluster is lost, nothing can be restored without it.${describeTrusted(trusted)}`,
  );
};

const install: Action = async (file, context) => {
  const keyring = await readKeyFile(file, context.cli);
  if (typeof keyring === 'string') return problem(keyring);
  const before = context.installed?.keyring;
  const lost = typeof before === 'object' ? missingKeys(before, keyring) : [];
  if ((typeof before === 'string' || lost.length > 0) && context.replace !== true)
    return problem(
      `a different recovery key is installed${lost.length === 0 ? '' : ` (${lost.join(', ')})`}. Data encrypted with it cannot be read without it: make sure you have a copy, then pass --replace`,
    );
  const trusted =
    typeof before === 'object'
      ? before.trusted
      : await verifiedDigests(context.objective, context.cli.signal);
  await save({ ...keyring, trusted }, context);
  return doneWithLine(`The recovery key ${keyring.keys[0].id} is installed in ${context.operatorNamespace}.`);
};

/** The ways to give an installation its first key. */
export const FIRST_KEY_ACTIONS = { create, install };

const rotate: Action = async (file, context) => {
  const before = context.installed?.keyring ?? NO_KEY;
  if (typeof before === 'string') return problem(before);
  const keys = await writeKeys(file, [await generateKey(), ...before.keys], context.cli);
  if (typeof keys === 'string') return problem(`${keys}: choose a new file name`);
  await save({ keys, trusted: before.trusted }, context);
  return doneWithLine(
    `New recovery points use the key ${keys[0].id}. The mover copies each volume in full once.\nReplace your copies of the key with ${file}, which also has the earlier keys. They cannot read the new points.`,
  );
};

const trust: Action = async (digest, context) => {
  if (!isPointDigest(digest))
    return problem(`"${digest}" is not a digest: pass the sha256:… from the message that refused the point`);
  const before =
    context.installed?.keyring ??
    'no recovery key is installed, so unsigned recovery points are accepted already';
  if (typeof before === 'string') return problem(before);
  await save({ ...before, trusted: new Set([...before.trusted, digest]) }, context);
  return doneWithLine(`The unsigned recovery point ${digest} can now be restored.`);
};
