/** Starts an irreversible execution once the user has given a reason and typed the name of its subject. */
import { useState } from 'preact/hooks';
import { useStart } from '../live/use-live.ts';
import type { NewExecution } from '../live/world.ts';
import { TextInput } from './field.tsx';

interface Request {
  readonly namespace: string;
  /** The name that the user must type. */
  readonly subject: string;
  readonly execution: NewExecution;
  /** Why it cannot start, whatever the user enters. */
  readonly blocker?: string | undefined;
}

export function useConfirmedStart({ namespace, subject, execution, blocker }: Request, defaultReason = '') {
  const { start, notNow, refusal } = useStart(namespace);
  const typed = useTypedName(subject);
  const [reason, setReason] = useState(defaultReason);
  const disabledReason =
    blocker ?? notNow ?? typed.missing ?? (reason.trim() === '' ? 'Enter a reason first.' : undefined);
  const confirm = (): void => start({ ...execution, reason: reason.trim() });
  const inputs = (
    <div class="confirm">
      <TextInput label="Reason (recorded in the report)" value={reason} onValue={setReason} />
      {typed.input}
    </div>
  );
  return { inputs, action: { disabledReason, confirm, refusal } };
}

/** The input in which the user confirms by typing a name. `missing` is set until it has that name. */
export function useTypedName(name: string) {
  const [typed, setTyped] = useState('');
  return {
    input: <TextInput label={`Type ${name} to confirm`} value={typed} onValue={setTyped} />,
    missing: typed.trim() === name ? undefined : `Type ${name} first.`,
  };
}
