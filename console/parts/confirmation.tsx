/** The inputs that confirm an irreversible action: a reason and a confirmation word. */

interface Props {
  readonly reason: string;
  readonly onReason: (reason: string) => void;
  /** The label of the confirmation input. */
  readonly ask: string;
  readonly typed: string;
  readonly onTyped: (typed: string) => void;
}

export const Confirmation = ({ reason, onReason, ask, typed, onTyped }: Props) => (
  <div class="confirm">
    <TextInput label="Reason (recorded in the report)" value={reason} onValue={onReason} />
    <TextInput label={ask} value={typed} onValue={onTyped} />
  </div>
);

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

/** Why the confirmation is incomplete, or undefined if it is complete. */
export const missing = (name: string, typed: string, reason: string): string | undefined =>
  typed.trim() !== name ? `Type ${name} first.` : reason.trim() === '' ? 'Enter a reason first.' : undefined;
