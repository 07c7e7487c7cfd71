/** The failover dialog. It shows the consequences, and requires the scenario's name and a reason. */
import { useState } from 'preact/hooks';
import type { PointStatus } from '../../../src/api/v1alpha1/dr-scenario-points.ts';
import { findCondition } from '../../../src/domain/base/conditions.ts';
import { fromRfc3339, instant, millis, parseDuration } from '../../../src/domain/base/time.ts';
import { failoverPointUpTo, keptPoints } from '../../../src/domain/data/points/last-good-data.ts';
import { newestFirst } from '../../../src/domain/data/points/point-order.ts';
import { copiesIn } from '../../../src/domain/executions/protection/copies.ts';
import { describeLoss } from '../../../src/domain/executions/protection/loss.ts';
import {
  directionOf,
  type ScenarioFacts,
  type ScenarioObject,
  specOf,
} from '../../../src/domain/records/scenario/facts.ts';
import { dependencyWarnings } from '../../../src/domain/records/scenario/order.ts';
import { lossEnds, lossWith } from '../../../src/domain/views/overview/figures.ts';
import { isDown } from '../../../src/domain/views/overview/outage.ts';
import { describePrediction, predict } from '../../../src/domain/views/overview/prediction.ts';
import {
  describeSelfFencing,
  expectedRefusal,
  type FailoverPreview,
  failoverNotes,
  failoverWarnings,
  previewFailover,
} from '../../../src/domain/views/overview/previews.ts';
import { useConfirmedStart } from '../../parts/confirmation.tsx';
import { Dialog } from '../../parts/dialog.tsx';
import { Checkbox, Select, TextInput, toggled } from '../../parts/field.tsx';
import { formatMessage } from '../../parts/names.ts';
import { Message, Notice, Paragraph, Paragraphs } from '../../parts/notice.tsx';
import { OUTCOME_MARKS, State } from '../../parts/state.tsx';
import { clock, exact, span } from '../../parts/timestamp.ts';
import { scenarioHref } from '../../route.ts';

/** Selects the newest verified recovery point at the time the failover starts. */
const LATEST = 'latest';

export function Failover({ facts }: { facts: ScenarioFacts }) {
  const { scenario } = facts;
  const { name, namespace } = scenario;
  // Fixed when the dialog opens: a confirmation for one direction must not apply to the other.
  const [{ from, to }] = useState(() => directionOf(scenario));
  const [point, setPoint] = useState(LATEST);
  const [accepted, setAccepted] = useState<string[]>([]);
  const request = { kind: 'Failover', from, recoveryPoint: point } as const;
  const { empty = [] } = expectedRefusal(facts, request) ?? {};
  // The status lists the empty volumes only of the newest point. A refusal names any other loss.
  const isAsked =
    point !== LATEST ||
    scenario.status.feasibility?.findings.some((one) => one.reason === 'DiscardsRestoredData');
  const [named, setNamed] = useState('');
  const typed = isAsked ? named.split(/[\s,]+/).filter((volume) => volume !== '') : [];
  const acceptEmpty = [...new Set([...empty.filter((volume) => accepted.includes(volume)), ...typed])];
  const execution = { ...request, scenario: name, ...(acceptEmpty.length > 0 && { acceptEmpty }) };
  const expected = expectedRefusal(facts, execution);
  const mustChoose = expected?.rule === 'MuchVanished';
  const blocker = mustChoose ? 'Choose a recovery point first.' : expected && formatMessage(expected.message);
  const { inputs, action } = useConfirmedStart(
    { namespace, subject: name, execution, blocker },
    defaultReason(facts),
  );
  const leave = (): void => location.assign(scenarioHref(scenario));
  return (
    <Dialog
      title={`Fail over ${name} to ${to}`}
      onLeave={leave}
      action={{ ...action, label: `Fail over ${name}` }}
    >
      <FailoverCost facts={facts} point={point} onPoint={setPoint} mustChoose={mustChoose} />
      <Paragraphs texts={dependencyWarnings(scenario)} />
      {empty.map((volume) => (
        <Checkbox
          key={volume}
          class="choice-row"
          checked={accepted.includes(volume)}
          onChange={() => setAccepted(toggled(accepted, volume))}
        >
          <span>
            Start <bdi>{volume}</bdi> empty
          </span>
        </Checkbox>
      ))}
      {isAsked && (
        <div class="confirm">
          <TextInput
            label="Volumes or databases that may lose their data (NAMESPACE/NAME, optional)"
            value={named}
            onValue={setNamed}
          />
        </div>
      )}
      {inputs}
    </Dialog>
  );
}

const defaultReason = (facts: ScenarioFacts): string =>
  isDown(facts.active, facts.now)
    ? `${facts.active?.name} has been down since ${clock(fromRfc3339(facts.active?.status.failingSince ?? '') ?? lossEnds(facts))} UTC`
    : '';

interface CostProps {
  readonly facts: ScenarioFacts;
  /** The name of a recovery point, or `latest`. */
  readonly point: string;
  readonly onPoint: (name: string) => void;
  /** The latest point has an unconfirmed mass deletion. */
  readonly mustChoose: boolean;
}

/**
 * The consequences of a failover: data loss, PVCs restored empty, and the risk that the source keeps serving.
 */
