/**
 * What Flux and Argo CD do to restored objects, and how they are suspended. A deployer is the Kustomization,
 * HelmRelease or Application that keeps objects in line with Git. Pure.
 */
import { arrayAt, at, type Fields, fieldsAt, numberAt, textAt } from '../../../api/fields.ts';
import { controllerOf, type KubeObject, refOf } from '../../../api/object.ts';
import { DESIRED_DIGEST_ANNOTATION, RECOVERY_POINT_ANNOTATION } from '../../../api/ownership.ts';
import { type Instant, laterBy, seconds, toRfc3339 } from '../../base/time.ts';
import { matchesWildcard } from '../../base/wildcard.ts';

// Argo CD's syncs and their hooks. A sync has no timeout by default, so in a fenced region one that needs a Pod waits
// until a move opens the region. It then applies the revision that it began with, and prunes all newer objects.

/** Only the sync that added it removes it. */
export const HOOK_FINALIZER = 'argocd.argoproj.io/hook-finalizer';

const isHook = ({ metadata: { annotations = {} } }: KubeObject): boolean =>
  'argocd.argoproj.io/hook' in annotations || 'helm.sh/hook' in annotations;

export const hasHadPods = (job: KubeObject): boolean =>
  ['active', 'succeeded', 'failed'].some((count) => (numberAt(job, 'status', count) ?? 0) > 0);

const isSyncing = (application: KubeObject): boolean => application['operation'] !== undefined;

const revisionsOf = (sync: unknown): string =>
  arrayAt(sync, 'revisions').join() || (textAt(sync, 'revision') ?? '');

/** Returns what the running sync would do after a move, if it does harm. */
function harmOfRunningSync(application: KubeObject): string | undefined {
  const sync = at(application, 'status', 'operationState', 'syncResult');
  if (!isSyncing(application) || sync === undefined) return undefined;
  if (revisionsOf(sync) !== revisionsOf(at(application, 'status', 'sync')))
    return `revert it and prune newer objects, because a sync of the earlier revision ${revisionsOf(sync)} is still running`;
  const hook = arrayAt(sync, 'resources').find(
    (entry) => textAt(entry, 'hookType') !== undefined && textAt(entry, 'hookPhase') === 'Running',
  );
  return hook === undefined
    ? undefined
    : `not update it while its sync waits for the hook ${textAt(hook, 'name')}, which a move may stop`;
}

export const DEPLOYER_GROUPS = {
  Kustomization: 'kustomize.toolkit.fluxcd.io',
  HelmRelease: 'helm.toolkit.fluxcd.io',
  Application: 'argoproj.io',
} as const;

/** An object of the recovery point, and its namesake in the target region. */
export interface Deployed {
  readonly captured: KubeObject;
  readonly existing: KubeObject | undefined;
}

const SKIP_RECONCILE = 'argocd.argoproj.io/skip-reconcile';

export const isSuspended = (deployer: KubeObject): boolean =>
  deployer.kind === 'Application'
    ? deployer.metadata.annotations?.[SKIP_RECONCILE] === 'true'
    : at(deployer, 'spec', 'suspend') === true;

/** The parts of a merge patch. An Application has no status subresource. */
interface DeployerPatch {
  readonly annotations?: Fields;
  readonly body?: Fields;
}

/** Argo CD's default for the longest delay of a periodic refresh. */
const REFRESH_JITTER = seconds(60);

/** Terminating the sync instead would need the Git server, and would turn off self-healing until the next commit. */
const withoutSync = (application: KubeObject, status: Fields): Fields =>
  isSyncing(application) ? { operation: null, status: { ...status, operationState: null } } : { status };

/**
 * Argo CD reads its annotation only when it queues work. A periodic refresh that is already queued still runs and
 * self-heals, unless `reconciledAt` shows that it is no longer due.
 */
export const suspension = (deployer: KubeObject, now: Instant): DeployerPatch =>
  deployer.kind === 'Application'
    ? {
        annotations: { [SKIP_RECONCILE]: 'true' },
        body: withoutSync(deployer, { reconciledAt: toRfc3339(laterBy(now, REFRESH_JITTER)) }),
      }
    : { body: { spec: { suspend: true } } };

