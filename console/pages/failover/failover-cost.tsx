/** What a failover from a recovery point loses: seconds, claims without data; and that the source may go on serving. */
import type { PointStatus } from '../../../src/api/v1alpha1/dr-scenario-points.ts';
import { findCondition } from '../../../src/domain/conditions.ts';
import type { ScenarioObject, Surveyed } from '../../../src/domain/overview/facts.ts';
import { type FailoverPreview, previewFailover } from '../../../src/domain/overview/failover-preview.ts';
import { lossEnds, lossWith } from '../../../src/domain/overview/figures.ts';
import { unverifiedData } from '../../../src/domain/overview/volume-lines.ts';
import { newestFirst } from '../../../src/domain/protection/point-order.ts';
import { fromRfc3339, instant, millis, parseDuration } from '../../../src/domain/time.ts';
import { exact } from '../../parts/moment.ts';
import { count, withStop } from '../../parts/names.ts';
import { Notice } from '../../parts/notice.tsx';
import { span } from '../../parts/span.ts';

interface Props {
  readonly facts: Surveyed;
  /** Its name, or `latest`. */
  readonly point: string;
  readonly onPoint: (name: string) => void;
}

export function FailoverCost({ facts, point, onPoint }: Props) {
  const { status } = facts.scenario;
  const preview = previewFailover(facts, point);
  const denied = findCondition(status.conditions ?? [], 'AutomaticFailover');
  return (
    <>
      <Loss preview={preview} facts={facts} />
      <Source preview={preview} facts={facts} />
      {denied?.reason === 'FailoverDenied' && (
        <Notice mark="warn">
          <p>
            It did not start by itself: <bdi>{withStop(denied.message)}</bdi> By hand it is your decision.
          </p>
        </Notice>
      )}
      <label class="field">
        <span>Recovery point</span>
        <select value={point} onChange={(event) => onPoint(event.currentTarget.value)}>
          <option value="latest">The newest that is verified</option>
          {newestFirst(status.recoveryPoints ?? []).map((one) => (
            <option key={one.name} value={one.name}>
              {inWords(one, facts)}
            </option>
          ))}
        </select>
      </label>
      <WithoutData preview={preview} scenario={facts.scenario} />
      <BackWithin scenario={facts.scenario} />
    </>
  );
}

function inWords(point: PointStatus, facts: Surveyed): string {
  const loss = lossWith(point, facts);
  const at = exact(fromRfc3339(point.capturedAt) ?? facts.now, facts.now);
  const proof = point.provenAt
    ? ', proven by a test'
    : point.verifiedAt
      ? ''
      : ', not compared with the source';
  return `${at}: ${loss === undefined ? 'an unknown time' : span(loss)} lost${proof}`;
}

interface PartProps {
  readonly preview: FailoverPreview;
  readonly facts: Surveyed;
}

function Loss({ preview: { noPoint, lossMillis }, facts }: PartProps) {
  if (noPoint !== undefined)
    return (
      <p class="loss">
        <bdi>{withStop(noPoint)}</bdi>
      </p>
    );
  if (lossMillis === undefined)
    return <p class="loss">What is lost is not known: the clock that dated the point was ahead.</p>;
  const until = lossEnds(facts);
  return (
    <p class="loss">
      <b>{span(lossMillis)}</b> of changes are lost: what was written between{' '}
      {exact(instant(until - lossMillis), facts.now)} and {exact(until, facts.now)} UTC.
    </p>
  );
}

/** What the source serves beside the recovery region is lost, or has to be merged by hand. */
function Source({ preview: { from, to, source, closes }, facts: { active } }: PartProps) {
  const beside = `beside ${to} until ${closes === true ? 'Antipode has closed it' : 'you stop it there'}`;
  // The dialog says so, and lets nothing be started.
  if (source === 'Left') return null;
  if (source === 'Lost')
    return (
      <p>
        If {from} comes back, it serves {beside}.
      </p>
    );
  const { verdict = 'Unknown', message = '' } = active?.status ?? {};
  const isKnown = source === 'Serves';
  return (
    <Notice mark="bad">
      <p>
        <b>{isKnown ? `${from} still serves.` : `${from} may still serve: it is ${verdict}.`}</b>{' '}
        {closes === true ? 'It' : 'Nothing stops it: it'} would serve {beside}.{' '}
        {!isKnown && <bdi>{withStop(message)}</bdi>}
      </p>
    </Notice>
  );
}

function WithoutData({
  preview: { noPoint, emptyClaims, emptyClaimNames },
  scenario,
}: Pick<PartProps, 'preview'> & { readonly scenario: ScenarioObject }) {
  if (noPoint !== undefined) return null;
  const claims = scenario.status.volumes ?? [];
  const unverified = unverifiedData(scenario);
  const warning = unverified === undefined ? undefined : <p>PVCs that are {unverified}.</p>;
  if (emptyClaims === 0)
    return claims.length === 0
      ? null
      : (warning ?? <p>All volume claims whose data is to be copied come back with it.</p>);
  const reasons = new Map(claims.map(({ claim, reason }) => [claim, reason]));
  return (
    <div>
      <h3>{count(emptyClaims, 'claim comes back empty', 'claims come back empty')}</h3>
      <ul>
        {emptyClaimNames.map((name) => (
          <li key={name}>
            <b>{name}</b>: <bdi>{withStop(reasons.get(`PersistentVolumeClaim/${name}`) ?? '')}</bdi>
          </li>
        ))}
      </ul>
      {warning}
    </div>
  );
}

function BackWithin({ scenario: { spec, status } }: { scenario: ScenarioObject }) {
  const { predictedP95Millis, basis } = status.rto ?? {};
  if (predictedP95Millis === undefined) return null;
  const rto = parseDuration(spec.objectives.rto);
  return (
    <p class="quiet">
      Back within {span(millis(predictedP95Millis))} in 19 of 20 cases,{' '}
      {basis === 'measured' ? 'by what earlier runs took' : 'as is estimated'}
      {rto !== undefined && `; the RTO is ${span(rto)}`}.
    </p>
  );
}
