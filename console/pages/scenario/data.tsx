/**
 * The sections about a scenario's data: its PVCs, replicators and retained volumes. The status lists the PVCs without
 * data first.
 */

import type { ReplicatorStatus } from '../../../src/api/v1alpha1/dr-scenario-replicators.ts';
import type { Consistency, RetainedVolume } from '../../../src/api/v1alpha1/dr-scenario-volumes.ts';
import { describeProgress } from '../../../src/domain/base/progress.ts';
import type { Instant } from '../../../src/domain/base/time.ts';
import { preparationNotes } from '../../../src/domain/data/databases/guarantee.ts';
import { describeLag } from '../../../src/domain/data/replicators/lag.ts';
import { describeRetained } from '../../../src/domain/executions/deletion/may-delete.ts';
import type { VolumeLine } from '../../../src/domain/views/overview/overview.ts';
import { Ago } from '../../parts/figures.tsx';
import { count, partsOf } from '../../parts/names.ts';
import { Message } from '../../parts/notice.tsx';
import { CollapsibleSection } from '../../parts/section.tsx';
import { State } from '../../parts/state.tsx';
import { Cell, CompactTable, Row, RowName } from '../../parts/table.tsx';

const CONSISTENCY: Readonly<Record<Consistency, string>> = {
  Stopped: 'Copied while unused',
  Application: 'Application-consistent',
  Crash: 'Crash-consistent',
  None: 'Live copy, not consistent',
};

const isAtRisk = ({ strategy, hasData, unprotected }: VolumeLine): boolean =>
  hasData !== false && (strategy === 'Exclude' || unprotected !== undefined);

function summarize(volumes: readonly VolumeLine[]): string {
  const atRisk = volumes.filter(isAtRisk).length;
  return `${count(volumes.length, 'PVC')}${atRisk === 0 ? '' : `, ${atRisk} not protected`}`;
}

interface Props {
  readonly volumes: readonly VolumeLine[];
  readonly now: Instant;
}

export const Pvcs = ({ volumes, now }: Props) => (
  <CollapsibleSection
    summary={summarize(volumes)}
    needsAttention={volumes.some((volume) => isAtRisk(volume) || volume.transfers.length > 0)}
    id="claims"
    title="PVCs"
  >
    {volumes.length === 0 ? (
      <p class="empty">The latest recovery point has no PVCs.</p>
    ) : (
      <CompactTable label="PVCs and their replication" head={['PVC', 'Replication', 'Data as of', 'Details']}>
        {volumes.map((volume) => (
          <Claim key={volume.claim} volume={volume} now={now} />
        ))}
      </CompactTable>
    )}
  </CollapsibleSection>
);

function Claim({ volume, now }: Omit<Props, 'volumes'> & { readonly volume: VolumeLine }) {
  const { claim, instant, reason, consistency, prefill, readBack, unprotected, transfers } = volume;
  const { namespace, name } = partsOf(claim);
  const why = unprotected?.message ?? reason;
  return (
    <Row>
      <RowName>
        <b>{name}</b> <span class="quiet">{namespace}</span>
      </RowName>
      <Cell label="Replication">
        <Data volume={volume} />
        {consistency !== undefined && <div class="quiet">{CONSISTENCY[consistency]}</div>}
        {preparationNotes(volume).map((note) => (
          <div key={note} class="quiet">
            {note}
          </div>
        ))}
      </Cell>
      <Cell label="Data as of">
        {instant === undefined ? <span class="quiet">–</span> : <Ago at={instant} now={now} />}
        {prefill?.asOf !== undefined && (
          <div class="quiet">
            Pre-filled: <Ago at={prefill.asOf} now={now} />
          </div>
        )}
        {readBack?.at !== undefined && (
          <div class="quiet">
            Read back: <Ago at={readBack.at} now={now} />
          </div>
        )}
      </Cell>
      <Cell class="wide">
        {why !== undefined && <Message text={why} />}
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
  if (strategy === undefined) return <State mark="wait">Initial copy</State>;
  if (hasData === false) return <State mark="none">No data yet</State>;
  if (strategy === 'Exclude') return <State mark="warn">Would be restored empty</State>;
  if (unprotected !== undefined) return <State mark="warn">{`${strategy}, not protected`}</State>;
  return <State mark="ok">{strategy === 'Shared' ? 'Storage shared by both regions' : strategy}</State>;
}

/** The volumes that stay until a user releases them. */
export const RetainedVolumes = ({ volumes }: { volumes: readonly RetainedVolume[] | undefined }) =>
  volumes === undefined ? null : (
    <CollapsibleSection id="retained" title="Retained volumes" summary={count(volumes.length, 'volume')}>
      <ul>
        {volumes.map(describeRetained).map((text) => (
          <li key={text}>
            <bdi>{text}</bdi>
          </li>
        ))}
      </ul>
    </CollapsibleSection>
  );

const isHealthy = ({ state, warning }: ReplicatorStatus): boolean =>
  state === 'Replicating' && warning === undefined;

/** The replicators of a scenario, with their lag. */
export const Replicators = ({
  replicators,
  now,
}: {
  replicators: readonly ReplicatorStatus[];
  now: Instant;
}) =>
  replicators.length === 0 ? null : (
    <CollapsibleSection
      summary={replicators.map((status) => `${status.name}: lag ${describeLag(status, now)}`).join(', ')}
      needsAttention={!replicators.every(isHealthy)}
      id="replicators"
      title="Replicators"
    >
      <CompactTable label="Replicators and their lag" head={['Replicator', 'State', 'Lag', 'Details']}>
        {replicators.map((status) => (
          <Row key={status.name}>
            <RowName>
              <b>{status.name}</b> <span class="quiet">{status.method}</span>
            </RowName>
            <Cell label="State">
              <State mark={isHealthy(status) ? 'ok' : status.state === 'Initializing' ? 'wait' : 'warn'}>
                {status.state}
              </State>
            </Cell>
            <Cell label="Lag">{describeLag(status, now)}</Cell>
            <Cell class="wide">
              <Message text={status.warning?.message ?? status.message} />
              {status.history !== undefined && <div class="quiet">History: {status.history}</div>}
            </Cell>
          </Row>
        ))}
      </CompactTable>
    </CollapsibleSection>
  );
