/** Moves the focus to a selected unit as soon as it is rendered. */
import type { RefObject } from 'preact';
import { useEffect, useRef } from 'preact/hooks';

/** Units must have a `data-unit` attribute. @param wanted the unit to focus; cleared once it has the focus */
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
