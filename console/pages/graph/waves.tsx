/** The graph as a list of units by wave. It has the same content as the diagram, and fits narrow screens. */
import type { ComponentChildren } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import { byWave } from '../../../src/domain/graph/render/record.ts';
import { count, partsOf } from '../../parts/names.ts';
import { Reasons } from './reasons.tsx';
import { useFocusOn, type ViewProps } from './use-choice.ts';

/** With more units than this, the waves start collapsed. */
const MAX_EXPANDED_UNITS = 60;

export function Waves({ record, matches, choice }: ViewProps) {
  const waves = useMemo(() => byWave(record), [record]);
  const path = useMemo(() => new Set(record.longestPath), [record]);
  const root = useFocusOn(choice.wanted);
  const areFew = (matches?.size ?? record.units.length) <= MAX_EXPANDED_UNITS;
  return (
    <div class="waves" ref={root}>
      {waves.map((all, i) => {
        const units = all.filter((id) => id === choice.unit || (matches?.has(id) ?? true));
        return units.length === 0 ? null : (
          <Wave
            key={`${i} ${areFew}`}
            title={`Wave ${i + 1}: ${count(units.length, 'unit')}`}
            isOpenAtFirst={areFew}
            hasChosen={units.includes(choice.unit ?? '')}
          >
            {() =>
              units.map((id) => (
                <Unit key={id} id={id} isOnPath={path.has(id)} record={record} choice={choice} />
              ))
            }
          </Wave>
        );
      })}
    </div>
  );
}

interface WaveProps {
  readonly title: string;
  readonly isOpenAtFirst: boolean;
  readonly hasChosen: boolean;
  /** Rendered only while the wave is expanded. */
  readonly children: () => ComponentChildren;
}

function Wave({ title, isOpenAtFirst, hasChosen, children }: WaveProps) {
  const [isOpen, setOpen] = useState(isOpenAtFirst);
  const isShown = isOpen || hasChosen;
  return (
    <details open={isShown} onToggle={({ currentTarget }) => setOpen(currentTarget.open)}>
      <summary>{title}</summary>
      {isShown && <ul>{children()}</ul>}
    </details>
  );
}

interface UnitProps extends Omit<ViewProps, 'matches'> {
  readonly id: string;
  readonly isOnPath: boolean;
}

function Unit({ id, isOnPath, record, choice }: UnitProps) {
  const { kind, name } = partsOf(id);
  const isChosen = id === choice.unit;
  return (
    <li class={isChosen ? 'chosen' : undefined}>
      <button
        type="button"
        class={`unit ${isOnPath ? 'on-path' : ''}`}
        data-unit={id}
        aria-expanded={isChosen}
        onClick={() => choice.choose(isChosen ? undefined : id)}
      >
        <b>{name}</b> <span>{kind}</span>
        {isOnPath && <span class="hidden">, on the slowest path</span>}
      </button>
      {isChosen && <Reasons record={record} unit={id} onChoose={choice.choose} />}
    </li>
  );
}
