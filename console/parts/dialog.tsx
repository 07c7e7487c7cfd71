/** A modal confirmation dialog. Escape closes it. */
import type { ComponentChildren } from 'preact';
import { useId, useLayoutEffect, useRef } from 'preact/hooks';
import { StaleNotice } from './stale-notice.tsx';

interface Props {
  readonly title: string;
  readonly isWide?: boolean;
  readonly onLeave: () => void;
  readonly onConfirm: () => void;
  readonly children: ComponentChildren;
}

export function Dialog({ title, isWide = false, onLeave, onConfirm, children }: Props) {
  const box = useRef<HTMLDialogElement>(null);
  const id = useId();
  useLayoutEffect(() => {
    const dialog = box.current;
    dialog?.showModal();
    // Closing the dialog before it is removed returns the focus to the element that had it.
    return () => dialog?.close();
  }, []);
  const confirm = (event: Event): void => {
    event.preventDefault();
    onConfirm();
  };
  return (
    <dialog ref={box} class={isWide ? 'dialog wide' : 'dialog'} aria-labelledby={id} onCancel={onLeave}>
      <form onSubmit={confirm}>
        <h2 id={id} tabIndex={-1} autofocus>
          {title}
        </h2>
        <StaleNotice />
        {children}
      </form>
    </dialog>
  );
}
