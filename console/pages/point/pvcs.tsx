/** The PVCs of a recovery point, including those that have since been deleted, and the ways to restore them. */
import { useEffect, useState } from 'preact/hooks';
import type { PointStatus } from '../../../src/api/v1alpha1/dr-scenario-points.ts';
import { MAX_VOLUME_STATUSES } from '../../../src/api/v1alpha1/dr-scenario-volumes.ts';
import { type PvcEntry, parsePvcList } from '../../../src/domain/data/points/point-contents.ts';
import { pvcNameFromKey } from '../../../src/domain/data/volumes/unprotected.ts';
import type { ScenarioObject } from '../../../src/domain/records/scenario/facts.ts';
import { useAction } from '../../live/use-live.ts';
import { Button } from '../../parts/button.tsx';
import { Checkbox, toggled } from '../../parts/field.tsx';
import { partsOf } from '../../parts/names.ts';
import { ErrorMessage } from '../../parts/notice.tsx';
import type { PointActions } from './actions.ts';
import { Files } from './files.tsx';

interface Props extends PointActions {
  readonly scenario: ScenarioObject;
  readonly point: PointStatus;
}

export function Pvcs({ scenario, point, ...actions }: Props) {
  const { notNow, inspect, start, confirm } = actions;
  const { volumes = [] } = scenario.status;
  const [listed, setListed] = useState<readonly PvcEntry[]>();
  const [objects, setObjects] = useState<string[]>([]);
  const [browsed, setBrowsed] = useState<PvcEntry>();
  const { run, refusal } = useAction();
  const list = (): void =>
    run(async () => setListed(parsePvcList(await (await inspect({ action: 'List' })).text())));
  useEffect(() => {
    if (notNow === undefined && listed === undefined) list();
  }, [notNow]);
  // A restore needs no route to the operator's downloads, so today's PVCs stand in for a list that has failed.
  const current = volumes.map(({ claim, strategy }): PvcEntry => ({ claim, strategy }));
  const pvcs = listed ?? (refusal === undefined ? undefined : current);
  const isDeleted = (pvc: string): boolean =>
    volumes.length < MAX_VOLUME_STATUSES && volumes.every(({ claim }) => claim !== pvc);
  const deleted = objects.find(isDeleted);
  const whyNotExisting = notNow ?? (deleted && `Recreate ${pvcNameFromKey(deleted)} first.`);
  const isSelectable = ({ claim, strategy }: PvcEntry): boolean =>
    strategy === 'Mover' || (strategy === 'SnapshotHandle' && isDeleted(claim));
  const copyTo = `${partsOf(objects[0] ?? '').name}-copy${point.sequence ?? ''}`;
  return (
    <>
      <h3>PVCs</h3>
      {refusal !== undefined && (
        <div class="buttons">
          <ErrorMessage
            as="span"
            text={`These are today's PVCs, because the point's cannot be listed: ${refusal}`}
          />
          <Button onClick={list}>Try again</Button>
        </div>
      )}
      <p class="quiet">
        {pvcs ? (pvcs.length > 0 ? 'Select those to restore.' : 'There are none.') : (notNow ?? 'Reading…')}
      </p>
      {pvcs?.map((pvc) => (
        <div key={pvc.claim} class="buttons">
          {isSelectable(pvc) ? (
            <Checkbox
              class="pick"
              checked={objects.includes(pvc.claim)}
              onChange={() => setObjects(toggled(objects, pvc.claim))}
            >
              {pvcNameFromKey(pvc.claim)}
            </Checkbox>
          ) : (
            <span>
              {pvcNameFromKey(pvc.claim)}{' '}
              <span class="quiet">
                {pvc.strategy === 'Exclude'
                  ? 'has no data in this point'
                  : `uses ${pvc.strategy}: read it in an isolated copy`}
              </span>
            </span>
          )}
          {isDeleted(pvc.claim) && <span class="over-text">deleted since</span>}
          {pvc.copiedAs === 'Files' && (
            <Button
              variant="plain"
              aria-label={`Browse ${pvcNameFromKey(pvc.claim)}`}
              onClick={() => setBrowsed(pvc)}
            >
              Browse
            </Button>
          )}
          {pvc.isDatabase === true && pvc.strategy !== 'Exclude' && (
            <Button
              variant="plain"
              disabledReason={notNow}
              onClick={() => start({ kind: 'Test', objects: [pvc.claim], keepFor: '4h' })}
            >
              Open its database for 4 hours
            </Button>
          )}
        </div>
      ))}
      {objects.length > 0 && (
        <div class="buttons">
          {deleted !== undefined && (
            <Button
              disabledReason={notNow ?? (objects.every(isDeleted) ? undefined : 'Select only deleted PVCs.')}
              onClick={() => confirm({ objects })}
            >
              Recreate…
            </Button>
          )}
          <Button
            disabledReason={whyNotExisting ?? (objects.length > 1 ? 'Select one PVC.' : undefined)}
            onClick={() => start({ kind: 'Restore', objects, copyTo })}
          >
            Restore beside the original
          </Button>
          <Button
            variant="careful"
            disabledReason={whyNotExisting}
            onClick={() => confirm({ objects, inPlace: true })}
          >
            Restore in place…
          </Button>
        </div>
      )}
      {browsed && (
        <Files key={browsed.claim} {...actions} entry={browsed} isDeleted={isDeleted(browsed.claim)} />
      )}
    </>
  );
}
