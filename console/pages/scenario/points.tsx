/** The recovery points of a scenario, newest first, with their age, verification state and PVC data. */
import { useEffect, useState } from 'preact/hooks';
import type { PointStatus } from '../../../src/api/v1alpha1/dr-scenario-points.ts';
import { firstFew } from '../../../src/domain/base/first-few.ts';
import { type Instant, parseDuration } from '../../../src/domain/base/time.ts';
import { newestFirst } from '../../../src/domain/data/points/point-order.ts';
import { type ScenarioObject, specOf } from '../../../src/domain/records/scenario/facts.ts';
import { historyOf } from '../../../src/domain/views/overview/figures.ts';
import { useStart } from '../../live/use-live.ts';
import type { ConsolePoint, World } from '../../live/world.ts';
import { Button } from '../../parts/button.tsx';
import { Ago } from '../../parts/figures.tsx';
import { count, size } from '../../parts/names.ts';
import { ErrorMessage } from '../../parts/notice.tsx';
import { CollapsibleSection } from '../../parts/section.tsx';
import { State } from '../../parts/state.tsx';
import { Cell, CompactTable, Row, RowName } from '../../parts/table.tsx';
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
  const history = historyOf(scenario.status);
  const kept = new Map(
    world.points.filter(({ namespace }) => namespace === scenario.namespace).map((one) => [one.name, one]),
  );
  const shown = isAll
    ? points
    : points.filter(
        ({ name }, i) => i < INITIAL_ROWS || kept.get(name)?.keep !== undefined || chosen.includes(name),
      );
  return (
    <CollapsibleSection
      summary={`${points.length} retained`}
      needsAttention={missingPoints.length > 0}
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
              The oldest usable point was captured <Ago at={history.since} now={world.now} />. When last
              measured, the store held about {size(history.bytes)}.
            </p>
          )}
          <PointLine
            points={points}
            keepOf={(name) => kept.get(name)?.keep}
            rpo={parseDuration(specOf(scenario).objectives.rpo)}
            now={world.now}
            onChoose={setChosen}
          />
          <CompactTable
            label="Recovery points"
            head={['Captured', 'State', 'Data', 'Size', 'Kept', 'Actions']}
          >
            {shown.map((point) => (
              <Point
                key={point.name}
                point={point}
                known={kept.get(point.name)}
                onOpen={() => setOpened(point)}
                isChosen={chosen.includes(point.name)}
                now={world.now}
              />
            ))}
          </CompactTable>
        </>
      )}
      {shown.length < points.length && (
        <Button variant="plain" onClick={() => setAll(true)}>{`Show all ${points.length}`}</Button>
      )}
      {missingPoints.length > 0 && (
        <p class="over-text">
          {count(missingPoints.length, 'recovery point is', 'recovery points are')} missing or incomplete in
          the store:{' '}
          {firstFew(
            missingPoints.map(({ name }) => name),
            3,
          )}
        </p>
      )}
      <CaptureButton scenario={scenario} />
      {opened && <PointDialog scenario={scenario} point={opened} onLeave={() => setOpened(undefined)} />}
    </CollapsibleSection>
  );
}

const rowId = (point: string): string => `point-${point}`;

interface PointProps {
  readonly point: PointStatus;
  readonly known: ConsolePoint | undefined;
  readonly isChosen: boolean;
  readonly onOpen: () => void;
  readonly now: Instant;
}

function Point({ point, known, isChosen, onOpen, now }: PointProps) {
  const { name, capturedAt, claims = 0, claimsWithData = 0, bytes, objects } = point;
  return (
    <Row class={isChosen ? 'chosen' : ''}>
      <RowName>
        <span id={rowId(name)} tabIndex={-1}>
          <Ago at={capturedAt} now={now} />
        </span>
        <span class="reason">{name}</span>
      </RowName>
      <Cell label="State">
        <Verification point={point} now={now} />
      </Cell>
      <Cell label="Data">
        {claims === 0 ? (
          <span class="quiet">no PVCs</span>
        ) : (
          <State
            mark={claimsWithData < claims ? 'warn' : 'ok'}
          >{`${claimsWithData} of ${claims} PVCs`}</State>
        )}
      </Cell>
      <Cell label="Size">
        {size(bytes)}, {count(objects, 'object')}
      </Cell>
      <Cell label="Kept">
        {known?.keep === undefined ? (
          <span class="quiet">per retention policy</span>
        ) : (
          <bdi>{formatTimestamps(known.keep)}</bdi>
        )}
      </Cell>
      <Cell>
        <Button variant="plain" onClick={onOpen}>
          Browse or restore…
        </Button>
      </Cell>
    </Row>
  );
}

function Verification({
  point: { provenAt, verifiedAt, damage },
  now,
}: {
  point: PointStatus;
  now: Instant;
}) {
  if (damage !== undefined) return <State mark="warn">Damaged</State>;
  if (provenAt !== undefined)
    return (
      <State mark="ok">
        Tested <Ago at={provenAt} now={now} />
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
