/**
 * Previews a source region through a draft: a suspended scenario for which the operator reports what it would
 * replicate. A page has one draft at a time, and deletes it when it closes.
 */
import { useEffect, useRef, useState } from 'preact/hooks';
import type { DRScenarioSpec, DRScenarioStatus } from '../../../src/api/v1alpha1/dr-scenario.ts';
import { DRAFT_PREFIX } from '../../../src/api/v1alpha1/draft-name.ts';
import { elapsed, fromRfc3339, minutes } from '../../../src/domain/base/time.ts';
import type { GraphRecord } from '../../../src/domain/graph/render/record.ts';
import { graphOf } from '../../live/published.ts';
import { API, messageOf } from '../../live/requests.ts';
import { useLive, useWorld } from '../../live/use-live.ts';
import type { Live } from '../../live/world.ts';
import { partsOf } from '../../parts/names.ts';
import { type DraftSpec, draftSpecOf, type Form, formSpecOf } from './form.ts';

export interface PreviewResult {
  /** The spec that this result is for. */
  readonly spec: DraftSpec;
  readonly record: GraphRecord;
  readonly volumes: NonNullable<DRScenarioStatus['volumes']>;
  readonly warnings: readonly string[];
}

interface DraftPreview {
  readonly isLoading: boolean;
  /** The last result. It stays while a new preview is loading. */
  readonly found: PreviewResult | undefined;
  readonly problem: string | undefined;
}

interface Draft {
  readonly namespace: string;
  readonly name: string;
  readonly generation: number;
  readonly spec: DraftSpec;
}

/** @param spec undefined if no preview is needed yet */
function useDraftPreview(namespace: string, spec: DraftSpec | undefined): DraftPreview {
  const live = useLive();
  const { drafts } = useWorld();
  const [found, setFound] = useState<PreviewResult>();
  const [refusal, setRefusal] = useState<string>();
  const draft = useDraft(namespace, spec, setRefusal);
  useStaleDraftCleanup();

  const isRequested = draft !== undefined && JSON.stringify(draft.spec) === JSON.stringify(spec);
  const status = drafts.find((one) => one.name === draft?.name && one.namespace === namespace)?.status;
  const progress = isRequested ? progressOf(status, draft.generation) : undefined;
  const isPublished = progress?.kind === 'seen';
  useEffect(() => {
    if (!isPublished || draft === undefined) return;
    let isCurrent = true;
    void graphOf(live.fetch, draft).then((answer) => {
      if (!isCurrent) return;
      if (answer.kind === 'none') return setRefusal(answer.message);
      const { volumes = [], graph } = status ?? {};
      setFound({ spec: draft.spec, record: answer.record, volumes, warnings: graph?.warnings ?? [] });
    });
    return () => {
      isCurrent = false;
    };
  }, [isPublished, draft, live]);

  const problem = refusal ?? (progress?.kind === 'failed' ? progress.message : undefined);
  const isLoading =
    spec !== undefined && problem === undefined && (!isRequested || found?.spec !== draft.spec);
  return { isLoading, found, problem };
}

/** Drafts older than this were left by a page that lost its connection. */
const MAX_DRAFT_AGE = minutes(12 * 60);

function useStaleDraftCleanup(): void {
  const live = useLive();
  useEffect(() => {
    const { drafts, now } = live.world();
    for (const { namespace, name, status } of drafts) {
      const since = fromRfc3339(status.conditions?.[0]?.lastTransitionTime ?? '');
      if (since !== undefined && elapsed(since, now) > MAX_DRAFT_AGE) removeDraft(live, { namespace, name });
    }
  }, [live]);
}

