/** The recovery points of a scenario, newest first, with their age, verification state and PVC data. */
import { useEffect, useState } from 'preact/hooks';
import type { PointStatus } from '../../../src/api/v1alpha1/dr-scenario-points.ts';
import { firstFew } from '../../../src/domain/base/first-few.ts';
import { formatBytes } from '../../../src/domain/base/progress.ts';
import { parseDuration } from '../../../src/domain/base/time.ts';
import { newestFirst } from '../../../src/domain/data/points/point-order.ts';
import { type ScenarioObject, specOf } from '../../../src/domain/records/scenario/facts.ts';
import { historyOf } from '../../../src/domain/views/overview/figures.ts';
import { useStart } from '../../live/use-live.ts';
import type { World } from '../../live/world.ts';
import { Button } from '../../parts/button.tsx';
import { Ago } from '../../parts/figures.tsx';
import { count } from '../../parts/names.ts';
import { ErrorMessage } from '../../parts/notice.tsx';
import { CollapsibleSection } from '../../parts/section.tsx';
import { State } from '../../parts/state.tsx';
import { CompactTable } from '../../parts/table.tsx';
import { formatTimestamps } from '../../parts/timestamp.ts';
import { PointDialog } from '../point/point-dialog.tsx';
import { PointLegend, PointLine } from './point-line.tsx';

const INITIAL_ROWS = 6;

export function Points({ scenario, world }: { scenario: ScenarioObject; world: World }) {
  const [opened, setOpened] = useState<PointStatus>();
  const [isAll, setAll] = useState(false);
  /** The points of the marker that was selected last. */
  const [chosen, setChosen] = useState<readonly string[]>([]);
  useEffect(() => document.getElementById(rowId(chosen[0] ?? ''))?.focus(), [chosen]);
  const { recoveryPoints = [], missingPoints = [] } = scenario.status;
  const points = newestFirst(recoveryPoints);
  const missing = missingPoints.map(({ name }) => name);
  const history = historyOf(scenario.status);
  const kept = new Map(
    world.points
      .filter(({ namespace }) => namespace === scenario.namespace)
      .map((one) => [one.name, one.keep]),
  );
  const shown = points.filter(
    ({ name }, i) => isAll || i < INITIAL_ROWS || kept.get(name) !== undefined || chosen.includes(name),
  );
  return (
    <CollapsibleSection
      summary={`${points.length} retained`}
      needsAttention={missing.length > 0}
      id="points"
      title="Recovery points"
      aside={points.length > 0 && <PointLegend />}
    >
      {points.length === 0 ? (
        <p class="empty">None yet.</p>
      ) : (
        <>
          {history && (
            <p class="quiet">
              The oldest usable point was captured <Ago at={history.since} />. When last measured, the store
              held about {formatBytes(history.bytes)}.
            </p>
          )}
          <PointLine
            points={points}
            keepOf={(name) => kept.get(name)}
            rpo={parseDuration(specOf(scenario).objectives.rpo)}
            now={world.now}
            onChoose={setChosen}
          />
          <CompactTable
            label="Recovery points"
            rows={shown}
            rowKey={({ name }) => name}
            rowClass={({ name }) => (chosen.includes(name) ? 'chosen' : '')}
            last="buttons"
            columns={{
              Captured: ({ name, capturedAt }) => (
                <>
                  <span id={rowId(name)} tabIndex={-1}>
                    <Ago at={capturedAt} />
                  </span>
                  <span class="reason">{name}</span>
                </>
              ),
              State: (point) => <Verification {...point} />,
              Data: (point) => <PvcCount {...point} />,
              Size: ({ bytes, objects }) => `${formatBytes(bytes)}, ${count(objects, 'object')}`,
              Kept: ({ name }) => <Kept reason={kept.get(name)} />,
              Actions: (point) => (
                <Button variant="plain" onClick={() => setOpened(point)}>
                  Browse or restore…
                </Button>
              ),
            }}
          />
        </>
      )}
      {shown.length < points.length && (
        <Button variant="plain" onClick={() => setAll(true)}>{`Show all ${points.length}`}</Button>
      )}
      {missing.length > 0 && (
        <p class="over-text">
          {count(missing.length, 'recovery point is', 'recovery points are')} missing or incomplete in the
          store: {firstFew(missing, 3)}
        </p>
      )}
      <CaptureButton scenario={scenario} />
      {opened && <PointDialog scenario={scenario} point={opened} onLeave={() => setOpened(undefined)} />}
    </CollapsibleSection>
  );
}

const rowId = (point: string): string => `point-${point}`;

const PvcCount = ({ claims = 0, claimsWithData = 0 }: PointStatus) =>
  claims === 0 ? (
    <span class="quiet">no PVCs</span>
  ) : (
    <State mark={claimsWithData < claims ? 'warn' : 'ok'}>{`${claimsWithData} of ${claims} PVCs`}</State>
  );

const Kept = ({ reason }: { reason: string | undefined }) =>
  reason === undefined ? (
    <span class="quiet">per retention policy</span>
  ) : (
    <bdi>{formatTimestamps(reason)}</bdi>
  );

function Verification({ provenAt, verifiedAt, damage }: PointStatus) {
  if (damage !== undefined) return <State mark="warn">Damaged</State>;
  if (provenAt !== undefined)
    return (
      <State mark="ok">
        Tested <Ago at={provenAt} />
      </State>
    );
  return verifiedAt === undefined ? (
    <State mark="none">Not verified</State>
  ) : (
    <State mark="ok">Verified against the source</State>
  );
}

/** Requests a recovery point now. */
function CaptureButton({ scenario }: { scenario: ScenarioObject }) {
  const { start, notNow, refusal } = useStart(scenario.namespace);
  const capture = (keep: boolean) => () =>
    start({ scenario: scenario.name, kind: 'Capture', keep, reason: 'requested in the console' });
  return (
    <div class="buttons actions">
      <Button disabledReason={notNow} onClick={capture(false)}>
        Capture now
      </Button>
      <Button disabledReason={notNow} onClick={capture(true)}>
        Capture and keep
      </Button>
      <ErrorMessage as="span" text={refusal} />
    </div>
  );
}