/** An Application starts again from the newest commit. A sync that began despite the suspension is outdated by now. */
export const resumption = (deployer: KubeObject): DeployerPatch =>
  deployer.kind === 'Application'
    ? {
        annotations: { [SKIP_RECONCILE]: null, 'argocd.argoproj.io/refresh': 'normal' },
        ...(isSuspended(deployer) && { body: withoutSync(deployer, {}) }),
      }
    : { body: { spec: { suspend: null } } };

export const resumeCommand = ({ kind, metadata: { namespace, name } }: KubeObject): string =>
  kind === 'Application'
    ? `kubectl -n ${namespace} annotate applications.argoproj.io ${name} ${SKIP_RECONCILE}-`
    : `flux -n ${namespace} resume ${kind.toLowerCase()} ${name}`;

export const APPLICATION_SET = { group: DEPLOYER_GROUPS.Application, kind: 'ApplicationSet' } as const;

export function applicationSetOf(deployer: KubeObject): string | undefined {
  const owner = controllerOf(deployer);
  return owner?.kind === APPLICATION_SET.kind ? owner.name : undefined;
}

/**
 * An ApplicationSet resets the labels and annotations of its Applications, except for the exact keys that it preserves.
 * @returns the setting with which a suspension lasts, or undefined if it has it
 */
export function missingPreservedFields(set: KubeObject, label: string): string | undefined {
  const preserves = (field: string, key: string) =>
    arrayAt(set, 'spec', 'preservedFields', field).includes(key);
  return preserves('annotations', SKIP_RECONCILE) && preserves('labels', label)
    ? undefined
    : `add { annotations: [${SKIP_RECONCILE}], labels: [${label}] } to spec.preservedFields of the ApplicationSet ${set.metadata.name}, which would otherwise end the suspension`;
}

/** A region, as the deployers of one cluster refer to it. */
export interface Destination {
  /** Whether that cluster is the region itself. */
  readonly isLocal: boolean;
  readonly names: readonly string[];
}

