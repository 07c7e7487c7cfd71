/** What a user can do with one recovery point: restore its objects, files and PVCs, or run a copy of it. */
import { useState } from 'preact/hooks';
import type { PointStatus } from '../../../src/api/v1alpha1/dr-scenario-points.ts';
import type { ScenarioObject } from '../../../src/domain/records/scenario/facts.ts';
import { send } from '../../live/requests.ts';
import { useLive, useStart } from '../../live/use-live.ts';
import { Button } from '../../parts/button.tsx';
import { Dialog } from '../../parts/dialog.tsx';
import { ErrorMessage } from '../../parts/notice.tsx';
import { formatTimestamps } from '../../parts/timestamp.ts';
import type { PointActions } from './actions.ts';
import { Objects } from './objects.tsx';
import { Pvcs } from './pvcs.tsx';
import { RestoreDialog } from './restore-dialog.tsx';

interface Props {
  readonly scenario: ScenarioObject;
  readonly point: PointStatus;
  readonly onLeave: () => void;
}

export function PointDialog({ scenario, point, onLeave }: Props) {
  const { fetch } = useLive();
  const { start, notNow, refusal } = useStart(scenario.namespace);
  const [unconfirmed, setUnconfirmed] = useState<Parameters<PointActions['confirm']>[0]>();
  const base = { scenario: scenario.name, recoveryPoint: point.name };
  const actions: PointActions = {
    notNow,
    inspect: async (inspect) =>
      (await send(fetch, 'POST', '/api/inspect', { ...base, namespace: scenario.namespace, inspect })).blob(),
    start: (request) => start({ ...base, ...request, reason: 'requested in the console' }),
    confirm: setUnconfirmed,
  };
  return (
    <>
      <Dialog title={`Recovery point of ${formatTimestamps(point.capturedAt)}`} isWide onLeave={onLeave}>
        <Objects {...actions} />
        <Pvcs {...actions} scenario={scenario} point={point} />
        <h3>Application</h3>
        <div class="buttons">
          <Button disabledReason={notNow} onClick={() => actions.start({ kind: 'Test', keepFor: '4h' })}>
            Run an isolated copy for 4 hours
          </Button>
        </div>
        <ErrorMessage text={refusal} />
      </Dialog>
      {unconfirmed && (
        <RestoreDialog
          title={`Restore from ${point.name}`}
          scenario={scenario}
          request={{ ...base, ...unconfirmed, kind: 'Restore' }}
          onLeave={() => setUnconfirmed(undefined)}
        />
      )}
    </>
  );
}
