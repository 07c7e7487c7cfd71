/** What people may ask of an execution while it runs or waits: the same as `antipode pause`, `approve` and the others. */
import { useState } from 'preact/hooks';
import type { Control } from '../../../src/api/v1alpha1/dr-execution-control.ts';
import { isWaived, maySkip } from '../../../src/domain/execution/control.ts';
import { tooLateToCancel, whenCancelled } from '../../../src/domain/execution/went-back.ts';
import type { ExecutionNow } from '../../live/executions.ts';
import { messageOf } from '../../live/requests.ts';
import { useLive } from '../../live/use-live.ts';
import { Button } from '../../parts/button.tsx';
import { withStop } from '../../parts/names.ts';
import { LeaveOut } from './leave-out.tsx';

export function Steering({ execution }: { execution: ExecutionNow }) {
  const { whyNot, steer } = useLive();
  const [refusal, setRefusal] = useState<string>();
  const [isSure, setSure] = useState(false);
  const { namespace, name, spec, status } = execution;
  const { control = {} } = spec;
  const steps = status.steps ?? [];
  const not = whyNot(namespace, 'patch DRExecutions');
  const ask = (changes: Control): void => {
    setRefusal(undefined);
    setSure(false);
    steer(namespace, name, changes).catch((error: unknown) => setRefusal(messageOf(error)));
  };
  const open = steps.filter((step) => maySkip(step) && step.phase !== 'Succeeded' && !isWaived(step));
  const late = tooLateToCancel(status);
  // A planned move that goes on all the same may need a step left out.
  if (control.cancelled === true && late === undefined)
    return <p class="quiet">It was cancelled, and {whenCancelled(status)}.</p>;
  return (
    <section class="steering" aria-label="What you can do">
      <div class="buttons">
        {spec.approval === 'Required' && control.approved !== true && (
          <Button look="main" not={not} onClick={() => ask({ approved: true })}>
            Approve
          </Button>
        )}
        <Button not={not} onClick={() => ask({ paused: control.paused !== true })}>
          {control.paused === true ? 'Go on' : 'Pause'}
        </Button>
        {status.plan?.namesOnRequest === true && control.moveNames !== true && (
          <Button look="main" not={not} onClick={() => ask({ moveNames: true })}>
            Move names
          </Button>
        )}
        {steps.some(({ phase }) => phase === 'Failed') && (
          <Button not={not} onClick={() => ask({ retry: (control.retry ?? 0) + 1 })}>
            Try failed steps again
          </Button>
        )}
        {isSure && late === undefined ? (
          <Button look="danger" not={not} onClick={() => ask({ cancelled: true })}>
            Cancel it for good
          </Button>
        ) : (
          <Button look="careful" not={not ?? (late && `Too late: ${late}.`)} onClick={() => setSure(true)}>
            Cancel…
          </Button>
        )}
      </div>
      {open.length > 0 && not === undefined && (
        <LeaveOut steps={open} onLeaveOut={(one) => ask({ skip: [...(control.skip ?? []), one] })} />
      )}
      {refusal !== undefined && (
        <p class="error" role="alert">
          <bdi>{withStop(refusal)}</bdi>
        </p>
      )}
    </section>
  );
}