/** Returns the draft as last written. Writes are serialised, so the last one wins. */
function useDraft(
  namespace: string,
  spec: DraftSpec | undefined,
  onRefusal: (message: string | undefined) => void,
): Draft | undefined {
  const live = useLive();
  const [draft, setDraft] = useState<Draft>();
  const last = useRef<Promise<Draft | undefined>>(Promise.resolve(undefined));
  const text = spec && JSON.stringify(spec);
  useEffect(() => {
    if (spec === undefined) return;
    onRefusal(undefined);
    last.current = last.current.then(async (before) => {
      try {
        const written = await writeDraft(live, before, namespace, spec);
        setDraft(written);
        return written;
      } catch (error) {
        onRefusal(messageOf(error));
        return before;
      }
    });
  }, [text, namespace, live]);
  useEffect(() => {
    const remove = (): void => void last.current.then((one) => one && removeDraft(live, one));
    addEventListener('pagehide', remove);
    return () => {
      removeEventListener('pagehide', remove);
      remove();
    };
  }, [live]);
  return draft;
}

/** @throws RefusedError */
async function writeDraft(
  live: Live,
  before: Draft | undefined,
  namespace: string,
  spec: DraftSpec,
): Promise<Draft> {
  if (before?.namespace === namespace) {
    // A merge patch keeps the fields that it omits, so `exclude` must be removed explicitly.
    const resources = { exclude: null, ...spec.resources };
    const { generation } = await live.patch('drscenarios', before, { spec: { ...spec, resources } });
    return { ...before, generation, spec };
  }
  if (before !== undefined) removeDraft(live, before);
  const metadata = { generateName: DRAFT_PREFIX, namespace };
  return { ...(await live.create('drscenarios', metadata, { ...spec, suspend: true })), spec };
}

/** Also works while the page is closing. Errors are ignored, because there is no page left to show them. */
function removeDraft({ fetch }: Live, { namespace, name }: Pick<Draft, 'namespace' | 'name'>): void {
  const request = { method: 'DELETE', keepalive: true, headers: { 'x-antipode': 'console' } };
  fetch(`${API}/namespaces/${namespace}/drscenarios/${name}`, request).catch(() => undefined);
}

export type Progress =
  | { readonly kind: 'waiting' }
  | { readonly kind: 'seen' }
  /** `message` comes from the operator. */
  | { readonly kind: 'failed'; readonly message: string };

/**
 * Decides whether the operator has finished the preview for a given generation of a draft.
 * @param status undefined until the watch has delivered the draft
 */
export function progressOf(status: DRScenarioStatus | undefined, generation: number): Progress {
  const { conditions = [], graph } = status ?? {};
  const refusal = conditions.find(
    (one) =>
      (one.type === 'Accepted' || one.type === 'Replicated') &&
      one.status === 'False' &&
      one.observedGeneration === generation,
  );
  if (refusal !== undefined) return { kind: 'failed', message: refusal.message };
  return graph?.observedGeneration === generation ? { kind: 'seen' } : { kind: 'waiting' };
}

export interface SourcePreview extends DraftPreview {
  /** The namespaces that can be selected. Undefined until they are known. */
  readonly available: readonly string[] | undefined;
}

/**
 * Previews the source region for steps 2 and 3: first its namespaces, then the content of the selected ones.
 * @param before the spec of the scenario being edited
 * @param depth `whole` also applies the exclusions
 */
export function useSourcePreview(
  form: Form,
  before: DRScenarioSpec | undefined,
  depth: 'nothing' | 'services' | 'whole',
): SourcePreview {
  const [listed, setListed] = useState<{ readonly region: string; readonly names: readonly string[] }>();
  const available = listed?.region === form.source ? listed.names : undefined;
  const isListing = available === undefined || form.namespaces.length === 0;
  const { resources, ...formSpec } = formSpecOf(form);
  const wanted = isListing
    ? { namespaces: [] }
    : depth === 'whole'
      ? resources
      : { namespaces: form.namespaces };
  const spec = draftSpecOf({ ...formSpec, resources: wanted }, before);
  const preview = useDraftPreview(form.namespace, depth === 'nothing' ? undefined : spec);
  const { found } = preview;
  const isList = found?.spec.resources.namespaces.length === 0;
  useEffect(() => {
    if (found === undefined || !isList) return;
    const names = found.record.units.map(({ id }) => partsOf(id).name);
    setListed({ region: found.record.sourceRegion, names });
  }, [found, isList]);
  return { ...preview, available, found: isList ? undefined : found };
}
