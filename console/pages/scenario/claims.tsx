/** How the data of each volume claim gets to the recovery region; those without it first, as the status has them. */
import type { Consistency } from '../../../src/api/v1alpha1/dr-scenario-volumes.ts';
import { describeProgress } from '../../../src/domain/mover/progress.ts';
import type { VolumeLine } from '../../../src/domain/overview/volume-lines.ts';
import type { Instant } from '../../../src/domain/time.ts';
import { Ago } from '../../parts/figures.tsx';
import { partsOf, withStop } from '../../parts/names.ts';
import { Section } from '../../parts/section.tsx';
import { State } from '../../parts/state.tsx';
import { Body, Cell, Row, RowName, Table } from '../../parts/table.tsx';

const CONSISTENCY: Readonly<Record<Consistency, string>> = {
  Stopped: 'Copied while unused',
  Application: 'Application-consistent',
  Crash: 'Crash-consistent',
  None: 'Live copy, not consistent',
};

export const Claims = ({ volumes, now }: { volumes: readonly VolumeLine[]; now: Instant }) => (
  <Section id="claims" title="Volume claims">
    {volumes.length === 0 ? (
      <p class="empty">The newest recovery point has none.</p>
    ) : (
      <Table
        label="Volume claims and their data"
        class="compact"
        head={['Claim', 'Data', 'Copy of', 'Why so']}
      >
        <Body>
          {volumes.map((volume) => (
            <Claim key={volume.claim} volume={volume} now={now} />
          ))}
        </Body>
      </Table>
    )}
  </Section>
);

function Claim({ volume, now }: { volume: VolumeLine; now: Instant }) {
  const { claim, instant, reason, consistency, prefill, unprotected, transfers } = volume;
  const { namespace, name } = partsOf(claim);
  const why = unprotected?.message ?? reason;
  return (
    <Row>
      <RowName>
        <b>{name}</b> <span class="quiet">{namespace}</span>
      </RowName>
      <Cell label="Data">
        <Data volume={volume} />
        {consistency !== undefined && <div class="quiet">{CONSISTENCY[consistency]}</div>}
      </Cell>
      <Cell label="Copy of">
        {instant === undefined ? <span class="quiet">–</span> : <Ago at={instant} now={now} />}
        {prefill?.asOf !== undefined && (
          <div class="quiet">
            Pre-filled: <Ago at={prefill.asOf} now={now} />
          </div>
        )}
      </Cell>
      <Cell label="Why so" class="wide">
        {why !== undefined && <bdi>{withStop(why)}</bdi>}
        {transfers.map((transfer) => (
          <div key={transfer.operation}>
            <State mark="busy">{`${transfer.operation} in ${transfer.region}: ${describeProgress(transfer)}`}</State>
          </div>
        ))}
      </Cell>
    </Row>
  );
}

function Data({ volume: { strategy, hasData, unprotected } }: { volume: VolumeLine }) {
  if (strategy === undefined) return <State mark="wait">First copy</State>;
  if (hasData === false) return <State mark="none">None to copy yet</State>;
  if (strategy === 'Exclude') return <State mark="warn">Would come back empty</State>;
  if (unprotected !== undefined) return <State mark="warn">{`By ${strategy}, not protected`}</State>;
  return (
    <State mark="ok">{strategy === 'Shared' ? 'On storage that both regions reach' : `By ${strategy}`}</State>
  );
}
