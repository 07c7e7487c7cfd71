/**
 * Moves the focus to the heading after navigation, as a full page load would. If the content arrives later with
 * another heading, the focus follows it, unless the user has interacted with the page in the meantime.
 */
import { useEffect, useRef } from 'preact/hooks';

/** @param place identifies the page; a change counts as navigation */
export function useHeading(place: string): void {
  const before = useRef(place);
  const isWanted = useRef(false);
  useEffect(() => {
    const leave = (): void => {
      isWanted.current = false;
    };
    addEventListener('keydown', leave);
    addEventListener('pointerdown', leave);
    return () => {
      removeEventListener('keydown', leave);
      removeEventListener('pointerdown', leave);
    };
  }, []);
  // Runs after every render, because any render may replace the heading.
  useEffect(() => {
    const isNew = before.current !== place;
    before.current = place;
    if (isNew) {
      isWanted.current = true;
      scrollTo(0, 0);
    }
    const isNowhere = document.activeElement === null || document.activeElement === document.body;
    if (isNew || (isWanted.current && isNowhere)) document.querySelector<HTMLElement>('h1')?.focus();
  });
}
