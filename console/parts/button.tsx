/** Buttons. A disabled one stays focusable, so that screen readers announce the reason. */
import type { ComponentProps } from 'preact';
import { useId } from 'preact/hooks';

type Props = Omit<ComponentProps<'button'>, 'disabled' | 'class'> & {
  /** Default: a secondary button. */
  readonly variant?: 'main' | 'danger' | 'careful' | 'plain' | '' | undefined;
  /** Disables the button, and is shown next to it. */
  readonly disabledReason?: string | undefined;
};

export const Button = ({ variant = '', disabledReason, children, onClick, ...rest }: Props) => {
  const id = useId();
  const isDisabled = disabledReason !== undefined;
  return (
    <>
      <button
        type="button"
        {...rest}
        class={`button ${variant}`}
        aria-disabled={isDisabled}
        aria-describedby={isDisabled ? id : undefined}
        // The second click of a double-click would hit whatever the first has put in this place.
        onClick={(event) => (isDisabled || event.detail > 1 ? event.preventDefault() : onClick?.(event))}
      >
        {children}
      </button>
      {isDisabled && (
        <span class="why" id={id}>
          {disabledReason}
        </span>
      )}
    </>
  );
};

interface ToggleProps {
  readonly label: string;
  /** The texts of the button that turns it off, and of the one that turns it on. */
  readonly options: readonly [off: string, on: string];
  readonly isOn: boolean;
  readonly onChoose: (isOn: boolean) => void;
}

/** Switches between two views of the same content. */
export const Toggle = ({ label, options, isOn, onChoose }: ToggleProps) => (
  <div class="choice" role="group" aria-label={label}>
    {[false, true].map((value) => (
      <button key={value} type="button" aria-pressed={isOn === value} onClick={() => onChoose(value)}>
        {options[Number(value)]}
      </button>
    ))}
  </div>
);
