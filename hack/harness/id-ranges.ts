/**
 * Simulates OpenShift's security context constraints: each namespace gets a range of IDs, and a Pod with other IDs is
 * refused unless its ServiceAccount may use the constraint `privileged`.
 */
import { z } from 'zod';
import type { LabCluster } from '../lab/types.ts';
import { startControlLoop } from './control-loop.ts';
import { applyTo } from './csi-claims.ts';
import { untilEstablished } from './definitions.ts';
import { readPath } from './read.ts';

export const ID_RANGE = 'openshift.io/sa.scc.uid-range';
const SIZE = 10_000;
const CRD = 'securitycontextconstraints.security.openshift.io';
const NAME = 'id-ranges';
const ADMISSION = 'admissionregistration.k8s.io/v1';

const OBJECTS = [
  {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: CRD },
    spec: {
      group: 'security.openshift.io',
      scope: 'Cluster',
      names: { plural: 'securitycontextconstraints', kind: 'SecurityContextConstraints', singular: 'scc' },
      versions: [
        { name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object' } } },
      ],
    },
  },
  {
    apiVersion: ADMISSION,
    kind: 'ValidatingAdmissionPolicy',
    metadata: { name: NAME },
    spec: {
      matchConstraints: {
        resourceRules: [
          { apiGroups: [''], apiVersions: ['v1'], resources: ['pods'], operations: ['CREATE'] },
        ],
      },
      variables: [
        {
          name: 'first',
          expression: `int(namespaceObject.metadata.annotations['${ID_RANGE}'].split('/')[0])`,
        },
        {
          name: 'ids',
          expression: `[object.spec.?securityContext.?runAsUser, object.spec.?securityContext.?fsGroup]
            + (object.spec.containers + object.spec.?initContainers.orValue([])).map(c, c.?securityContext.?runAsUser)`,
        },
      ],
      validations: [
        {
          expression: `variables.ids.all(id, !id.hasValue() || (id.value() >= variables.first && id.value() < variables.first + ${SIZE}))
            || authorizer.serviceAccount(request.namespace, object.spec.serviceAccountName).group('security.openshift.io')
              .resource('securitycontextconstraints').namespace(request.namespace).name('privileged').check('use').allowed()`,
          message: 'unable to validate against any security context constraint',
        },
      ],
    },
  },
  {
    apiVersion: ADMISSION,
    kind: 'ValidatingAdmissionPolicyBinding',
    metadata: { name: NAME },
    spec: { policyName: NAME, validationActions: ['Deny'] },
  },
];

const namespacesSchema = z.object({
  items: z.array(
    z.object({
      metadata: z.object({ name: z.string(), annotations: z.record(z.string(), z.string()).default({}) }),
    }),
  ),
});

/** @param block different for each cluster, so that their ranges differ. @returns a function that ends it */
export async function enforceIdRanges(cluster: LabCluster, block: number): Promise<() => Promise<void>> {
  await applyTo(cluster, OBJECTS);
  await untilEstablished(cluster, [CRD]);
  let next = 1_000_000_000 + block * 100_000_000;
  const stop = startControlLoop(async () => {
    const { items } = namespacesSchema.parse(JSON.parse(await readPath(cluster, '/api/v1/namespaces')));
    for (const { metadata } of items.filter((item) => item.metadata.annotations[ID_RANGE] === undefined)) {
      next += SIZE;
      await cluster.kubectl(['annotate', `namespace/${metadata.name}`, `${ID_RANGE}=${next}/${SIZE}`]);
    }
  });
  return async () => {
    await stop();
    await cluster.kubectl(['delete', '-f', '-'], {
      input: JSON.stringify({ apiVersion: 'v1', kind: 'List', items: OBJECTS }),
    });
    await cluster.kubectl(['annotate', 'namespaces', '--all', `${ID_RANGE}-`]);
  };
}
