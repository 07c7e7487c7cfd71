/** The buttons that download an execution's signed report, or the reason why it cannot be downloaded. */
import { useState } from 'preact/hooks';
import type { ReportFormat } from '../../../src/api/v1alpha1/report-config-map.ts';
import { locateReport } from '../../../src/domain/executions/report/published-report.ts';
import type { ExecutionObject } from '../../../src/domain/records/scenario/facts.ts';
import { useLive } from '../../live/use-live.ts';
import { Button } from '../../parts/button.tsx';
import { ErrorMessage, Paragraph } from '../../parts/notice.tsx';
import { saveFile } from '../../parts/save-file.ts';

export function DownloadReport({ execution }: { execution: ExecutionObject }) {
  const { reportOf } = useLive();
  const [error, setError] = useState<string>();
  const location = locateReport(execution.status.evidence);
  if (location.kind === 'unavailable') return <Paragraph class="quiet" text={location.message} />;
  const download = async (format: ReportFormat): Promise<void> => {
    setError(undefined);
    const file = await reportOf(execution, format);
    if (file.kind === 'file') saveFile(`${execution.name}.${format}`, file.text);
    else setError(file.message);
  };
  return (
    <div>
      <div class="buttons">
        <Button onClick={() => void download('json')}>Download signed report (JSON)</Button>
        <Button onClick={() => void download('html')}>Download report (HTML)</Button>
        <span class="why">
          Each download is verified. To verify a saved file, run{' '}
          <code>kubectl dr report verify {execution.name}.json --key public.pem</code>
        </span>
      </div>
      <ErrorMessage text={error} />
    </div>
  );
}
