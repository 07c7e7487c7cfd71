/** Starts an irreversible execution once the user has given a reason and typed the name of its subject. */
import { useState } from 'preact/hooks';
import { useStart } from '../live/use-live.ts';
import type { NewExecution } from '../live/world.ts';

interface Request {
  readonly namespace: string;
  /** The name that the user must type. */
  readonly subject: string;
  readonly execution: NewExecution;
  /** Why it cannot start, whatever the user enters. */
  readonly blocker: string | undefined;
}

export function useConfirmedStart({ namespace, subject, execution, blocker }: Request, defaultReason = '') {
  const { start, isStarting, refusal } = useStart(namespace);
  const [typed, setTyped] = useState('');
  const [reason, setReason] = useState(defaultReason);
  const disabledReason = blocker ?? (isStarting ? 'Starting…' : missing(subject, typed, reason));
  const confirm = (): void => {
    if (disabledReason === undefined) start({ ...execution, reason: reason.trim() });
  };
  const inputs = (
    <div class="confirm">
      <TextInput label="Reason (recorded in the report)" value={reason} onValue={setReason} />
      <TextInput label={`Type ${subject} to confirm`} value={typed} onValue={setTyped} />
    </div>
  );
  return { inputs, action: { disabledReason, confirm }, refusal };
}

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
const missing = (name: string, typed: string, reason: string): string | undefined =>
  typed.trim() !== name ? `Type ${name} first.` : reason.trim() === '' ? 'Enter a reason first.' : undefined;
