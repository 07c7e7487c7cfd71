/** The workloads, custom resources and volumes of one namespace. Each is selected unless it is excluded. */

import type { ComponentChildren } from 'preact';
import { firstFew } from '../../../src/domain/base/first-few.ts';
import type { GraphRecord } from '../../../src/domain/graph/render/record.ts';
import { Checkbox } from '../../parts/field.tsx';
import { partsOf, shortName } from '../../parts/names.ts';
import { Icon } from '../../parts/state.tsx';
import { GROUPS, leftOut, missing, type Service, withObjects } from './services.ts';

export interface Exclusions {
  readonly record: GraphRecord;
  readonly exclude: readonly string[];
  readonly onExclude: (exclude: readonly string[]) => void;
}

export function Services({ services, ...exclusions }: Exclusions & { services: readonly Service[] }) {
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
            {members.map(({ id }) => (
              <UnitChoice key={id} id={id} {...exclusions}>
                <bdi>{partsOf(id).name}</bdi> <span class="quiet">{partsOf(id).kind}</span>
              </UnitChoice>
            ))}
          </div>
        );
      })}
    </>
  );
}

type ChoiceProps = Exclusions & { readonly id: string; readonly children: ComponentChildren };

/** Includes or excludes all objects of a unit. */
export function UnitChoice({ id, record, exclude, onExclude, children }: ChoiceProps) {
  const isOut = leftOut(exclude);
  const choose = (isOn: boolean): void =>
    onExclude(withObjects(exclude, record.units.find((unit) => unit.id === id)?.objects ?? [], !isOn));
  return (
    <Checkbox class="choice-row" checked={!isOut(id)} onChange={choose}>
      <span>
        {children}
        {isOut(id) && <ExclusionNote by={missing(record, id, isOut)} />}
      </span>
    </Checkbox>
  );
}

/** Names the objects that depend on an excluded one. */
const ExclusionNote = ({ by }: { by: readonly string[] }) => (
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
