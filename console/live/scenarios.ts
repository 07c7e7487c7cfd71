/** Creates, updates and deletes DRScenarios with the user's permissions. Errors carry the API server's message. */

import { z } from 'zod';
import { API_VERSION } from '../../src/api/v1alpha1/common.ts';
import { drScenarioKind } from '../../src/api/v1alpha1/dr-scenario.ts';
import { DRAFT_PREFIX } from '../../src/api/v1alpha1/draft-name.ts';
import { RUNS_IN_ANNOTATION } from '../../src/api/v1alpha1/placement.ts';
import { API, type Fetch, post, write } from './requests.ts';

const written = z.object({ metadata: z.object({ name: z.string(), generation: z.int() }) });
/** The name and generation of an object after a write. */
export type Written = z.infer<typeof written>['metadata'];

/** Each function but `removeDraft` throws RefusedError. */
export function scenarios(fetch: Fetch) {
  const pathOf = (namespace: string) => `${API}/namespaces/${namespace}/drscenarios`;
  const create = async (namespace: string, metadata: object, spec: object): Promise<Written> => {
    const object = { apiVersion: API_VERSION, kind: drScenarioKind.kind, metadata, spec };
    return written.parse(await post(fetch, pathOf(namespace), object)).metadata;
  };
  return {
    create: (namespace: string, name: string, spec: object) => create(namespace, { name, namespace }, spec),
    /** Creates a suspended scenario with a generated name, to preview a source region. */
    createDraft: (namespace: string, spec: object) =>
      create(namespace, { generateName: DRAFT_PREFIX, namespace }, { ...spec, suspend: true }),
    /** @param spec the fields that change */
    change: async (namespace: string, name: string, spec: object) =>
      written.parse(await write(fetch, 'PATCH', `${pathOf(namespace)}/${name}`, { spec })).metadata,
    /** Requests `region` as the active region, like `kubectl dr open`. */
    activate: (namespace: string, name: string, region: string, epoch: number) =>
      write(fetch, 'PATCH', `${pathOf(namespace)}/${name}`, {
        metadata: { annotations: { [RUNS_IN_ANNOTATION]: `${region}@${epoch}` } },
      }),
    /** Also works while the page is closing. Errors are ignored, because there is no page left to show them. */
    removeDraft: (namespace: string, name: string): void => {
      const request = { method: 'DELETE', keepalive: true, headers: { 'x-antipode': 'console' } };
      fetch(`${pathOf(namespace)}/${name}`, request).catch(() => undefined);
    },
  };
}
