/** One execution: as it runs, what it waits for; afterwards what came of it. */

import { hasEnded } from '../../../src/domain/execution/ended.ts';
import { moves } from '../../../src/domain/execution/move-kinds.ts';
import { isGoingBack } from '../../../src/domain/execution/went-back.ts';
import { fromRfc3339, type Instant } from '../../../src/domain/time.ts';
import type { ExecutionNow } from '../../live/executions.ts';
import { useWorld } from '../../live/use-live.ts';
import { exact } from '../../parts/moment.ts';
import { withStop } from '../../parts/names.ts';
import { Notice } from '../../parts/notice.tsx';
import { Section, Title } from '../../parts/section.tsx';
import { scenarioHref } from '../../route.ts';
import { Missing } from '../missing.tsx';
import { Checks } from './checks.tsx';
import { Progress } from './progress.tsx';
import { Report } from './report.tsx';
import { Steering } from './steering.tsx';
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
      {spec.kind === 'Test' && !hasEnded(execution) && (
        <Notice mark="ok">
          <p>It runs in namespaces of its own. What is at work is not touched, and copies go on.</p>
        </Notice>
      )}
      {phase === 'Running' && isGoingBack(status) && (
        <Notice mark="warn">
          <p>The move is given up: the application goes back to {status.plan?.sourceRegion}.</p>
        </Notice>
      )}
      {phase === 'Pending' && (
        <Notice mark="wait">
          <p>
            Not started yet. <bdi>{withStop(status.message ?? '')}</bdi>
          </p>
        </Notice>
      )}
      {!hasEnded(execution) && <Steering execution={execution} />}
      {phase === 'Running' && (
        <Progress
          status={status}
          predicted={spec.kind === 'Failover' ? scenario?.status.rto : undefined}
          now={now}
        />
      )}
      {hasEnded(execution) && <Report execution={execution} />}
      {steps.some(({ kind }) => kind === 'Check') && (
        <Section id="checks" title="Checks">
          <Checks steps={steps} />
        </Section>
      )}
      {steps.length > 0 && <Steps status={status} now={now} />}
    </>
  );
}

function Head({ execution, now }: { execution: ExecutionNow; now: Instant }) {
  const { namespace, spec, status } = execution;
  const startedAt = fromRfc3339(status.startedAt ?? '');
  const target = moves(spec.kind) && status.plan ? ` to ${status.plan.recoveryRegion}` : '';
  return (
    <header class="page-head">
      <p>
        <a href={scenarioHref({ namespace, name: spec.scenario })}>{spec.scenario}</a>
      </p>
      <Title>
        {spec.kind} of {spec.scenario}
        {target}
      </Title>
      <p>
        {startedAt !== undefined && `Started at ${exact(startedAt, now)} UTC: `}
        <bdi>{withStop(spec.reason)}</bdi>
      </p>
    </header>
  );
}
