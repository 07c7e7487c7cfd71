/** The execution page: progress while the execution runs, and the report afterwards. */

import { fromRfc3339, type Instant } from '../../../src/domain/base/time.ts';
import { hasEnded } from '../../../src/domain/records/journal/ended.ts';
import { hasSteps, isDrTest, moves, opensDatabase } from '../../../src/domain/records/journal/plan-kind.ts';
import { isRollingBack } from '../../../src/domain/records/journal/rollback.ts';
import type { ConsoleExecution } from '../../live/executions.ts';
import { useWorld } from '../../live/use-live.ts';
import { Message, Notice, Paragraph } from '../../parts/notice.tsx';
import { Missing, Section, Title } from '../../parts/section.tsx';
import { exact } from '../../parts/timestamp.ts';
import { regionHref, scenarioHref } from '../../route.ts';
import { UndoButton } from '../point/restore-dialog.tsx';
import { groupRows } from '../region/recovery-rows.ts';
import { RecoveryTimeline } from '../region/recovery-timeline.tsx';
import { Controls } from './controls.tsx';
import { Checks } from './outcome.tsx';
import { Progress } from './progress.tsx';
import { Report } from './report.tsx';
import { Steps } from './steps.tsx';

export function Execution({ namespace, name }: { namespace: string; name: string }) {
  const { executions, scenarios, now } = useWorld();
  const execution = executions.find((one) => one.namespace === namespace && one.name === name);
  if (execution === undefined) return <Missing what="DRExecution" namespace={namespace} name={name} />;
  const { spec, status } = execution;
  const { phase = 'Pending', steps = [] } = status;
  const scenario = scenarios.find((one) => one.namespace === namespace && one.name === spec.scenario);
  return (
    <>
      <Head execution={execution} now={now} />
      {isDrTest(spec) && !hasEnded(execution) && (
        <Notice mark="ok">
          <p>
            This DR test runs in isolated namespaces. Production is not affected, and replication continues.
          </p>
        </Notice>
      )}
      {phase === 'Running' && isRollingBack(status) && (
        <Notice mark="warn">
          <p>The move was aborted. The application is rolling back to {status.plan?.sourceRegion}.</p>
        </Notice>
      )}
      {phase === 'Pending' && (
        <Notice mark="wait">
          <p>
            Not started yet. <Message text={status.message ?? ''} />
          </p>
        </Notice>
      )}
      {phase === 'Running' && !hasSteps(spec.kind) && (
        <Notice mark="wait">
          <Paragraph text={status.message ?? ''} />
        </Notice>
      )}
      {!hasEnded(execution) && hasSteps(spec.kind) && <Controls execution={execution} />}
      {phase === 'Running' && hasSteps(spec.kind) && (
        <Progress
          status={status}
          predicted={spec.kind === 'Failover' ? scenario?.status.rto : undefined}
          now={now}
        />
      )}
      {hasEnded(execution) && <Report execution={execution} />}
      {hasEnded(execution) && scenario && <UndoButton key={name} execution={execution} scenario={scenario} />}
      {steps.some(({ kind }) => kind === 'Check' || kind === 'Verify') && (
        <Section id="checks" title="Checks">
          <Checks steps={steps} />
        </Section>
      )}
      {steps.length > 0 && spec.group !== undefined && (
        <RecoveryTimeline id="recovery" title="Scenarios" rows={groupRows(execution, { executions, now })} />
      )}
      {/* The timeline of a group lacks its cleanup, which matters only if it has failed. */}
      {steps.some(
        (step) => spec.group === undefined || (step.kind === 'Cleanup' && step.phase === 'Failed'),
      ) && <Steps status={status} now={now} />}
    </>
  );
}

function Head({ execution, now }: { execution: ConsoleExecution; now: Instant }) {
  const { namespace, spec, status } = execution;
  const startedAt = fromRfc3339(status.startedAt ?? '');
  const subject = spec.group?.region ?? spec.scenario;
  const target = moves(spec.kind) && status.plan ? ` to ${status.plan.recoveryRegion}` : '';
  return (
    <header class="page-head">
      <p>
        <a href={spec.group ? regionHref(subject) : scenarioHref({ namespace, name: subject })}>{subject}</a>
      </p>
      <Title>
        {opensDatabase(spec) ? 'Database copy' : spec.kind} of {subject}
        {target}
      </Title>
      <p>
        {startedAt !== undefined && `Started at ${exact(startedAt, now)} UTC: `}
        <Message text={spec.reason} />
      </p>
    </header>
  );
}
