/** The scenarios of a region in their order, optionally with a checkbox each. */
import { firstFew } from '../../../src/domain/first-few.ts';
import type { LeftOutScenario } from '../../../src/domain/ownership/states.ts';
import type { PlannedScenario } from '../../../src/domain/region/plan.ts';
import { span } from '../../parts/duration.ts';
import { formatMessage } from '../../parts/names.ts';
import { PredictionState } from '../../parts/prediction.tsx';
import { State } from '../../parts/state.tsx';
import { Body, Cell, Row, RowName, Table } from '../../parts/table.tsx';

interface Props {
  readonly scenarios: readonly PlannedScenario[];
  readonly selection?: { readonly except: readonly string[]; readonly onToggle: (key: string) => void };
}

export const LeftOut = ({ scenarios }: { readonly scenarios: readonly LeftOutScenario[] }) => (
  <>
    {scenarios.map(({ key, message, isDeleted }) => (
      <p key={key}>
        <bdi>{`${key} is left out: ${message}.`}</bdi>
        {isDeleted && ' If that is part of the disaster, select it when you fail over.'}
      </p>
    ))}
  </>
);

export const PlanTable = ({ scenarios, selection }: Props) => (
  <Table
    label="Scenarios in order"
    class="compact failovers"
    head={['Scenario', 'Ready in', 'Data loss', 'Notes']}
  >
    <Body>
      {scenarios.map(({ key, readyMillis, lossMillis, after, blocker, warnings, outcome, basis, data }) => (
        <Row key={key}>
          <RowName>
            {selection === undefined ? (
              <a href={`#/scenario/${key}`}>{key}</a>
            ) : (
              <label class="pick">
                <input
                  type="checkbox"
                  checked={!selection.except.includes(key)}
                  onChange={() => selection.onToggle(key)}
                />
                {key}
              </label>
            )}
          </RowName>
          <Cell label="Ready in">{blocker === undefined ? span(readyMillis) : '–'}</Cell>
          <Cell label="Data loss">{lossMillis === undefined ? '–' : span(lossMillis)}</Cell>
          <Cell class="wide">
            <PredictionState outcome={outcome} basis={basis} />
            {blocker === undefined && data !== 'None' && <p>Its data is {data.toLowerCase()}.</p>}
            {after.length > 0 && <p>After {firstFew(after, 3)}.</p>}
            {warnings
              .filter((text) => text !== basis)
              .map((text) => (
                <p key={text}>
                  <State mark="warn">
                    <bdi>{formatMessage(text)}</bdi>
                  </State>
                </p>
              ))}
          </Cell>
        </Row>
      ))}
    </Body>
  </Table>
);
