/** The wizard's form: its validation, and its conversion to a DRScenario. Pure. */
import { API_VERSION, dnsLabel } from '../../../src/api/v1alpha1/common.ts';
import {
  conciseSpec,
  type DRScenarioSpec,
  drScenarioKind,
  drScenarioSpec,
} from '../../../src/api/v1alpha1/dr-scenario.ts';
import type { VolumesSpec } from '../../../src/api/v1alpha1/dr-scenario-volumes.ts';
import { matchesWildcard } from '../../../src/domain/base/wildcard.ts';
import type { RegionObject, ScenarioObject } from '../../../src/domain/records/scenario/facts.ts';
import { type Amount, amountOf, lengthOf, textOf } from './amount.ts';
import type { Answer } from './pvc-questions.ts';

export interface Form {
  /** The name and namespace of the DRScenario. */
  readonly name: string;
  readonly namespace: string;
  readonly rpo: Amount;
  readonly rto: Amount;
  readonly source: string;
  readonly recovery: string;
  /** The namespaces to protect in the source region. */
  readonly namespaces: readonly string[];
  /** The objects to exclude from those namespaces. */
  readonly exclude: readonly string[];
  /** By `namespace/name` of the PVC. */
  readonly answers: Readonly<Record<string, Answer>>;
}
export type Field = Exclude<keyof Form, 'answers'>;

export const emptyForm = (namespace: string): Form => ({
  name: '',
  namespace,
  rpo: { number: '5', unit: 'minutes' },
  rto: { number: '15', unit: 'minutes' },
  source: '',
  recovery: '',
  namespaces: [],
  exclude: [],
  answers: {},
});

/** The name of a new scenario follows its first namespace, until the user enters another. */
export function withNameFollowing(before: Form, after: Form): Form {
  const isFollowing = before.name === (before.namespaces[0] ?? '') && after.name === before.name;
  return isFollowing ? { ...after, name: after.namespaces[0] ?? '' } : after;
}

/** The session's namespace if a region admits its scenarios, and otherwise one that is admitted. */
export function startingNamespace(own: string, regions: readonly RegionObject[]): string {
  const admitted = regions.flatMap(({ status }) => status.scenariosIn ?? []);
  if (admitted.some((pattern) => matchesWildcard(pattern, own))) return own;
  return admitted.includes('dr') ? 'dr' : (admitted.find((name) => !name.includes('*')) ?? own);
}

export const formOf = ({ namespace, name, spec }: ScenarioObject): Form => ({
  name,
  namespace,
  rpo: amountOf(spec.objectives.rpo),
  rto: amountOf(spec.objectives.rto),
  source: spec.source.region,
  recovery: spec.recovery.region,
  namespaces: spec.resources.namespaces,
  exclude: spec.resources.exclude ?? [],
  answers: {},
});

/** The regions that can be a source or a target. The objective cluster's region cannot, as it must outlive both. */
export const eligible = (regions: readonly RegionObject[]): readonly RegionObject[] =>
  regions.filter(({ status }) => status.objective !== true).toSorted((a, b) => a.name.localeCompare(b.name));

/** The limits of the CRD schema. */
const [MAX_NAMESPACES, MAX_EXCLUDED, MAX_NAME_LENGTH] = [64, 256, 52];

export type Problems = Readonly<Partial<Record<Field, string>>>;

/** @param taken the existing scenarios, except the one being edited */
export function problemsOf(
  form: Form,
  taken: readonly Pick<ScenarioObject, 'namespace' | 'name'>[],
): Problems {
  const { name, namespace, source, recovery, namespaces, exclude } = form;
  const all: Readonly<Record<Field, string | undefined>> = {
    rpo: amountProblem(form.rpo),
    rto: amountProblem(form.rto),
    source: source === '' ? 'Choose the region where the application runs.' : undefined,
    recovery:
      recovery === ''
        ? 'Choose the region to recover to.'
        : recovery === source
          ? `The application runs in ${source}: choose another region.`
          : undefined,
    namespace: nameProblem(namespace, 'team-a', 63),
    namespaces:
      namespaces.length === 0
        ? 'Choose at least one namespace.'
        : namespaces.length > MAX_NAMESPACES
          ? `At most ${MAX_NAMESPACES} namespaces: create several scenarios.`
          : undefined,
    exclude:
      exclude.length > MAX_EXCLUDED
        ? `At most ${MAX_EXCLUDED} objects can be excluded by name, and ${exclude.length} are selected: exclude whole kinds with excludeKinds in the manifest.`
        : undefined,
    name:
      nameProblem(name, 'shop', MAX_NAME_LENGTH) ??
      (taken.some((one) => one.name === name && one.namespace === namespace)
        ? `Scenario ${name} already exists in namespace ${namespace}.`
        : undefined),
  };
  return Object.fromEntries(Object.entries(all).filter(([, text]) => text !== undefined));
}

