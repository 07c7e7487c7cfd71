/** Reads the single DRScenario or DRPolicy in a YAML file, as kubectl and the API server do. Errors name the field. */
import { YAMLException } from 'js-yaml';
import type { z } from 'zod';
import { arrayAt, type Fields, fieldsAt, isFields, pick, textAt, withoutNulls } from '../../api/fields.ts';
import { parseYaml } from '../../api/kubernetes-yaml.ts';
import type { KubeObject } from '../../api/object.ts';
import { API_VERSION } from '../../api/v1alpha1/common.ts';
import { type DRPolicySpec, drPolicyKind } from '../../api/v1alpha1/dr-policy.ts';
import { type DRScenarioSpec, drScenarioKind } from '../../api/v1alpha1/dr-scenario.ts';
import { parseResource } from '../../api/v1alpha1/parse.ts';
import type { CliContext } from '../context.ts';

export type ScenarioFile =
  | {
      readonly kind: 'scenario';
      /** As written, for the API server; with its namespace, without status. */
      readonly object: KubeObject;
      /** With defaults filled in. */
      readonly spec: DRScenarioSpec;
    }
  | Invalid;

const invalid = (message: string) => ({ kind: 'invalid', message }) as const;
type Invalid = ReturnType<typeof invalid>;

export interface PolicyFile {
  readonly kind: 'policy';
  readonly object: KubeObject;
  readonly spec: DRPolicySpec;
}

interface FileOptions {
  /** Of the file, for messages. */
  readonly name: string;
  /** Of the command line; must agree with the file's when both are given. */
  readonly namespace: string | undefined;
  /** The namespace if neither has one. */
  readonly fallback: string;
}

export function readScenarioFile(text: string, options: FileOptions): ScenarioFile {
  const read = readObject(text, drScenarioKind, options);
  return read.kind === 'invalid' ? read : { ...read, kind: 'scenario' };
}

/** A file with both kinds is planned as its scenario. */
export function readPlannedFile(text: string, options: FileOptions): ScenarioFile | PolicyFile {
  const documents = parseDocuments(text);
  if (typeof documents === 'string' || documents.some((one) => one['kind'] === drScenarioKind.kind))
    return readScenarioFile(text, options);
  if (!documents.some((one) => one['kind'] === drPolicyKind.kind))
    return lacks(options.name, 'DRScenario or DRPolicy', documents);
  const read = readObject(text, drPolicyKind, options);
  return read.kind === 'invalid' ? read : { ...read, kind: 'policy' };
}

function lacks(name: string, wanted: string, documents: readonly Fields[]): Invalid {
  const kinds = [...new Set(documents.flatMap((one) => textAt(one, 'kind') ?? []))].join(', ');
  return invalid(`${name} has no ${wanted}${kinds && `, only ${kinds}`}: check the file and its kind`);
}

function readObject<Spec>(
  text: string,
  { kind, ...schemas }: { readonly kind: string; readonly spec: z.ZodType<Spec>; readonly status: z.ZodType },
  { name, namespace, fallback }: FileOptions,
): { readonly kind: 'object'; readonly object: KubeObject; readonly spec: Spec } | Invalid {
  const documents = parseDocuments(text);
  if (typeof documents === 'string') return invalid(`${name}: ${documents}`);
  const [document, ...more] = documents.filter((one) => textAt(one, 'kind') === kind);
  if (document === undefined) return lacks(name, kind, documents);
  if (more.length > 0)
    return invalid(
      `${name} has ${more.length + 1} ${kind.replace(/y$/, 'ie')}s: plan them one at a time, each in its own file`,
    );
  const apiVersion = textAt(document, 'apiVersion');
  if (apiVersion !== API_VERSION)
    return invalid(`${name}: apiVersion: is ${apiVersion ?? 'missing'}, must be ${API_VERSION}`);
  const scenario = textAt(document, 'metadata', 'name');
  if (scenario === undefined || scenario === '') return invalid(`${name}: metadata.name: is missing`);
  const own = textAt(document, 'metadata', 'namespace');
  if (own !== undefined && namespace !== undefined && own !== namespace)
    return invalid(`${name}: metadata.namespace: is ${own}, but --namespace is ${namespace}`);
  const metadata = {
    name: scenario,
    namespace: own ?? namespace ?? fallback,
    // A file made by `kubectl get -o yaml` has an old resourceVersion and more, which the server would refuse.
    ...pick(fieldsAt(document, 'metadata'), ['labels', 'annotations']),
  };
  const object = { apiVersion, kind, metadata, spec: document['spec'] };
  const parsed = parseResource(object, schemas);
  return parsed.kind === 'invalid'
    ? invalid(`${name}: ${parsed.message}`)
    : { kind: 'object', object, spec: parsed.spec };
}

/** Reads a file that must hold the named scenario. The namespace defaults to the file's, and then to `default`. */
export async function loadScenarioFile(
  filename: string,
  { namespace, name }: { readonly namespace: string | undefined; readonly name: string },
  read: CliContext['read'],
): Promise<ScenarioFile> {
  const text = await read(filename);
  if (text === undefined) return invalid(`${filename} does not exist or cannot be read: pass -f FILE`);
  const file = readScenarioFile(text, { name: filename, namespace, fallback: 'default' });
  return file.kind === 'scenario' && file.object.metadata.name !== name
    ? invalid(`${filename} has the DRScenario ${file.object.metadata.name}, not ${name}`)
    : file;
}

/** All documents of the text, those of a List included. */
function parseDocuments(text: string): readonly Fields[] | string {
  try {
    return parseYaml(text)
      .map(withoutNulls)
      .flatMap((document) =>
        textAt(document, 'kind')?.endsWith('List') ? arrayAt(document, 'items') : [document],
      )
      .filter(isFields);
  } catch (error) {
    if (!(error instanceof YAMLException)) throw error;
    const { mark, reason } = error;
    return `is not valid YAML${mark === undefined ? '' : ` (line ${mark.line + 1})`}: ${reason}`;
  }
}
