/** The scenarios of a region in their order, with a checkbox each. */
import { describeLoss } from '../../../src/domain/executions/protection/loss.ts';
import type { LeftOutScenario } from '../../../src/domain/records/scenario/ownership-states.ts';
import type { PlannedScenario } from '../../../src/domain/views/region/plan.ts';
import { Checkbox } from '../../parts/field.tsx';
import { count } from '../../parts/names.ts';
import { Message } from '../../parts/notice.tsx';
import { State } from '../../parts/state.tsx';
import { CompactTable } from '../../parts/table.tsx';
import { span } from '../../parts/timestamp.ts';
import { type SharedNote, shareNotes } from './recovery-layout.ts';
import { describeState, type Note, plannedRow } from './recovery-rows.ts';

interface Props {
  readonly scenarios: readonly PlannedScenario[];
  readonly selection: { readonly except: readonly string[]; readonly onToggle: (key: string) => void };
}

export const LeftOut = ({ scenarios }: { readonly scenarios: readonly LeftOutScenario[] }) => (
  <>
    {scenarios.map(({ key, message, isDeleted }) => (
      <p key={key}>
        <bdi>{`${key} is left out: ${message}.`}</bdi>
        {isDeleted && ' If that is part of the disaster, select it when you fail over.'}
      </p>
    ))}
  </>
);

export function PlanTable({ scenarios, selection: { except, onToggle } }: Props) {
  const { rows, shared } = shareNotes(scenarios.map(plannedRow));
  return (
    <>
      <Notes notes={shared} />
      <CompactTable
        label="Scenarios in order"
        class="failovers"
        rows={rows}
        rowKey={({ key }) => key}
        columns={{
          Scenario: ({ key }) => (
            <Checkbox class="pick" checked={!except.includes(key)} onChange={() => onToggle(key)}>
              {key}
            </Checkbox>
          ),
          'Ready in': ({ predicted }) => (predicted === undefined ? '–' : span(predicted.to)),
          'Data loss': ({ loss }) => (loss === undefined ? '–' : describeLoss(loss, span)),
          Notes: (row) => (
            <>
              <State mark={row.mark}>{describeState(row)}</State>
              <Notes notes={row.notes} />
            </>
          ),
        }}
      />
    </>
  );
}

const MAX_NAMES = 4;

/** Notes about the scenarios of a region. One that applies to several is shown once, with their names. */
export const Notes = ({ notes }: { readonly notes: readonly (Note | SharedNote)[] }) =>
  notes.length === 0 ? null : (
    <ul class="notes">
      {notes.map((note) => (
        <li key={note.text}>
          <State mark={note.mark}>
            {'keys' in note && `${subjectOf(note)}: `}
            <Message text={note.text} />
          </State>
          {'keys' in note && note.keys.length > MAX_NAMES && (
            <details class="quiet">
              <summary>Names</summary>
              {note.keys.join(', ')}
            </details>
          )}
        </li>
      ))}
    </ul>
  );

const subjectOf = ({ keys }: SharedNote): string =>
  keys.length > MAX_NAMES ? count(keys.length, 'scenario') : keys.join(', ');
