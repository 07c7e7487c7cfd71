/** The summary in the review step: replicated objects and PVCs, exclusions, the forecast and the changes. */

import type { DRScenarioSpec } from '../../../src/api/v1alpha1/dr-scenario.ts';
import { firstFew } from '../../../src/domain/base/first-few.ts';
import { parseDuration } from '../../../src/domain/base/time.ts';
import { measuredDurations } from '../../../src/domain/executions/feasibility/durations.ts';
import { forecastFor } from '../../../src/domain/executions/feasibility/forecast.ts';
import { specDiff } from '../../../src/domain/executions/protection/spec-diff.ts';
import { EMPTY_GRAPH, planDiff } from '../../../src/domain/graph/diff/plan-diff.ts';
import type { ScenarioObject } from '../../../src/domain/records/scenario/facts.ts';
import { executionsOf } from '../../live/executions.ts';
import type { World } from '../../live/world.ts';
import { DurationVsTarget, Fact, Facts } from '../../parts/figures.tsx';
import { count, partsOf } from '../../parts/names.ts';
import { Messages } from '../../parts/notice.tsx';
import { Section } from '../../parts/section.tsx';
import { useGraph } from '../graph/order.tsx';
import { Pvcs } from '../scenario/data.tsx';
import { textOf } from './amount.ts';
import type { Form } from './form.ts';
import type { PreviewResult } from './use-draft-preview.ts';

interface Props {
  readonly form: Form;
  readonly found: PreviewResult;
  readonly before: ScenarioObject | undefined;
  readonly world: World;
}

export function Outcome({ form, found: { record, volumes, warnings }, before, world }: Props) {
  const answer = useGraph(before ?? { ...form, status: {} });
  const present = answer?.kind === 'graph' ? answer.record : undefined;
  const hostnames = before?.spec.dns.records.map(({ hostname }) => hostname) ?? [];
  const journals =
    before === undefined ? [] : executionsOf(before, world.executions).map(({ status }) => status);
  const forecastIn = (region: string) => forecastFor(hostnames, measuredDurations(journals, region));
  const effect = planDiff(present ?? EMPTY_GRAPH, record, {
    before: forecastIn(before?.spec.recovery.region ?? form.recovery),
    after: forecastIn(form.recovery),
  });
  const { after: prediction } = effect.forecast;
  const isMeasured = prediction?.basis !== 'prior';
  return (
    <>
      {present !== undefined && <Objects title="newly protected" objects={effect.added} />}
      {present !== undefined && <Objects title="no longer protected" objects={effect.dropped} />}
      <Facts>
        <Fact
          term="Expected recovery time"
          note={isMeasured ? 'based on earlier executions' : 'estimated by kind until the first DR test'}
        >
          <DurationVsTarget value={prediction?.p95} target={parseDuration(textOf(form.rto) ?? '')} />
        </Fact>
        <Fact term="Replicated" note={kindsIn(record.objects)}>
          {count(record.objects.length, 'object')}
        </Fact>
      </Facts>
      {volumes.length > 0 && <Pvcs volumes={volumes.map((volume) => ({ ...volume, transfers: [] }))} />}
      <Section id="to-know" title="Notes">
        <Messages class="plain-list" texts={notesOn(record, warnings)} />
      </Section>
    </>
  );
}

/** `12 Secret, 9 ConfigMap`, the most frequent first. */
function kindsIn(objects: readonly { readonly key: string }[]): string {
  const sorted = [...Map.groupBy(objects, ({ key }) => partsOf(key).kind)].toSorted(
    ([, a], [, b]) => b.length - a.length,
  );
  const named = sorted.slice(0, 6).map(([kind, same]) => `${same.length} ${kind}`);
  return [...named, ...(sorted.length > 6 ? [`${sorted.length - 6} other kinds`] : [])].join(', ');
}

function notesOn(
  { leftOut, dangling, missingNamespaces }: PreviewResult['record'],
  warnings: readonly string[],
): readonly string[] {
  const byUser = leftOut.filter(({ reason }) => reason === 'ExcludedByUser').map(({ key }) => key);
  const missing = [...new Set(dangling.map(({ to }) => to))];
  return [
    ...(byUser.length === 0 ? [] : [`Excluded: ${firstFew(byUser, 10)}`]),
    ...(missing.length === 0 ? [] : [`Referenced, but missing: ${firstFew(missing, 10)}`]),
    ...(missingNamespaces.length === 0
      ? []
      : [`Namespaces that do not exist yet: ${missingNamespaces.join(', ')}`]),
    ...warnings,
    'Pods, finished Jobs and Events are not replicated: the recovery region creates its own',
    'Objects added to these namespaces later are replicated too',
  ];
}

/** The limit for each list. The remaining objects are only counted. */
const MAX_LISTED_OBJECTS = 20;

/** The fields that an edit changes. */
export function Changes({ spec, before }: Record<'spec' | 'before', DRScenarioSpec>) {
  const fields = specDiff(before, spec);
  return (
    <Section id="changes" title="Changes">
      {fields.length === 0 && <p class="empty">No changes yet.</p>}
      <ul class="plain-list">
        {fields.map((change) => (
          <li key={change.field}>
            <code>{change.field}</code>:{' '}
            <bdi>
              {change.kind === 'value'
                ? `${change.before ?? 'none'} → ${change.after ?? 'none'}`
                : [
                    ...change.added.map((text) => `+ ${text}`),
                    ...change.removed.map((text) => `− ${text}`),
                  ].join(', ')}
            </bdi>
          </li>
        ))}
      </ul>
    </Section>
  );
}

const Objects = ({ title, objects }: { title: string; objects: readonly { readonly key: string }[] }) =>
  objects.length === 0 ? null : (
    <details>
      <summary>
        {count(objects.length, 'object')} {title}
      </summary>
      <ul class="plain-list">
        {objects.slice(0, MAX_LISTED_OBJECTS).map(({ key }) => (
          <li key={key}>
            <bdi>{key}</bdi>
          </li>
        ))}
        {objects.length > MAX_LISTED_OBJECTS && <li>and {objects.length - MAX_LISTED_OBJECTS} more</li>}
      </ul>
    </details>
  );
