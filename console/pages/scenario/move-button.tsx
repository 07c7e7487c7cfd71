/** Offers the planned move that leads away from where a scenario runs, and says what it does before it is confirmed. */
import { useState } from 'preact/hooks';
import type { ScenarioObject, Surveyed } from '../../../src/domain/overview/facts.ts';
import { type MovePreview, previewMove } from '../../../src/domain/overview/move-preview.ts';
import { useLive } from '../../live/use-live.ts';
import { useStart } from '../../live/use-start.ts';
import { Button } from '../../parts/button.tsx';
import { Confirmation, missing } from '../../parts/confirmation.tsx';
import { Dialog } from '../../parts/dialog.tsx';
import { withStop } from '../../parts/names.ts';

const VERBS = { Switchover: 'Switch over', Failback: 'Fail back' } as const;

export function MoveButton({ facts }: { facts: Surveyed }) {
  const { whyNot } = useLive();
  // As when it was opened: what was typed for one direction is no consent to the other.
  const [asked, setAsked] = useState<MovePreview>();
  const preview = previewMove(facts);
  const not =
    preview.against === undefined
      ? whyNot(facts.scenario.namespace)
      : withStop(`Not now: ${preview.against}`);
  return (
    <>
      <Button not={not} onClick={() => setAsked(preview)}>{`${VERBS[preview.kind]}…`}</Button>
      {asked !== undefined && (
        <Move scenario={facts.scenario} preview={asked} notNow={not} onLeave={() => setAsked(undefined)} />
      )}
    </>
  );
}

interface Props {
  readonly scenario: ScenarioObject;
  readonly preview: MovePreview;
  readonly notNow: string | undefined;
  readonly onLeave: () => void;
}

function Move({ scenario: { namespace, name }, preview, notNow, onLeave }: Props) {
  const { kind, from, to, course } = preview;
  const { start, isStarting, refusal } = useStart(namespace);
  const [typed, setTyped] = useState('');
  const [reason, setReason] = useState('');
  const not = notNow ?? (isStarting ? 'It is being started.' : missing(name, typed, reason));
  const confirm = (): void => {
    if (not === undefined) start({ scenario: name, kind, from, reason: reason.trim() });
  };
  return (
    <Dialog title={`${VERBS[kind]} ${name} to ${to}`} onLeave={onLeave} onConfirm={confirm}>
      <p class="loss">
        The application is <b>down</b> during the move.
      </p>
      <ul>
        {course.map((text) => (
          <li key={text}>{text}</li>
        ))}
      </ul>
      <Confirmation
        reason={reason}
        onReason={setReason}
        ask={`Type ${name} to confirm`}
        typed={typed}
        onTyped={setTyped}
      />
      {refusal !== undefined && (
        <p class="error" role="alert">
          <bdi>{withStop(refusal)}</bdi>
        </p>
      )}
      <footer>
        <Button type="submit" look="danger" not={not}>{`${VERBS[kind]} ${name}`}</Button>
        <Button onClick={onLeave}>Cancel</Button>
      </footer>
    </Dialog>
  );
}
