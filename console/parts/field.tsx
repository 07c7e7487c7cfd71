/** Form controls. A field's help text and validation error are linked for screen readers. */
import type { ComponentChildren, ComponentProps } from 'preact';
import { Message } from './notice.tsx';
import { Icon } from './state.tsx';

/** The ARIA attributes for the field's control. */
export const described = (id: string, problem: string | undefined) => ({
  id,
  'aria-invalid': problem !== undefined,
  'aria-describedby': `${id}-help ${id}-problem`,
});

export interface FieldProps {
  readonly id: string;
  readonly label: string;
  readonly help: string;
  readonly problem: string | undefined;
}

export const Field = ({
  id,
  label,
  help,
  problem,
  children,
}: FieldProps & { children: ComponentChildren }) => (
  <div class="field">
    <label for={id}>{label}</label>
    <span id={`${id}-help`} class="quiet">
      {help}
    </span>
    {children}
    <Problem id={id} text={problem} />
  </div>
);

export const Problem = ({ id, text }: { id: string; text: string | undefined }) => (
  <span id={`${id}-problem`} class="error" role={text === undefined ? undefined : 'alert'}>
    {text !== undefined && (
      <>
        <Icon mark="bad" /> <Message text={text} />
      </>
    )}
  </span>
);

interface SelectProps extends Pick<ComponentProps<'select'>, 'id' | 'aria-label'> {
  readonly value: string;
  readonly onValue: (value: string) => void;
  readonly options: readonly (readonly [value: string, label: string])[];
}

export const Select = ({ options, onValue, ...rest }: SelectProps) => (
  <select {...rest} onChange={(event) => onValue(event.currentTarget.value)}>
    {options.map(([value, label]) => (
      <option key={value} value={value}>
        {label}
      </option>
    ))}
  </select>
);

/** The first option of a choice that has no default. */
export const NO_CHOICE = ['', 'Choose…'] as const;

interface CheckboxProps {
  readonly class: 'choice-row' | 'pick';
  readonly checked: boolean;
  readonly onChange: (checked: boolean) => void;
  readonly children: ComponentChildren;
}

export const Checkbox = ({ class: name, checked, onChange, children }: CheckboxProps) => (
  <label class={name}>
    <input type="checkbox" checked={checked} onChange={(event) => onChange(event.currentTarget.checked)} />
    {children}
  </label>
);

/** The list with the item if it lacked it, and otherwise without. */
export const toggled = (list: readonly string[], item: string): string[] =>
  list.includes(item) ? list.filter((one) => one !== item) : [...list, item];

interface TextInputProps {
  readonly label: string;
  readonly value: string;
  readonly onValue: (value: string) => void;
}
export const TextInput = ({ label, value, onValue }: TextInputProps) => (
  <label>
    <span>{label}</span>
    <input
      value={value}
      maxLength={1024}
      onInput={(event) => onValue(event.currentTarget.value)}
      autocomplete="off"
      autocapitalize="none"
      spellcheck={false}
    />
  </label>
);

/** A search field that filters the content below it. Its label is for screen readers. */
export const Search = ({ label, hint, value, onValue }: TextInputProps & { readonly hint: string }) => (
  <label class="search">
    <span class="hidden">{label}</span>
    <input
      type="search"
      placeholder={hint}
      value={value}
      onInput={(event) => onValue(event.currentTarget.value)}
    />
  </label>
);
