/** Whether the cluster knows Antipode's kinds as this version does. */

import { toCrd } from '../../api/crd.ts';
import { arrayAt, at, type Fields, fieldsAt, isFields, textAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { GROUP, VERSION } from '../../api/v1alpha1/common.ts';
import type { KindDefinition } from '../../api/v1alpha1/kind-definition.ts';
import { kinds } from '../../api/v1alpha1/kinds.ts';
import { counted } from '../../domain/counted.ts';
import { firstFew } from '../../domain/first-few.ts';
import type { Cluster } from '../../kube/cluster.ts';
import { CRDS } from '../../kube/resource-types.ts';
import { type Finding, good } from './finding.ts';

const ABOUT = 'definitions';
const INSTALL = 'upgrade the chart of the operator: it brings the definitions with it';

/** @throws KubeError */
export async function checkDefinitions(objective: Cluster, signal: AbortSignal): Promise<readonly Finding[]> {
  const findings = await Promise.all(
    kinds.map(async (kind) => {
      const name = `${kind.plural}.${GROUP}`;
      return judge(kind, name, await objective.get(CRDS, { name }, signal));
    }),
  );
  const wrong = findings.filter((finding) => finding !== undefined);
  return wrong.length > 0
    ? wrong
    : [good(ABOUT, `${counted(kinds.length, 'kind')} as this version has them`)];
}

function judge(kind: KindDefinition, name: string, installed: KubeObject | undefined): Finding | undefined {
  if (installed === undefined)
    return { state: 'Wrong', about: ABOUT, message: `${name} is not installed`, remedy: INSTALL };
  const established = arrayAt(installed, 'status', 'conditions').find(
    (condition) => textAt(condition, 'type') === 'Established',
  );
  if (textAt(established, 'status') !== 'True') {
    const remedy = `see kubectl describe crd ${name}`;
    return { state: 'Wrong', about: ABOUT, message: `${name} is not in force`, remedy };
  }
  const wanted = toCrd(kind);
  const known = wanted.kind === 'crd' ? fieldsOf(wanted.crd) : new Set<string>();
  const there = fieldsOf(installed);
  const missing = [...known].filter((field) => !there.has(field));
  if (missing.length > 0) {
    const message = `${name} is of an earlier version: it lacks ${firstFew(missing, 3)}`;
    return { state: 'Wrong', about: ABOUT, message, remedy: INSTALL };
  }
  const more = [...there].filter((field) => !known.has(field));
  return more.length === 0
    ? undefined
    : {
        state: 'Look',
        about: ABOUT,
        message: `${name} is of a later version than this program: it has ${firstFew(more, 3)}`,
        remedy: 'install the command line of the same version as the operator',
      };
}

/** Paths of all fields of a definition, `spec.objectives.rpo`. */
function fieldsOf(definition: object): ReadonlySet<string> {
  const version = arrayAt(definition, 'spec', 'versions').find((one) => textAt(one, 'name') === VERSION);
  const paths = new Set<string>();
  const visit = (schema: Fields | undefined, path: string): void => {
    if (schema === undefined) return;
    for (const [name, child] of Object.entries(fieldsAt(schema, 'properties') ?? {})) {
      const here = path === '' ? name : `${path}.${name}`;
      paths.add(here);
      if (isFields(child)) visit(child, here);
    }
    visit(fieldsAt(schema, 'items'), path);
    const values = at(schema, 'additionalProperties');
    if (isFields(values)) visit(values, path);
  };
  // What all objects have is not ours.
  const { spec, status } = fieldsAt(version, 'schema', 'openAPIV3Schema', 'properties') ?? {};
  for (const [name, part] of Object.entries({ spec, status })) if (isFields(part)) visit(part, name);
  return paths;
}
