/** A labelled form field with help text and a validation error, both linked for screen readers. */
import type { ComponentChildren } from 'preact';
import { formatMessage } from './names.ts';
import { Icon } from './state.tsx';

/** The ARIA attributes for the field's control. */
export const described = (id: string, problem: string | undefined) => ({
  id,
  'aria-invalid': problem !== undefined,
  'aria-describedby': `${id}-help ${id}-problem`,
});

interface Props {
  readonly id: string;
  readonly label: string;
  readonly help?: string;
  readonly problem: string | undefined;
  readonly children: ComponentChildren;
}

export const Field = ({ id, label, help, problem, children }: Props) => (
  <div class="field">
    <label for={id}>{label}</label>
    {help !== undefined && (
      <span id={`${id}-help`} class="quiet">
        {help}
      </span>
    )}
    {children}
    <Problem id={id} text={problem} />
  </div>
);

export const Problem = ({ id, text }: { id: string; text: string | undefined }) => (
  <span id={`${id}-problem`} class="error" role={text === undefined ? undefined : 'alert'}>
    {text !== undefined && (
      <>
        <Icon mark="bad" /> <bdi>{formatMessage(text)}</bdi>
      </>
    )}
  </span>
);
