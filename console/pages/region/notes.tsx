/** Notes about the scenarios of a region. One that applies to several is shown once, with their names. */

import { count } from '../../parts/names.ts';
import { Message } from '../../parts/notice.tsx';
import { State } from '../../parts/state.tsx';
import type { SharedNote } from './recovery-layout.ts';
import type { Note } from './recovery-rows.ts';

const MAX_NAMES = 4;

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
