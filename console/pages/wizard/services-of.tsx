/** The workloads, custom resources and volumes of one namespace. Each is selected unless it is excluded. */

import { firstFew } from '../../../src/domain/base/first-few.ts';
import type { GraphRecord } from '../../../src/domain/graph/render/record.ts';
import { Checkbox } from '../../parts/field.tsx';
import { partsOf, shortName } from '../../parts/names.ts';
import { Icon } from '../../parts/state.tsx';
import { GROUPS, leftOut, missing, type Service, withObjects } from './services.ts';

interface ServicesProps {
  readonly services: readonly Service[];
  readonly record: GraphRecord;
  readonly exclude: readonly string[];
  readonly onExclude: (exclude: readonly string[]) => void;
}

export function Services({ services, record, exclude, onExclude }: ServicesProps) {
  const isOut = leftOut(exclude);
  if (services.length === 0)
    return <p class="quiet">This namespace has no workloads. Its other objects are replicated.</p>;
  return (
    <>
      {GROUPS.map((group) => {
        const members = services.filter((one) => one.group === group);
        if (members.length === 0) return null;
        return (
          <div key={group} role="group" aria-label={group}>
            <h3>{group}</h3>
            {members.map(({ id, objects }) => (
              <Checkbox
                key={id}
                class="choice-row"
                checked={!isOut(id)}
                onChange={(isOn) => onExclude(withObjects(exclude, objects, !isOn))}
              >
                <span>
                  <bdi>{partsOf(id).name}</bdi> <span class="quiet">{partsOf(id).kind}</span>
                  {isOut(id) && <ExclusionNote by={missing(record, id, isOut)} />}
                </span>
              </Checkbox>
            ))}
          </div>
        );
      })}
    </>
  );
}

/** Names the objects that depend on an excluded one. */
export const ExclusionNote = ({ by }: { by: readonly string[] }) => (
  <span class="reason">
    {by.length === 0 ? (
      'excluded'
    ) : (
      <>
        <Icon mark="warn" /> excluded, but needed by <bdi>{firstFew(by.map(shortName), 3)}</bdi>
      </>
    )}
  </span>
);
