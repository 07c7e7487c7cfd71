/** Checks that the installed CRDs match this version. */

import { toCrd } from '../../api/crd.ts';
import { arrayAt, at, type Fields, fieldsAt, isFields, textAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { GROUP, VERSION } from '../../api/v1alpha1/common.ts';
import type { KindDefinition } from '../../api/v1alpha1/kind-definition.ts';
import { kinds } from '../../api/v1alpha1/kinds.ts';
import { counted, firstFew } from '../../domain/base/first-few.ts';
import { conditionOf } from '../../domain/objects/status.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { CRDS } from '../../system/kube/resource-types.ts';
import { type Finding, good } from './finding.ts';

const ABOUT = 'definitions';
const INSTALL = "upgrade the operator's Helm chart, which installs the CRDs";

/** @throws KubeError */
export async function checkCrds(objective: Cluster, signal: AbortSignal): Promise<readonly Finding[]> {
  const findings = await Promise.all(
    kinds.map(async (kind) => {
      const name = `${kind.plural}.${GROUP}`;
      return checkCrd(kind, name, await objective.get(CRDS, { name }, signal));
    }),
  );
  const wrong = findings.filter((finding) => finding !== undefined);
  return wrong.length > 0 ? wrong : [good(ABOUT, `${counted(kinds.length, 'CRD')} match this version`)];
}

function checkCrd(
  kind: KindDefinition,
  name: string,
  installed: KubeObject | undefined,
): Finding | undefined {
  if (installed === undefined)
    return { state: 'Wrong', about: ABOUT, message: `${name} is not installed`, remedy: INSTALL };
  if (conditionOf(installed, 'Established')?.status !== 'True') {
    const remedy = `see kubectl describe crd ${name}`;
    return { state: 'Wrong', about: ABOUT, message: `${name} is not established`, remedy };
  }
  const wanted = toCrd(kind);
  const expectedFields = wanted.kind === 'crd' ? fieldsOf(wanted.crd) : new Set<string>();
  const installedFields = fieldsOf(installed);
  const missing = [...expectedFields].filter((field) => !installedFields.has(field));
  if (missing.length > 0) {
    const message = `${name} is from an earlier version: it lacks ${firstFew(missing, 3)}`;
    return { state: 'Wrong', about: ABOUT, message, remedy: INSTALL };
  }
  const extraFields = [...installedFields].filter((field) => !expectedFields.has(field));
  return extraFields.length === 0
    ? undefined
    : {
        state: 'Look',
        about: ABOUT,
        message: `${name} is newer than this CLI: it has ${firstFew(extraFields, 3)}`,
        remedy: 'install the CLI version that matches the operator',
      };
}

/** Paths of all fields in a CRD, such as `spec.objectives.rpo`. */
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
  // Skip the fields that every Kubernetes object has.
  const { spec, status } = fieldsAt(version, 'schema', 'openAPIV3Schema', 'properties') ?? {};
  for (const [name, part] of Object.entries({ spec, status })) if (isFields(part)) visit(part, name);
  return paths;
}
