/** What has to be written before something is done that cannot be taken back: why, and a word that shows that it is meant. */

interface Props {
  readonly reason: string;
  readonly onReason: (reason: string) => void;
  /** Says what to type. */
  readonly ask: string;
  readonly typed: string;
  readonly onTyped: (typed: string) => void;
}

export const Confirmation = ({ reason, onReason, ask, typed, onTyped }: Props) => (
  <div class="confirm">
    <Line label="Reason, kept in the report" value={reason} onValue={onReason} />
    <Line label={ask} value={typed} onValue={onTyped} />
  </div>
);

interface LineProps {
  readonly label: string;
  readonly value: string;
  readonly onValue: (value: string) => void;
}
const Line = ({ label, value, onValue }: LineProps) => (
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

/** What is still to be written, where a name confirms. */
export const missing = (name: string, typed: string, reason: string): string | undefined =>
  typed.trim() !== name ? `Type ${name} first.` : reason.trim() === '' ? 'Give a reason first.' : undefined;
