/** What is copied and how, what is not, how long a recovery would take, and what that changes. */

import type { DRScenarioSpec } from '../../../src/api/v1alpha1/dr-scenario.ts';
import { firstFew } from '../../../src/domain/first-few.ts';
import type { ScenarioObject } from '../../../src/domain/overview/facts.ts';
import { parseDuration } from '../../../src/domain/time.ts';
import { executionsOf } from '../../live/executions.ts';
import type { World } from '../../live/world.ts';
import { Fact, Facts } from '../../parts/facts.tsx';
import { Against } from '../../parts/figures.tsx';
import { count, partsOf, withStop } from '../../parts/names.ts';
import { Section } from '../../parts/section.tsx';
import { Claims } from '../scenario/claims.tsx';
import { textOf } from './amount.ts';
import { Changes } from './changes.tsx';
import { effectOf } from './effect.ts';
import type { Form } from './form.ts';
import { usePresent } from './use-present.ts';
import type { Found } from './use-sight.ts';

interface Props {
  readonly form: Form;
  readonly found: Found;
  readonly spec: DRScenarioSpec;
  readonly before: ScenarioObject | undefined;
  readonly world: World;
}

export function Outcome({ form, found: { record, volumes, warnings }, spec, before, world }: Props) {
  const present = usePresent(before);
  const effect = effectOf({
    record,
    recovery: form.recovery,
    executions: before === undefined ? [] : executionsOf(before, world.executions),
    spec: before?.spec,
    before: present,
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
          term="Back within"
          note={
            isMeasured
              ? 'by what earlier recoveries took'
              : 'estimated by kind; measured from the first test on'
          }
        >
          <Against value={prediction?.p95} target={parseDuration(textOf(form.rto) ?? '')} />
        </Fact>
        <Fact term="Copied" note={kindsIn(record.objects)}>
          {count(record.objects.length, 'object')}
        </Fact>
      </Facts>
      {volumes.length > 0 && (
        <Claims volumes={volumes.map((volume) => ({ ...volume, transfers: [] }))} now={world.now} />
      )}
      <Section id="to-know" title="To know">
        <ul class="plain-list">
          {remarksOn(record, warnings).map((text) => (
            <li key={text}>
              <bdi>{withStop(text)}</bdi>
            </li>
          ))}
        </ul>
      </Section>
    </>
  );
}

/** `12 Secret, 9 ConfigMap`, the most frequent first. */
function kindsIn(objects: readonly { readonly key: string }[]): string {
  const numbers = new Map<string, number>();
  for (const { key } of objects) numbers.set(partsOf(key).kind, (numbers.get(partsOf(key).kind) ?? 0) + 1);
  const sorted = [...numbers].toSorted(([, a], [, b]) => b - a);
  const named = sorted.slice(0, 6).map(([kind, n]) => `${n} ${kind}`);
  return [...named, ...(sorted.length > 6 ? [`${sorted.length - 6} other kinds`] : [])].join(', ');
}

function remarksOn(
  { leftOut, dangling, missingNamespaces }: Found['record'],
  warnings: readonly string[],
): readonly string[] {
  const byUser = leftOut.filter(({ reason }) => reason === 'ExcludedByUser').map(({ key }) => key);
  const unfound = [...new Set(dangling.map(({ to }) => to))];
  return [
    ...(byUser.length === 0 ? [] : [`Left out: ${firstFew(byUser, 10)}`]),
    ...(unfound.length === 0 ? [] : [`Referred to, and not there: ${firstFew(unfound, 10)}`]),
    ...(missingNamespaces.length === 0 ? [] : [`Not there yet: namespace ${missingNamespaces.join(', ')}`]),
    ...warnings,
    'Pods, finished Jobs and Events are not copied: the recovery region makes its own',
    'What is added to these namespaces later is copied too',
  ];
}
