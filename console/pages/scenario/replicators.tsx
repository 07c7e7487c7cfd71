/** The replicators of a scenario, with their lag. */

import type { ReplicatorStatus } from '../../../src/api/v1alpha1/dr-scenario-replicators.ts';
import type { Instant } from '../../../src/domain/base/time.ts';
import { describeLag } from '../../../src/domain/data/replicators/lag.ts';
import { Message } from '../../parts/notice.tsx';
import { CollapsibleSection } from '../../parts/section.tsx';
import { State } from '../../parts/state.tsx';
import { Cell, CompactTable, Row, RowName } from '../../parts/table.tsx';

const isHealthy = ({ state, warning }: ReplicatorStatus): boolean =>
  state === 'Replicating' && warning === undefined;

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
