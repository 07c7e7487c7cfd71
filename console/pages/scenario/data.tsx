/**
 * The sections about a scenario's data: its PVCs, replicators and retained volumes. The status lists the PVCs without
 * data first.
 */

import type { ComponentChildren } from 'preact';
import type { ReplicatorStatus } from '../../../src/api/v1alpha1/dr-scenario-replicators.ts';
import type { Consistency, RetainedVolume } from '../../../src/api/v1alpha1/dr-scenario-volumes.ts';
import { describeProgress } from '../../../src/domain/base/progress.ts';
import { preparationNotes } from '../../../src/domain/data/databases/guarantee.ts';
import { describeLag } from '../../../src/domain/data/replicators/lag.ts';
import { describeRetained } from '../../../src/domain/executions/deletion/may-delete.ts';
import type { VolumeLine } from '../../../src/domain/views/overview/overview.ts';
import { useNow } from '../../live/use-live.ts';
import { Ago } from '../../parts/figures.tsx';
import { count, partsOf } from '../../parts/names.ts';
import { Message } from '../../parts/notice.tsx';
import { CollapsibleSection } from '../../parts/section.tsx';
import { type Mark, State } from '../../parts/state.tsx';
import { CompactTable, Named } from '../../parts/table.tsx';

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

export const Pvcs = ({ volumes }: { volumes: readonly VolumeLine[] }) => (
  <CollapsibleSection
    summary={summarize(volumes)}
    needsAttention={volumes.some((volume) => isAtRisk(volume) || volume.transfers.length > 0)}
    id="claims"
    title="PVCs"
  >
    <CompactTable
      label="PVCs and their replication"
      rows={volumes}
      rowKey={({ claim }) => claim}
      empty="The latest recovery point has no PVCs."
      columns={VOLUME_COLUMNS}
    />
  </CollapsibleSection>
);

const VOLUME_COLUMNS: Readonly<Record<string, (volume: VolumeLine) => ComponentChildren>> = {
  PVC: ({ claim }) => <Named name={partsOf(claim).name} about={partsOf(claim).namespace} />,
  Replication: (volume) => (
    <>
      <Data volume={volume} />
      {volume.consistency !== undefined && <div class="quiet">{CONSISTENCY[volume.consistency]}</div>}
      {preparationNotes(volume).map((note) => (
        <div key={note} class="quiet">
          {note}
        </div>
      ))}
    </>
  ),
  'Data as of': ({ instant, prefill, readBack }) => (
    <>
      {instant === undefined ? <span class="quiet">–</span> : <Ago at={instant} />}
      <Since label="Pre-filled" at={prefill?.asOf} />
      <Since label="Read back" at={readBack?.at} />
    </>
  ),
  Details: ({ unprotected, reason = '', transfers }) => (
    <>
      <Message text={unprotected?.message ?? reason} />
      {transfers.map((transfer) => (
        <div key={transfer.operation}>
          <State mark="busy">{`${transfer.operation} in ${transfer.region}: ${describeProgress(transfer)}`}</State>
        </div>
      ))}
    </>
  ),
};

const Since = ({ label, at }: { label: string; at: string | undefined }) =>
  at === undefined ? null : (
    <div class="quiet">
      {label}: <Ago at={at} />
    </div>
  );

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
export function Replicators({ replicators }: { replicators: readonly ReplicatorStatus[] }) {
  const now = useNow();
  const markOf = (one: ReplicatorStatus): Mark =>
    isHealthy(one) ? 'ok' : one.state === 'Initializing' ? 'wait' : 'warn';
  return replicators.length === 0 ? null : (
    <CollapsibleSection
      summary={replicators.map((status) => `${status.name}: lag ${describeLag(status, now)}`).join(', ')}
      needsAttention={!replicators.every(isHealthy)}
      id="replicators"
      title="Replicators"
    >
      <CompactTable
        label="Replicators and their lag"
        rows={replicators}
        rowKey={({ name }) => name}
        columns={{
          Replicator: ({ name, method }) => <Named name={name} about={method} />,
          State: (one) => <State mark={markOf(one)}>{one.state}</State>,
          Lag: (one) => describeLag(one, now),
          Details: ({ warning, message, history }) => (
            <>
              <Message text={warning?.message ?? message} />
              {history !== undefined && <div class="quiet">History: {history}</div>}
            </>
          ),
        }}
      />
    </CollapsibleSection>
  );
}
