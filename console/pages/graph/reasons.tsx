/** The details of the selected unit: dependencies with their reasons, dependents and objects, as in `antipode graph`. */

import type { ComponentChildren } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import { type Evidence, type GraphRecord, wavesOf } from '../../../src/domain/graph/render/record.ts';
import { keyShortener } from '../../../src/domain/graph/render/text.ts';
import { keysOf, ruleText } from '../../../src/domain/graph/render/tree.ts';
import { NAMESPACE_RULE } from '../../../src/domain/graph/types.ts';
import { Button } from '../../parts/button.tsx';

interface Props {
  readonly record: GraphRecord;
  readonly unit: string;
  readonly onChoose: (unit: string) => void;
}

function aboutUnit(record: GraphRecord, id: string) {
  const objects = record.units.find((unit) => unit.id === id)?.objects ?? [];
  return {
    needs: record.edges.filter(({ from }) => from === id),
    neededBy: record.edges.filter(({ to }) => to === id).map(({ from }) => from),
    objects,
    /** References from the unit's objects to objects that do not exist in the source region. */
    lacks: record.dangling.filter(({ from }) => objects.includes(from)),
    /** The earliest wave of every unit, starting at 1. */
    waves: wavesOf(record),
  };
}

export function Reasons({ record, unit, onChoose }: Props) {
  const short = useMemo(() => keyShortener(keysOf(record)), [record]);
  const { needs, neededBy, objects, lacks, waves } = useMemo(() => aboutUnit(record, unit), [record, unit]);
  const link = (id: string) => (
    <>
      <Button variant="plain" onClick={() => onChoose(id)}>
        {short(id)}
      </Button>{' '}
      <span class="quiet">(wave {waves.get(id) ?? '?'})</span>
    </>
  );
  return (
    <div class="reasons">
      <h3>{short(unit)}</h3>
      <p class="quiet">Wave {waves.get(unit)}: it starts as soon as its dependencies are ready.</p>
      <ShortList title="Depends on" none="Nothing: it can start immediately." key={`needs ${unit}`}>
        {needs.map(({ to, because }) => (
          <li key={to}>
            {link(to)}
            <Because unit={unit} evidence={because} short={short} />
          </li>
        ))}
      </ShortList>
      <ShortList title="Required by" none="Nothing." key={`needed ${unit}`}>
        {neededBy.map((id) => (
          <li key={id}>{link(id)}</li>
        ))}
      </ShortList>
      <ShortList title="Objects" none="" key={`objects ${unit}`}>
        {objects.map((key) => (
          <li key={key}>{short(key)}</li>
        ))}
      </ShortList>
      {lacks.length > 0 && (
        <ShortList title="Referenced, but missing in the source region" none="" key={`lacks ${unit}`}>
          {lacks.map((reference) => (
            <li key={`${reference.to} ${reference.field}`}>
              {short(reference.to)}
              <Because unit={unit} evidence={[reference]} short={short} />
            </li>
          ))}
        </ShortList>
      )}
    </div>
  );
}

interface BecauseProps {
  readonly unit: string;
  readonly evidence: readonly Evidence[];
  readonly short: (key: string) => string;
}

function Because({ unit, evidence, short }: BecauseProps) {
  // Every namespaced object depends on its Namespace, so that reason is abbreviated.
  const reasons = evidence.filter(({ rule }) => rule !== NAMESPACE_RULE);
  if (reasons.length === 0) return evidence.length === 0 ? null : <span class="evidence">its namespace</span>;
  return (
    <>
      {reasons.map((reference) => (
        <span class="evidence" key={`${reference.from} ${reference.field} ${reference.rule}`}>
          {reference.from !== unit && <bdi>{short(reference.from)}</bdi>} <code>{reference.field}</code>{' '}
          <bdi>{ruleText(reference)}</bdi>
        </span>
      ))}
    </>
  );
}

const INITIAL_ITEMS = 8;

interface ShortListProps {
  readonly title: string;
  /** The text for an empty list. */
  readonly none: string;
  readonly children: readonly ComponentChildren[];
}

/** Shows the first items of a list, and the rest on request. */
function ShortList({ title, none, children }: ShortListProps) {
  const [isAll, setAll] = useState(false);
  return (
    <>
      <h4>{title}</h4>
      {children.length === 0 ? <p>{none}</p> : <ul>{isAll ? children : children.slice(0, INITIAL_ITEMS)}</ul>}
      {!isAll && children.length > INITIAL_ITEMS && (
        <Button variant="plain" onClick={() => setAll(true)}>{`Show all ${children.length}`}</Button>
      )}
    </>
  );
}