const bare = (url: string): string => url.replace(/(:443)?\/*$/, '');

/** A management cluster also has the deployers of the other region, whose marks restored objects carry. */
export function deploysTo(deployer: KubeObject, { isLocal, names }: Destination): boolean {
  const isNamed = (name: string): boolean => names.map(bare).includes(bare(name));
  if (deployer.kind === 'Application') {
    const given = (field: string) => textAt(deployer, 'spec', 'destination', field) ?? '';
    const cluster = bare(given('server') || given('name'));
    return ['https://kubernetes.default.svc', 'in-cluster'].includes(cluster) ? isLocal : isNamed(cluster);
  }
  const config = at(deployer, 'spec', 'kubeConfig');
  const name = textAt(config, 'secretRef', 'name') ?? textAt(config, 'configMapRef', 'name');
  return name === undefined ? isLocal : [name, `${deployer.metadata.namespace}/${name}`].some(isNamed);
}

/**
 * Whether the deployer itself says that it deploys this object. A tracking label is not enough, because a tenant
 * could put the name of another team's deployer there.
 */
export function deploys(deployer: KubeObject, object: KubeObject): boolean {
  const { group, kind, namespace, name } = refOf(object);
  if (deployer.kind === 'Application')
    return (
      at(deployer, 'spec', 'destination', 'namespace') === namespace || isInApplication(deployer, object)
    );
  if (deployer.kind === 'HelmRelease')
    return (textAt(deployer, 'spec', 'targetNamespace') ?? deployer.metadata.namespace) === namespace;
  const id = [namespace, name, group, kind].join('_');
  return arrayAt(deployer, 'status', 'inventory', 'entries').some((entry) => textAt(entry, 'id') === id);
}

const isInApplication = (application: KubeObject, { kind, metadata }: KubeObject): boolean =>
  arrayAt(application, 'status', 'resources').some(
    (entry) =>
      textAt(entry, 'kind') === kind &&
      textAt(entry, 'namespace') === metadata.namespace &&
      textAt(entry, 'name') === metadata.name,
  );

export interface Interference {
  /** Completes "the Flux Kustomization flux-system/shop would …". */
  readonly effect: string;
  /** The setting of the deployer that prevents it. */
  readonly setting: string;
  /** Set if a suspension removes the cause, so that the deployer can be resumed after the move. */
  readonly endsWithSuspension?: true;
}

/** @param hasPvcs whether it tracks restored PVCs. Any sync that waits for the move can prune those afterwards. */
export function syncInterference(deployer: KubeObject, hasPvcs = false): Interference | undefined {
  const mayPrune = hasPvcs && at(deployer, 'operation', 'sync', 'prune') === true;
  const effect =
    harmOfRunningSync(deployer) ??
    (mayPrune ? 'be able to prune it, because a sync is still running' : undefined);
  const { namespace, name } = deployer.metadata;
  const setting = `repeat "argocd app terminate-op ${namespace}/${name}" until no sync is running`;
  return effect === undefined ? undefined : { effect, setting, endsWithSuspension: true };
}

/** Returns how the deployer, while it is not suspended, would undo the restore of an object. */
export function interferenceWith(
  deployer: KubeObject,
  { captured, existing }: Deployed,
): Interference | undefined {
  if (existing === undefined) return isPruned(deployer, captured) ? PRUNES : undefined;
  const field = stoppingField(captured, existing);
  if (field === undefined) return undefined;
  const setting = missingIgnoreRule(deployer, existing, `/spec/${field}`);
  return setting === undefined
    ? undefined
    : { effect: `stop it again, because Git sets spec.${field}`, setting };
}

const PRUNES: Interference = {
  effect: 'prune it, because it is not in its manifests',
  setting: 'set spec.syncPolicy.automated.prune: false',
};

const isAutomated = (application: KubeObject): boolean => {
  const automated = fieldsAt(application, 'spec', 'syncPolicy', 'automated');
  return automated !== undefined && automated['enabled'] !== false;
};

/** Flux prunes only what it has applied itself. Argo CD prunes whatever has its tracking mark and no owner. */
const isPruned = (deployer: KubeObject, object: KubeObject): boolean =>
  isAutomated(deployer) &&
  at(deployer, 'spec', 'syncPolicy', 'automated', 'prune') === true &&
  !isInApplication(deployer, object) &&
  !isHook(object) &&
  isTrackedAsItself(object) &&
  object.metadata.ownerReferences === undefined &&
  object.metadata.annotations?.['argocd.argoproj.io/sync-options']?.includes('Prune=false') !== true;

/** Argo CD ignores a tracking ID that an operator has copied from another object, or that names another namespace. */
const isTrackedAsItself = ({ kind, metadata: { namespace, name, annotations } }: KubeObject): boolean =>
  annotations?.['argocd.argoproj.io/tracking-id']?.endsWith(`/${kind}:${namespace}/${name}`) !== false;

export const isKeptStopped = ({ captured, existing }: Deployed): boolean =>
  existing !== undefined && stoppingField(captured, existing) !== undefined;

/** A restored copy has the tracking marks of the source, which do not show that anything deploys to the target. */
export const isDeployedInTarget = ({ existing }: Deployed): boolean =>
  existing !== undefined &&
  [RECOVERY_POINT_ANNOTATION, DESIRED_DIGEST_ANNOTATION].every(
    (name) => existing.metadata.annotations?.[name] === undefined,
  );

export const DEPLOYER_MANAGER = /^(kustomize-controller|helm-controller|argocd)/;

/** Returns the field with which a deployer keeps a workload stopped that the restore starts. */
function stoppingField(captured: KubeObject, existing: KubeObject): string | undefined {
  const isStopped = (object: KubeObject, field: string): boolean =>
    at(object, 'spec', field) === (field === 'replicas' ? 0 : true);
  const isFromGit = (field: string): boolean =>
    arrayAt(existing, 'metadata', 'managedFields').some(
      (entry) =>
        DEPLOYER_MANAGER.test(textAt(entry, 'manager') ?? '') &&
        at(entry, 'fieldsV1', 'f:spec', `f:${field}`) !== undefined,
    );
  return ['replicas', 'suspend'].find(
    (field) => isStopped(existing, field) && !isStopped(captured, field) && isFromGit(field),
  );
}

/** @returns undefined if the deployer leaves the field at this JSON pointer alone */
function missingIgnoreRule(deployer: KubeObject, object: KubeObject, pointer: string): string | undefined {
  const { group, kind } = refOf(object);
  if (deployer.kind === 'Application') {
    const isIgnored =
      arrayAt(deployer, 'spec', 'syncPolicy', 'syncOptions').includes('RespectIgnoreDifferences=true') &&
      arrayAt(deployer, 'spec', 'ignoreDifferences').some((rule) => ignoresField(rule, object, pointer));
    return isIgnored || !isAutomated(deployer)
      ? undefined
      : `add { group: ${group}, kind: ${kind}, jsonPointers: [${pointer}] } to its spec.ignoreDifferences and RespectIgnoreDifferences=true to its spec.syncPolicy.syncOptions`;
  }
  const isRelease = deployer.kind === 'HelmRelease';
  const correctsDrift = isRelease
    ? at(deployer, 'spec', 'driftDetection', 'mode') === 'enabled'
    : !isExemptFromFlux(object);
  const path = isRelease ? ['spec', 'driftDetection', 'ignore'] : ['spec', 'ignore'];
  const isIgnored = arrayAt(deployer, ...path).some(
    (rule) => arrayAt(rule, 'paths').includes(pointer) && isTarget(at(rule, 'target'), object),
  );
  return isIgnored || !correctsDrift
    ? undefined
    : `add { paths: [${pointer}], target: { kind: ${kind} } } to its ${path.join('.')}${isRelease ? '' : ` (before kustomize-controller 1.9, annotate the ${kind} with ${DEPLOYER_GROUPS.Kustomization}/ssa: IfNotPresent instead)`}`;
}

/** In Argo CD an omitted group is the core group, and only the group and the kind may have wildcards. */
function ignoresField(rule: unknown, object: KubeObject, pointer: string): boolean {
  const ref = refOf(object);
  return (
    (arrayAt(rule, 'jsonPointers').includes(pointer) ||
      arrayAt(rule, 'jqPathExpressions').some(
        (path) => String(path).trim().replace(/\?$/, '') === pointer.replaceAll('/', '.'),
      )) &&
    (['group', 'kind'] as const).every((field) => matchesWildcard(textAt(rule, field) ?? '', ref[field])) &&
    (['namespace', 'name'] as const).every((field) => ['', ref[field]].includes(textAt(rule, field) ?? ''))
  );
}

function isExemptFromFlux({ metadata }: KubeObject): boolean {
  const marks = { ...metadata.labels, ...metadata.annotations };
  const valueOf = (name: string) => marks[`${DEPLOYER_GROUPS.Kustomization}/${name}`]?.toLowerCase();
  return (
    valueOf('reconcile') === 'disabled' || valueOf('ssa') === 'ifnotpresent' || valueOf('ssa') === 'ignore'
  );
}

/** Understands alternatives, wildcards and `key=value` selectors. A rule with anything else counts as not matching. */
function isTarget(target: unknown, object: KubeObject): boolean {
  const ref = refOf(object);
  const isNamed = (['group', 'kind', 'namespace', 'name'] as const).every((field) =>
    (textAt(target, field) ?? '*')
      .replaceAll(/[()^$]/g, '')
      .split('|')
      .some((pattern) => matchesWildcard(pattern.replaceAll('.*', '*'), ref[field] ?? '')),
  );
  const isSelected = (selector: string, marks: Readonly<Record<string, string>> = {}): boolean =>
    (textAt(target, selector)?.split(',') ?? []).every((term) => {
      const [key = '', value] = term.trim().split(/==?/);
      return value !== undefined && marks[key] === value;
    });
  const { labels, annotations } = object.metadata;
  return isNamed && isSelected('labelSelector', labels) && isSelected('annotationSelector', annotations);
}
