/** The report of a finished execution: results against the objectives, warnings and the state of each PVC. */

import type { ReplicatorResult } from '../../../src/api/v1alpha1/dr-scenario-replicators.ts';
import type { PvcState } from '../../../src/api/v1alpha1/dr-scenario-volumes.ts';
import type { ReportFormat } from '../../../src/api/v1alpha1/report-config-map.ts';
import { millis } from '../../../src/domain/base/time.ts';
import { locateReport } from '../../../src/domain/executions/report/published-report.ts';
import { isLossGrowing } from '../../../src/domain/objects/point-format/stored-text.ts';
import { opensDatabase } from '../../../src/domain/records/journal/plan-kind.ts';
import type { ConsoleExecution } from '../../live/executions.ts';
import { fetchReport } from '../../live/published.ts';
import { useAction, useLive } from '../../live/use-live.ts';
import { Button } from '../../parts/button.tsx';
import { Fact, Facts } from '../../parts/figures.tsx';
import { partsOf } from '../../parts/names.ts';
import { ErrorMessage, Message, Paragraph, Paragraphs } from '../../parts/notice.tsx';
import { saveFile } from '../../parts/save-file.ts';
import { Section } from '../../parts/section.tsx';
import { type Mark, State } from '../../parts/state.tsx';
import { CompactTable, Named } from '../../parts/table.tsx';
import { formatTimestamps, span } from '../../parts/timestamp.ts';
import { Notes } from '../region/plan-table.tsx';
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
        {report !== undefined && !opensDatabase(spec) && (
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
      <Notes notes={warnings.map((text) => ({ mark: 'warn', text }))} />
    </div>
  );

const PVC_STATES: Readonly<Record<PvcState['state'], readonly [Mark, string]>> = {
  HasData: ['ok', 'Restored with data'],
  Empty: ['warn', 'Restored empty'],
  Waiting: ['wait', 'Waiting'],
  Wrong: ['fail', 'Has the wrong data'],
};

const ReplicatorLosses = ({ results }: { results: readonly ReplicatorResult[] }) => (
  <CompactTable
    label="Data loss of replicators"
    rows={results}
    rowKey={({ name }) => name}
    columns={{ Replicator: (one) => one.name, Method: (one) => one.method, 'Data lost': (one) => one.lost }}
    last="value"
  />
);

const RestoredPvcs = ({ claims }: { claims: readonly PvcState[] }) => (
  <CompactTable
    label="Restored PVCs"
    rows={claims}
    rowKey={({ claim }) => claim}
    columns={{
      PVC: ({ claim }) => <Named name={partsOf(claim).name} about={partsOf(claim).namespace} />,
      Data: ({ state }) => <State mark={PVC_STATES[state][0]}>{PVC_STATES[state][1]}</State>,
      'Data loss': ({ lost }) => lost ?? '–',
      Details: ({ message }) => <Message text={message} />,
    }}
  />
);

/** The buttons that download an execution's signed report, or the reason why it cannot be downloaded. */
function DownloadReport({ execution }: { execution: ConsoleExecution }) {
  const { fetch } = useLive();
  const { run, refusal } = useAction();
  const location = locateReport(execution.status.evidence);
  if (location.kind === 'unavailable') return <Paragraph class="quiet" text={location.message} />;
  const download = (format: ReportFormat): void =>
    run(async () => saveFile(`${execution.name}.${format}`, (await fetchReport(fetch, execution))[format]));
  return (
    <div>
      <div class="buttons">
        <Button onClick={() => download('json')}>Download signed report (JSON)</Button>
        <Button onClick={() => download('html')}>Download report (HTML)</Button>
        <span class="why">
          Each download is verified. To verify a saved file, run{' '}
          <code>kubectl dr report verify {execution.name}.json --key public.pem</code>
        </span>
      </div>
      <ErrorMessage text={refusal} />
    </div>
  );
}