const amountProblem = (amount: Amount): string | undefined =>
  lengthOf(amount) === undefined ? 'Enter a number above zero, such as 5.' : undefined;

function nameProblem(name: string, example: string, maxLength: number): string | undefined {
  if (name === '') return `Enter a name, such as ${example}.`;
  if (name.length > maxLength) return `At most ${maxLength} characters; this name has ${name.length}.`;
  return dnsLabel.safeParse(name).success
    ? undefined
    : `Lower-case letters, digits and -, such as ${example}.`;
}

/** The part of a DRScenario spec that the form sets. */
export interface FormSpec {
  readonly source: { readonly region: string };
  readonly recovery: { readonly region: string };
  readonly objectives: { readonly rpo: string; readonly rto: string };
  readonly resources: { readonly namespaces: readonly string[]; readonly exclude?: readonly string[] };
  readonly replication?: { readonly volumes: Partial<VolumesSpec> };
}

export const formSpecOf = (
  { source, recovery, rpo, rto, namespaces, exclude }: Form,
  volumes?: Partial<VolumesSpec>,
): FormSpec => ({
  ...(volumes && { replication: { volumes } }),
  source: { region: source },
  recovery: { region: recovery },
  objectives: { rpo: textOf(rpo) ?? '', rto: textOf(rto) ?? '' },
  resources: { namespaces, ...(exclude.length === 0 ? {} : { exclude }) },
});

/** The full spec. Fields that the form does not set are preserved. @param before undefined for a new scenario */
export function specOf(formSpec: FormSpec, before: DRScenarioSpec | undefined): DRScenarioSpec {
  if (before === undefined) return drScenarioSpec.parse(formSpec);
  const { exclude: _exclude, ...resources } = before.resources;
  return drScenarioSpec.parse({
    ...before,
    ...formSpec,
    resources: { ...resources, ...formSpec.resources },
    replication: { ...before.replication, ...formSpec.replication },
    suspend: false,
  });
}

/** The spec of a draft: only the fields that decide what is replicated and how, without notifications or DNS. */
export interface DraftSpec extends Omit<FormSpec, 'replication'> {
  readonly dependencies?: DRScenarioSpec['dependencies'];
  readonly replication?: DRScenarioSpec['replication'];
}

export function draftSpecOf(
  formSpec: Omit<FormSpec, 'replication'>,
  before: DRScenarioSpec | undefined,
): DraftSpec {
  if (before === undefined) return formSpec;
  const { exclude: _exclude, ...resources } = before.resources;
  const { dependencies, replication } = before;
  return {
    ...formSpec,
    resources: { ...resources, ...formSpec.resources },
    dependencies,
    replication: { ...replication, hooks: [] },
  };
}

/** Builds a merge patch, because someone else may have changed other fields in the meantime. */
export function patchOf(before: FormSpec, after: FormSpec): object {
  const known: Readonly<Record<string, unknown>> = { ...before };
  const changed = Object.entries(after).filter(
    ([field, value]) => JSON.stringify(known[field]) !== JSON.stringify(value),
  );
  return {
    ...Object.fromEntries(changed),
    // A merge patch keeps the fields that it omits, so `exclude` must be removed explicitly.
    ...(changed.some(([field]) => field === 'resources')
      ? { resources: { exclude: null, ...after.resources } }
      : {}),
    suspend: false,
  };
}

export const manifestOf = ({ name, namespace }: Form, spec: DRScenarioSpec): object => ({
  apiVersion: API_VERSION,
  kind: drScenarioKind.kind,
  metadata: { name, namespace },
  spec: conciseSpec(spec),
});
