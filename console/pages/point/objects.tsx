/** The objects that have changed since a recovery point, from which the user selects those to restore. */
import { useState } from 'preact/hooks';
import { type ObjectChange, parseDiff } from '../../../src/domain/data/points/point-contents.ts';
import { useAction } from '../../live/use-live.ts';
import { Button } from '../../parts/button.tsx';
import { Checkbox, toggled } from '../../parts/field.tsx';
import { count } from '../../parts/names.ts';
import { ErrorMessage } from '../../parts/notice.tsx';
import type { PointActions } from './actions.ts';

/** The limit of `spec.objects`. */
const MAX_OBJECTS = 256;

export function Objects({ notNow, inspect, confirm }: PointActions) {
  const [changes, setChanges] = useState<readonly ObjectChange[]>();
  const [selected, setSelected] = useState<readonly string[]>([]);
  const { run, isBusy, refusal } = useAction();
  const compare = (): void =>
    run(async () => setChanges(parseDiff(await (await inspect({ action: 'Diff' })).text())));
  const restorable = changes?.flatMap(({ key }) => key ?? []) ?? [];
  const objects = restorable.filter((key) => selected.includes(key));
  const tooMany = `Select at most ${MAX_OBJECTS}. A deleted Namespace brings back all of its objects.`;
  return (
    <>
      <h3>Objects</h3>
      <div class="buttons">
        <Button disabledReason={notNow ?? (isBusy ? 'Reading…' : undefined)} onClick={compare}>
          Show changes since then
        </Button>
      </div>
      <ErrorMessage text={refusal} />
      {changes?.length === 0 && (
        <p class="quiet">No object has changed. Files in volumes are not compared.</p>
      )}
      {changes?.map(({ key, heading, lines }) => (
        <div key={heading}>
          {key === undefined ? (
            <bdi class="quiet">{heading}</bdi>
          ) : (
            <Checkbox
              class="pick"
              checked={objects.includes(key)}
              onChange={() => setSelected(toggled(objects, key))}
            >
              <bdi>{heading}</bdi>
            </Checkbox>
          )}
          {lines !== '' && <pre class="object-diff">{lines}</pre>}
        </div>
      ))}
      {restorable.length > 0 && (
        <div class="buttons">
          <Button variant="plain" onClick={() => setSelected(objects.length > 0 ? [] : restorable)}>
            {objects.length > 0 ? 'Select none' : 'Select all'}
          </Button>
          <Button
            variant="careful"
            disabledReason={
              objects.length === 0 ? 'Select objects.' : objects.length > MAX_OBJECTS ? tooMany : undefined
            }
            onClick={() => confirm({ objects })}
          >
            Restore {count(objects.length, 'object')}…
          </Button>
        </div>
      )}
    </>
  );
}
