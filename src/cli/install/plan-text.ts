/** Shows what `install` will do: as a summary to confirm, or as manifests for GitOps. Pure. */

import { arrayAt, textAt } from '../../api/fields.ts';
import { type KubeObject, namespaceObject } from '../../api/object.ts';
import { API_VERSION } from '../../api/v1alpha1/common.ts';
import { isFenceAgent, MOVER_NAMESPACE } from '../../domain/objects/own-names.ts';
import { bucketOf } from '../../domain/objects/point-format/store-url.ts';
import { ANTIPODE_VERSION } from '../../system/version.ts';
import { yamlOf } from '../output/outcome.ts';
import { line } from '../output/table.ts';
import type { InstallOptions } from './options.ts';
import type { Plan, PlannedRegion, PlannedRelease } from './plan.ts';
import { changedValues, keptValues } from './values.ts';

/** A rule that stands for each group of permissions. */
const PERMISSIONS = [
  ['Role', 'list', 'secrets', 'read and create Secrets in its own namespace'],
  [
    'ClusterRole',
    'create',
    'drexecutions',
    "manage Antipode's resources, and write Services and ConfigMaps for scenarios",
  ],
  ['ClusterRole', 'list', '*', 'read every object, including Secrets'],
  ['ClusterRole', 'patch', '*', 'create and change objects in every namespace, to restore them'],
  ['ClusterRole', 'delete', '*', 'delete objects, to fence and fail back'],
  ['ClusterRole', 'delete', 'namespaces', 'delete the namespaces of its dry runs and DR tests'],
  ['ClusterRole', 'create', 'pods/exec', 'run commands in Pods'],
  ['ClusterRole', 'delete', 'persistentvolumes', 'read any volume, with mover Pods that run as root'],
  ['ClusterRole', 'escalate', 'clusterroles', 'grant any role, which is equivalent to cluster admin'],
] as const;

const permissionsOf = (objects: readonly KubeObject[]): readonly string[] =>
  PERMISSIONS.filter(([kind, verb, resource]) =>
    objects
      .flatMap((object) => (object.kind === kind ? arrayAt(object, 'rules') : []))
      .some((rule) => arrayAt(rule, 'verbs').includes(verb) && arrayAt(rule, 'resources').includes(resource)),
  ).map(({ 3: text }) => `may ${text}`);

export const releaseText = ({ name, namespace, installed, values, objects, ...release }: PlannedRelease) => ({
  text: `${installed === undefined ? 'install' : `upgrade ${installed.version} to`} ${ANTIPODE_VERSION}, Helm release ${namespace}/${name}`,
  details: [
    ...changedValues(installed && keptValues(installed), values).map((text) => `set ${text}`),
    ...permissionsOf(objects).map((text) =>
      installed === undefined || permissionsOf(release.earlierObjects).includes(text) ? text : `new: ${text}`,
    ),
    ...(objects.some(isFenceAgent) ? ['run the fence agent, which gets credentials for the bucket'] : []),
    ...(objects.some(({ metadata }) => metadata.name === MOVER_NAMESPACE)
      ? arrayAt(values, 'imagePullSecrets')
      : []
    ).map((one) => `copy the pull Secret to ${MOVER_NAMESPACE}/${textAt(one, 'name')}`),
  ],
});

const comment = (lines: readonly string[]): string => lines.map((text) => `# ${line(text)}\n`).join('');
const quoted = (word: string): string =>
  /^[\w@:/.,=-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;

function regionCommands({ name, options }: PlannedRegion): readonly (readonly string[])[] {
  const flags = Object.entries({
    context: options.context,
    'objective-context': options.objectiveContext,
    'operator-namespace': options.operatorNamespace,
    'service-account': options.serviceAccount,
    'service-account-namespace': options.serviceAccountNamespace,
    server: options.server,
    auth: options.auth,
    // No RegionHealth is printed for an identity, so the command creates all of it.
    ...(options.auth === 'identity' && {
      region: options.region,
      probe: options.probe,
      'failure-for': options.failureFor,
    }),
  }).flatMap(([flag, value]) => [value ?? []].flat().map((one) => `--${flag}=${one}`));
  const patch = JSON.stringify({ spec: { access: options.access } });
  const add = ['dr', 'region', 'add', name, ...flags];
  if (options.auth !== 'identity' || !options.access) return [add];
  const context = `--context=${options.objectiveContext}`;
  return [add, [context, 'patch', 'regionhealth', name, '--type=merge', '-p', patch]];
}

function credentialCommands(
  { operator: { site, namespace }, store = {}, regions }: Plan,
  options: InstallOptions,
): readonly string[] {
  const context = `--context=${site.context}`;
  const create = [context, '-n', namespace, 'create', 'secret', 'generic'];
  const secret = (name: string | undefined, keys: readonly string[]) =>
    name === undefined ? [] : [[...create, name, ...keys.map((key) => `--from-file=${key}=FILE`)]];
  const keys = store.s3
    ? ['accessKeyId', 'secretAccessKey']
    : [store.azure ? 'accountKey' : 'serviceAccountKey'];
  return [
    // Once the operator can reach the bucket, it would create a key itself.
    ['dr', 'key', 'create', options.key ?? 'recovery.key', context, `--operator-namespace=${namespace}`],
    ...secret(bucketOf(store)?.credentialsSecret, keys),
    ...secret(store.s3?.caSecret, ['ca.crt']),
    ...regions.flatMap(regionCommands),
  ].map((words) => `  kubectl ${words.map(quoted).join(' ')}`);
}

/** Contains no credentials. A comment has the commands that create them. */
export function manifestsText(plan: Plan, policy: KubeObject | undefined, options: InstallOptions): string {
  const documents = (objects: readonly KubeObject[]) =>
    objects.map((object) => `---\n${yamlOf(object)}`).join('');
  const regions = plan.regions
    .filter((region) => region.options.auth !== 'identity')
    .map(({ name, spec, existing }) => ({
      apiVersion: API_VERSION,
      kind: 'RegionHealth',
      metadata: { name },
      spec: existing?.['spec'] ?? spec,
    }));
  const resources = [
    namespaceObject(options.namespace),
    ...regions,
    ...[plan.absentRegion ?? [], policy ?? []].flat(),
  ];
  return plan.releases
    .filter(({ site }) => options.print === true || options.print === site.role)
    .flatMap(({ site, name, namespace, values, manifest }) => [
      comment([
        `Apply to ${site.context} with server-side apply. This is the Helm release ${namespace}/${name} with these values:`,
        ...yamlOf(values)
          .trimEnd()
          .split('\n')
          .map((text) => `  ${text}`),
        ...(site.role === 'objective'
          ? [
              'Once all clusters have their manifests, create the credentials:',
              ...credentialCommands(plan, options),
            ]
          : []),
      ]),
      documents([namespaceObject(namespace)]),
      manifest,
      documents(site.role === 'objective' ? resources : []),
    ])
    .join('');
}
