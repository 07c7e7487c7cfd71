/** The dependencies that are included with the selection, each with the first reason. */
import { Checkbox } from '../../parts/field.tsx';
import { count, shortName } from '../../parts/names.ts';
import { Section } from '../../parts/section.tsx';
import { leftOut, withObjects } from './exclusions.ts';
import { missing, type Support, supportIn } from './services.ts';
import { ExclusionNote } from './services-of.tsx';
import type { PreviewResult } from './use-draft-preview.ts';

/** The scenario's graph shows all of them. */
const MAX_LISTED = 200;

interface Props {
  readonly found: PreviewResult | undefined;
  readonly exclude: readonly string[];
  readonly onExclude: (exclude: readonly string[]) => void;
}

export function Supporting({ found, exclude, onExclude }: Props) {
  if (found === undefined)
    return (
      <Section id="support" title="Included dependencies">
        <p class="empty">Select a namespace to see its dependencies and why each is included.</p>
      </Section>
    );
  const { record } = found;
  const isOut = leftOut(exclude);
  const all = supportIn(record, isOut);
  const objects = new Map(record.units.map((unit) => [unit.id, unit.objects]));
  return (
    <Section
      id="support"
      title="Included dependencies"
      aside={<span class="quiet">{count(all.length, 'resource')}</span>}
    >
      <ul class="found">
        {all.slice(0, MAX_LISTED).map(({ id, ...support }) => (
          <li key={id}>
            <Checkbox
              class="choice-row"
              checked={!isOut(id)}
              onChange={(isOn) => onExclude(withObjects(exclude, objects.get(id) ?? [], !isOn))}
            >
              <span>
                <bdi>{shortName(id)}</bdi>{' '}
                {isOut(id) ? <ExclusionNote by={missing(record, id, isOut)} /> : <Reason {...support} />}
              </span>
            </Checkbox>
          </li>
        ))}
      </ul>
      {all.length > MAX_LISTED && <p class="quiet">And {all.length - MAX_LISTED} more.</p>}
    </Section>
  );
}

const Reason = ({ by, others }: Omit<Support, 'id'>) => (
  <span class="reason">
    {by === undefined ? (
      'is in a selected namespace'
    ) : (
      <>
        needed by <bdi>{shortName(by.object)}</bdi>
        {by.field !== '' && (
          <>
            {' '}
            (<code>{by.field}</code>)
          </>
        )}
        {others > 0 && ` and ${others} more`}
      </>
    )}
  </span>
);
