/** Previews and confirms an operation on the scenarios of a region. */
import { useMemo, useState } from 'preact/hooks';
import { ALL_SCENARIOS } from '../../../src/api/v1alpha1/dr-execution-group.ts';
import { type GroupRequest, selectOwners } from '../../../src/domain/views/region/group.ts';
import {
  confirmedGroup,
  groupConsequence,
  type PolicyObject,
  planRegion,
} from '../../../src/domain/views/region/plan.ts';
import { useWorld } from '../../live/use-live.ts';
import { Button } from '../../parts/button.tsx';
import { useConfirmedStart } from '../../parts/confirmation.tsx';
import { Dialog } from '../../parts/dialog.tsx';
import { TextInput, toggled } from '../../parts/field.tsx';
import { count, formatMessage } from '../../parts/names.ts';
import { LeftOut, PlanTable } from './plan-table.tsx';

interface Props {
  readonly request: GroupRequest;
  readonly verb: string;
  readonly policies: readonly PolicyObject[];
  readonly onLeave: () => void;
}

export function GroupDialog({ request, verb, policies, onLeave }: Props) {
  const { kind } = request;
  const { region } = request.group;
  // Fixed when the dialog opens, so that the user confirms what they have read.
  const [world] = useState(useWorld());
  const [{ scenarios: all, leftOut }] = useState(() =>
    planRegion({ ...request, includeDeleted: true }, world, policies),
  );
  // Deleted applications are listed, but not selected.
  const [except, setExcept] = useState(() =>
    selectOwners(request, world.scenarios).leftOut.flatMap(({ key, isDeleted }) => (isDeleted ? key : [])),
  );
  const [operatorNamespace, setOperatorNamespace] = useState('antipode-system');
  const plan = useMemo(() => {
    const group = { ...request.group, except: [...except, ...leftOut.map(({ key }) => key)] };
    return planRegion({ ...request, includeDeleted: true, group }, world, policies);
  }, [except]);
  const chosen = new Map(plan.scenarios.map((one) => [one.key, one]));
  const { namespace, group } = confirmedGroup(request.group, plan, operatorNamespace);
  const { inputs, action } = useConfirmedStart({
    namespace,
    subject: region,
    execution: { scenario: ALL_SCENARIOS, kind, group },
    blocker: chosen.size === 0 ? 'Select at least one scenario.' : undefined,
  });
  const onToggle = (key: string): void => setExcept(toggled(except, key));
  const label = `${verb} ${count(chosen.size, 'scenario')}`;
  const variant = kind === 'Test' ? 'main' : 'danger';
  return (
    <Dialog title={`${verb} ${region}`} isWide onLeave={onLeave} action={{ ...action, label, variant }}>
      <p class="loss">{plan.summary}.</p>
      <p>{formatMessage(groupConsequence(request, world))}</p>
      {inputs}
      {group.allNamespaces && (
        <TextInput
          label="Namespace of the operator (needed for scenarios of several namespaces)"
          value={operatorNamespace}
          onValue={setOperatorNamespace}
        />
      )}
      <div class="buttons">
        <Button
          variant="plain"
          onClick={() => setExcept(except.length === 0 ? all.map(({ key }) => key) : [])}
        >
          {except.length === 0 ? 'Select none' : 'Select all'}
        </Button>
      </div>
      <PlanTable scenarios={all.map((one) => chosen.get(one.key) ?? one)} selection={{ except, onToggle }} />
      <LeftOut scenarios={leftOut} />
    </Dialog>
  );
}
