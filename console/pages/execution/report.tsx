/** The report of a finished execution: results against the objectives, warnings and the state of each PVC. */

import type { ReplicatorResult } from '../../../src/api/v1alpha1/dr-scenario-replicators.ts';
import type { PvcState } from '../../../src/api/v1alpha1/dr-scenario-volumes.ts';
import { millis } from '../../../src/domain/base/time.ts';
import { isLossGrowing } from '../../../src/domain/objects/point-format/stored-text.ts';
import type { ConsoleExecution } from '../../live/executions.ts';
import { span } from '../../parts/duration.ts';
import { Fact, Facts } from '../../parts/facts.tsx';
import { partsOf } from '../../parts/names.ts';
import { Message, Paragraphs } from '../../parts/notice.tsx';
import { Section } from '../../parts/section.tsx';
import { type Mark, State } from '../../parts/state.tsx';
import { Cell, CompactTable, MessageCell, Row, RowName } from '../../parts/table.tsx';
import { formatTimestamps } from '../../parts/timestamp.ts';
import { DownloadReport } from './download-report.tsx';
import { Lost, Outcome, RecoveryTime } from './outcome.tsx';

export function Report({ execution }: { execution: ConsoleExecution }) {
  const { spec, status } = execution;
  const { report, message = '' } = status;
  return (
    <Section id="report" title="Report">
      <div class="report">
        <p class="verdict">
          <Outcome execution={execution} />
          {message !== '' && ': '}
          <Message text={message} />
        </p>
        {report !== undefined && (
          <Facts>
            <Fact
              term={spec.kind === 'Test' ? 'Data loss in a real failover' : 'Data loss'}
              note={isLossGrowing(report) ? 'and growing: the source may still accept writes' : undefined}
            >
              <Lost status={status} />
            </Fact>
            <Fact term="Recovery time">
              <RecoveryTime status={status} />
            </Fact>
            {report.outageMillis !== undefined && (
              <Fact term="Whole outage" note="since the source last served">
                {span(millis(report.outageMillis))}
              </Fact>
            )}
            <Fact term="Objects restored">{report.objectsRestored}</Fact>
            {report.serving !== undefined && (
              <Fact term="Application">
                <bdi>{formatTimestamps(report.serving)}</bdi>
              </Fact>
            )}
          </Facts>
        )}
        <DownloadReport execution={execution} />
        <Warnings warnings={report?.warnings ?? []} />
        <ReplicatorLosses results={report?.replicators ?? []} />
        <RestoredPvcs claims={report?.claims ?? []} />
        <Paragraphs texts={report?.notes ?? []} />
      </div>
    </Section>
  );
}

const Warnings = ({ warnings }: { warnings: readonly string[] }) =>
  warnings.length === 0 ? null : (
    <div>
      <h3>Warnings</h3>
      <ul class="warnings">
        {warnings.map((text) => (
          <li key={text}>
            <State mark="warn">
              <Message text={text} />
            </State>
          </li>
        ))}
      </ul>
    </div>
  );

const PVC_STATES: Readonly<Record<PvcState['state'], readonly [Mark, string]>> = {
  HasData: ['ok', 'Restored with data'],
  Empty: ['warn', 'Restored empty'],
  Waiting: ['wait', 'Waiting'],
  Wrong: ['fail', 'Has the wrong data'],
};

const ReplicatorLosses = ({ results }: { results: readonly ReplicatorResult[] }) =>
  results.length === 0 ? null : (
    <CompactTable label="Data loss of replicators" head={['Replicator', 'Method', 'Data lost']}>
      {results.map(({ name, method, lost }) => (
        <Row key={name}>
          <RowName>{name}</RowName>
          <Cell label="Method">{method}</Cell>
          <Cell label="Data lost">{lost}</Cell>
        </Row>
      ))}
    </CompactTable>
  );

const RestoredPvcs = ({ claims }: { claims: readonly PvcState[] }) =>
  claims.length === 0 ? null : (
    <CompactTable label="Restored PVCs" head={['PVC', 'Data', 'Data loss', 'Details']}>
      {claims.map(({ claim, state, lost, message }) => (
        <Row key={claim}>
          <RowName>
            <b>{partsOf(claim).name}</b> <span class="quiet">{partsOf(claim).namespace}</span>
          </RowName>
          <Cell label="Data">
            <State mark={PVC_STATES[state][0]}>{PVC_STATES[state][1]}</State>
          </Cell>
          <Cell label="Data loss">{lost ?? '–'}</Cell>
          <MessageCell text={message} />
        </Row>
      ))}
    </CompactTable>
  );
