/** Tracks the selected unit of a graph, and the namespaces that are expanded to show it. */

import type { RefObject } from 'preact';
import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import type { GraphRecord } from '../../../src/domain/graph/render/record.ts';
import { namespaceOf } from './sketch.ts';

export interface Choice {
  readonly unit: string | undefined;
  readonly choose: (id: string | undefined) => void;
  /** The expanded namespaces. Undefined if the graph is small enough that nothing is collapsed. */
  readonly open: ReadonlySet<string> | undefined;
  /** @param first the unit that receives the focus */
  readonly unfold: (namespace: string, first: string | undefined) => void;
  readonly fold: (namespaces: readonly string[]) => void;
  /** The unit to focus once it is rendered. */
  readonly wanted: { current: string | undefined };
}

/** What the diagram and the list show. */
export interface ViewProps {
  readonly record: GraphRecord;
  readonly matches: ReadonlySet<string> | undefined;
  readonly choice: Choice;
}

/** With more units than this, the diagram starts with its namespaces collapsed. */
const MAX_EXPANDED_UNITS = 40;

export function useChoice(record: GraphRecord): Choice {
  const [chosen, setUnit] = useState<string>();
  const [open, setOpen] = useState<ReadonlySet<string>>(new Set());
  const wanted = useRef<string | undefined>(undefined);
  const isLarge = useMemo(
    () =>
      record.units.length > MAX_EXPANDED_UNITS &&
      new Set(record.units.map(({ id }) => namespaceOf(id))).size > 1,
    [record],
  );
  // A newer graph may no longer contain the selected unit.
  const unit = record.units.find(({ id }) => id === chosen)?.id;
  const unfold = (namespace: string, first: string | undefined): void => {
    wanted.current = first;
    if (!open.has(namespace)) setOpen(new Set([...open, namespace]));
  };
  return {
    unit,
    choose(id) {
      setUnit(id);
      if (id !== undefined) unfold(namespaceOf(id), id);
    },
    open: isLarge ? open : undefined,
    unfold,
    fold(namespaces) {
      setOpen(new Set([...open].filter((one) => !namespaces.includes(one))));
      if (unit !== undefined && namespaces.includes(namespaceOf(unit))) setUnit(undefined);
    },
    wanted,
  };
}

/**
 * Moves the focus to a selected unit as soon as it is rendered.
 * Units must have a `data-unit` attribute. @param wanted the unit to focus; cleared once it has the focus
 */
export function useFocusOn(wanted: { current: string | undefined }): RefObject<HTMLDivElement | null> {
  const root = useRef<HTMLDivElement>(null);
  useEffect(() => {
    if (wanted.current === undefined) return;
    const unit = root.current?.querySelector<HTMLElement>(`[data-unit="${CSS.escape(wanted.current)}"]`);
    if (!unit) return;
    unit.focus();
    wanted.current = undefined;
  });
  return root;
}
