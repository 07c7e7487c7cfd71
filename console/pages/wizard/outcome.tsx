/** The summary in the review step: replicated objects and PVCs, exclusions, the forecast and the changes. */

import type { DRScenarioSpec } from '../../../src/api/v1alpha1/dr-scenario.ts';
import { firstFew } from '../../../src/domain/base/first-few.ts';
import { groupBy } from '../../../src/domain/base/group-by.ts';
import { parseDuration } from '../../../src/domain/base/time.ts';
import { measuredDurations } from '../../../src/domain/executions/feasibility/durations.ts';
import { forecastFor } from '../../../src/domain/executions/feasibility/plan-forecast.ts';
import { EMPTY_GRAPH, planDiff } from '../../../src/domain/graph/diff/plan-diff.ts';
import type { ScenarioObject } from '../../../src/domain/records/scenario/facts.ts';
import { executionsOf } from '../../live/executions.ts';
import type { World } from '../../live/world.ts';
import { Fact, Facts } from '../../parts/facts.tsx';
import { DurationVsTarget } from '../../parts/figures.tsx';
import { count, partsOf } from '../../parts/names.ts';
import { Message } from '../../parts/notice.tsx';
import { Section } from '../../parts/section.tsx';
import { Pvcs } from '../scenario/pvcs.tsx';
import { textOf } from './amount.ts';
import { Changes } from './changes.tsx';
import type { Form } from './form.ts';
import { useCurrentGraph } from './use-current-graph.ts';
import type { PreviewResult } from './use-draft-preview.ts';

interface Props {
  readonly form: Form;
  readonly found: PreviewResult;
  readonly spec: DRScenarioSpec;
  readonly before: ScenarioObject | undefined;
  readonly world: World;
}

export function Outcome({ form, found: { record, volumes, warnings }, spec, before, world }: Props) {
  const present = useCurrentGraph(before);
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
      {before !== undefined && (
        <Changes spec={spec} before={before.spec} effect={effect} isKnown={present !== undefined} />
      )}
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
      {volumes.length > 0 && (
        <Pvcs volumes={volumes.map((volume) => ({ ...volume, transfers: [] }))} now={world.now} />
      )}
      <Section id="to-know" title="Notes">
        <ul class="plain-list">
          {notesOn(record, warnings).map((text) => (
            <li key={text}>
              <Message text={text} />
            </li>
          ))}
        </ul>
      </Section>
    </>
  );
}

/** `12 Secret, 9 ConfigMap`, the most frequent first. */
function kindsIn(objects: readonly { readonly key: string }[]): string {
  const sorted = [...groupBy(objects, ({ key }) => partsOf(key).kind)].toSorted(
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
