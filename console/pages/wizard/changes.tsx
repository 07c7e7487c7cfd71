/** Previews the effect of editing a scenario. */
import type { DRScenarioSpec } from '../../../src/api/v1alpha1/dr-scenario.ts';
import { specDiff } from '../../../src/domain/executions/protection/spec-diff.ts';
import type { PlanDiff } from '../../../src/domain/graph/diff/plan-diff.ts';
import { count } from '../../parts/names.ts';
import { Section } from '../../parts/section.tsx';

/** The limit for each list. The remaining objects are only counted. */
const MAX_LISTED_OBJECTS = 20;

interface Props {
  readonly spec: DRScenarioSpec;
  readonly before: DRScenarioSpec;
  readonly effect: PlanDiff;
  /** Whether the currently protected objects are known. */
  readonly isKnown: boolean;
}

export function Changes({ spec, before, effect: { added, dropped }, isKnown }: Props) {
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
      {isKnown && (
        <>
          <Objects title="newly protected" keys={added.map(({ key }) => key)} />
          <Objects title="no longer protected" keys={dropped.map(({ key }) => key)} />
        </>
      )}
    </Section>
  );
}

const Objects = ({ title, keys }: { title: string; keys: readonly string[] }) =>
  keys.length === 0 ? null : (
    <details>
      <summary>
        {count(keys.length, 'object')} {title}
      </summary>
      <ul class="plain-list">
        {keys.slice(0, MAX_LISTED_OBJECTS).map((key) => (
          <li key={key}>
            <bdi>{key}</bdi>
          </li>
        ))}
        {keys.length > MAX_LISTED_OBJECTS && <li>and {keys.length - MAX_LISTED_OBJECTS} more</li>}
      </ul>
    </details>
  );
