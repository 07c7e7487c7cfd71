/** A modal confirmation dialog. Escape closes it. */

import type { ComponentChildren } from 'preact';
import { useId, useLayoutEffect, useRef } from 'preact/hooks';
import { Button } from './button.tsx';
import { ErrorMessage, StaleNotice } from './notice.tsx';

interface Props {
  readonly title: string;
  readonly isWide?: boolean;
  readonly onLeave: () => void;
  /** The button that submits the dialog. Without one, the dialog can only be closed. */
  readonly action?: {
    readonly label: string;
    readonly disabledReason: string | undefined;
    readonly confirm: () => void;
    /** Why the last attempt has failed. */
    readonly refusal?: string | undefined;
    /** @default 'danger' */
    readonly variant?: 'main' | 'danger';
    /** The label of the other button. @default 'Cancel' */
    readonly decline?: string;
  };
  readonly children: ComponentChildren;
}

export function Dialog({ title, isWide = false, onLeave, action, children }: Props) {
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
    if (action?.disabledReason === undefined) (action?.confirm ?? onLeave)();
  };
  return (
    <dialog ref={box} class={isWide ? 'dialog wide' : 'dialog'} aria-labelledby={id} onCancel={onLeave}>
      <form onSubmit={confirm}>
        <h2 id={id} tabIndex={-1} autofocus>
          {title}
        </h2>
        <StaleNotice />
        {children}
        <ErrorMessage text={action?.refusal} />
        <footer>
          {action && (
            <Button type="submit" variant={action.variant ?? 'danger'} disabledReason={action.disabledReason}>
              {action.label}
            </Button>
          )}
          <Button onClick={onLeave}>{action ? (action.decline ?? 'Cancel') : 'Close'}</Button>
        </footer>
      </form>
    </dialog>
  );
}
