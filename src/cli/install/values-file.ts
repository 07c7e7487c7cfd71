/** Reads a values file as Helm does. Pure. */
import { YAMLException } from 'js-yaml';
import { type Fields, isFields } from '../../api/fields.ts';
import { parseYaml } from '../../api/kubernetes-yaml.ts';
import { InstallError } from './error.ts';
import { mergeValues } from './values.ts';

/** @throws InstallError */
export function parseValuesFile(file: string, text: string): Fields {
  try {
    const documents = parseYaml(text).map((document) => document ?? {});
    if (documents.every(isFields)) return mergeValues(...documents);
  } catch (error) {
    throw error instanceof YAMLException
      ? new InstallError(`--values ${file} is not valid YAML: ${error.message}`)
      : error;
  }
  throw new InstallError(`--values ${file} is not a map of chart values: write KEY: VALUE`);
}