function FailoverCost({ facts, point, onPoint, mustChoose }: CostProps) {
  const { status } = facts.scenario;
  const preview = previewFailover(facts, point);
  const warnings = failoverWarnings(facts, preview);
  const prediction = predict(facts, { kind: 'Failover', recoveryPoint: point });
  const lastGood = keptPoints(status).map((kept) =>
    failoverPointUpTo(kept, status.recoveryPoints ?? [], status, preview.to),
  );
  const options = newestFirst(status.recoveryPoints ?? []).map(
    (one) => [one.name, describePoint(one, facts, lastGood.includes(one.name))] as const,
  );
  const denied = findCondition(status.conditions ?? [], 'AutomaticFailover');
  return (
    <>
      {mustChoose ? (
        <Paragraph
          class="loss"
          text={`${status.vanished?.message}. Choose the last good point, or a newer one to accept that loss`}
        />
      ) : (
        <Loss preview={preview} facts={facts} />
      )}
      <Source preview={preview} facts={facts} />
      {denied?.reason === 'FailoverDenied' && (
        <Notice mark="warn">
          <p>
            Automatic failover was blocked: <Message text={denied.message} /> You can still fail over
            manually.
          </p>
        </Notice>
      )}
      <label class="field">
        <span>Recovery point</span>
        <Select value={point} onValue={onPoint} options={[[LATEST, 'Latest verified'], ...options]} />
      </label>
      {preview.point !== undefined && (
        <State mark={OUTCOME_MARKS[prediction.outcome]}>
          <Message text={describePrediction(prediction)} />
        </State>
      )}
      {[...warnings, ...failoverNotes(facts)]
        .filter((text) => text !== prediction.basis)
        .map((warning) => (
          <Notice key={warning} mark="warn">
            <Paragraph text={warning} />
          </Notice>
        ))}
      {warnings.length === 0 && preview.loss?.kind === 'Duration' && (status.volumes ?? []).length > 0 && (
        <p>All replicated PVCs will be restored with their data.</p>
      )}
      <ExpectedRecoveryTime scenario={facts.scenario} />
    </>
  );
}

/** Ends with the name, by which messages refer to a point. */
function describePoint(point: PointStatus, facts: ScenarioFacts, isLastGood: boolean): string {
  const loss = lossWith(copiesIn(point, facts.scenario), facts);
  const at = exact(fromRfc3339(point.capturedAt) ?? facts.now, facts.now);
  const verification = point.provenAt ? ', tested' : point.verifiedAt ? '' : ', not verified';
  const state = point.damage === undefined ? verification : ', damaged';
  return `${at}${isLastGood ? ', last good point' : ''}: loses ${describeLoss(loss, span)}${state} (${point.name})`;
}

interface PartProps {
  readonly preview: FailoverPreview;
  readonly facts: ScenarioFacts;
}

function Loss({ preview: { noPoint = '', loss }, facts }: PartProps) {
  if (loss === undefined) return <Paragraph class="loss" text={noPoint} />;
  if (loss.kind !== 'Duration')
    return (
      <>
        <p class="loss">
          The failover will lose <b>{describeLoss(loss)}</b>.
        </p>
        {loss.kind === 'Everything' && <LostVolumes names={loss.names} scenario={facts.scenario} />}
      </>
    );
  const until = lossEnds(facts);
  return (
    <p class="loss">
      <b>{span(loss.millis)}</b> of changes will be lost: everything written between{' '}
      {exact(instant(until - loss.millis), facts.now)} and {exact(until, facts.now)} UTC.
    </p>
  );
}

/** Writes that the source accepts alongside the recovery region are lost, or must be merged manually. */
function Source({ preview: { from, to, source, closes, selfFences }, facts: { active } }: PartProps) {
  const overlap = `alongside ${to} until Antipode has fenced it${closes === true ? '' : ', for which it lacks the permission'} (split-brain risk)`;
  // In this case the dialog disables its button and explains why.
  if (source === 'Left') return null;
  if (source === 'Lost' && selfFences !== true)
    return (
      <p>
        If {from} comes back, it will serve traffic {overlap}.
      </p>
    );
  const { verdict = 'Unknown', message = '' } = active?.status ?? {};
  const isKnown = source === 'Serves';
  return (
    <Notice mark="bad">
      <p>
        <b>
          {isKnown
            ? `${from} is still serving traffic.`
            : `${from} may still be serving traffic: it is ${verdict}.`}
        </b>{' '}
        {closes === true
          ? 'If it answers, it is fenced first, and a failover to the latest point copies its last writes for up to a minute. Otherwise'
          : 'After the failover,'}{' '}
        {selfFences ? describeSelfFencing(true) : `it would keep serving ${overlap}`}.{' '}
        {!isKnown && <Message text={message} />}
      </p>
    </Notice>
  );
}

function LostVolumes({ names, scenario }: { names: readonly string[]; scenario: ScenarioObject }) {
  const reasons = new Map(
    scenario.status.volumes?.map(({ claim, reason, readBack }) => [claim, readBack?.message ?? reason]),
  );
  return (
    <ul>
      {names.map((name) => (
        <li key={name}>
          <b>{name}</b>:{' '}
          <Message text={reasons.get(`PersistentVolumeClaim/${name}`) ?? 'it has no good copy'} />
        </li>
      ))}
    </ul>
  );
}

function ExpectedRecoveryTime({ scenario }: { scenario: ScenarioObject }) {
  const { status } = scenario;
  const { predictedP95Millis, basis } = status.rto ?? {};
  if (predictedP95Millis === undefined) return null;
  const rto = parseDuration(specOf(scenario).objectives.rto);
  return (
    <p class="quiet">
      Expected recovery time: up to {span(millis(predictedP95Millis))} (95th percentile,{' '}
      {basis === 'measured' ? 'measured in earlier executions' : 'estimated'})
      {rto !== undefined && `; the RTO is ${span(rto)}`}.
    </p>
  );
}
