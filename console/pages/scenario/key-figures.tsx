/** The key figures of a scenario: the data loss and recovery time if its region failed now, against the objectives. */

import { firstFew } from '../../../src/domain/base/first-few.ts';
import { elapsed, fromRfc3339, type Instant, millis } from '../../../src/domain/base/time.ts';
import { currentAsOf } from '../../../src/domain/data/points/point-age.ts';
import { summarizePvcData } from '../../../src/domain/data/volumes/data-at-risk.ts';
import { describeLoss } from '../../../src/domain/executions/protection/loss.ts';
import {
  orientedSpecOf,
  type ScenarioFacts,
  type ScenarioObject,
} from '../../../src/domain/records/scenario/facts.ts';
import { isDown } from '../../../src/domain/views/overview/outage.ts';
import type { ScenarioLine } from '../../../src/domain/views/overview/overview.ts';
import { DataAtRisk, ExpectedRecoveryTime, Fact, Facts, LastPassedTest } from '../../parts/figures.tsx';
import { exact, formatTimestamps, relative, span } from '../../parts/timestamp.ts';
import { executionHref } from '../../route.ts';

export function KeyFigures({ facts, line }: { facts: ScenarioFacts; line: ScenarioLine }) {
  const { now, scenario } = facts;
  const { namespace, status } = scenario;
  const { recoveryPoint, proven } = status;
  const { region, unreplicated = false, lastFailover } = line;
  const asOf = recoveryPoint && currentAsOf(recoveryPoint);
  return (
    <section aria-label="Key figures">
      <Facts>
        <Fact
          term={isDown(facts.active, now) ? `Data lost with ${region}` : `Data lost if ${region} failed now`}
          note={
            unreplicated
              ? `nothing is replicated from ${region}`
              : line.loss.kind === 'Everything'
                ? firstFew(line.loss.names, 3) || undefined
                : asOf && `the latest verified recovery point is as of ${exact(asOf, now)}`
          }
        >
          <DataAtRisk figures={line} />
        </Fact>
        <Fact
          term="Expected recovery time"
          note={
            unreplicated
              ? undefined
              : isDown(facts.recovery, now)
                ? `${line.recovery} is down`
                : basisOf(status.rto)
          }
        >
          <ExpectedRecoveryTime figures={line} />
        </Fact>
        {lastFailover !== undefined && (
          <Fact term="Last failover" note={`recovered in ${span(lastFailover.recoveryMillis)}`}>
            lost {describeLoss(lastFailover.loss, span)}
          </Fact>
        )}
        <Fact
          term="Last successful DR test"
          note={
            line.provenAt &&
            proven && <a href={executionHref({ namespace, name: proven.execution })}>View report</a>
          }
        >
          <LastPassedTest line={line} />
        </Fact>
        {!unreplicated && <PvcsWithData scenario={scenario} />}
        <NextCapture status={status} now={now} />
      </Facts>
    </section>
  );
}

function PvcsWithData({ scenario }: { scenario: ScenarioObject }) {
  const { copied, atRisk, unprotected } = summarizePvcData(scenario.status, orientedSpecOf(scenario));
  const all = scenario.status.recoveryPoint === undefined ? 0 : copied + atRisk.length;
  const caveat =
    unprotected.length === 0
      ? ''
      : `; ${new Set(unprotected.map(({ claim }) => claim)).size} not protected, see PVCs`;
  return (
    <Fact
      term="PVCs with data"
      note={all === 0 ? undefined : `in the latest verified recovery point${caveat}`}
    >
      {all === 0 ? <span class="quiet">none</span> : `${copied} of ${all}`}
    </Fact>
  );
}

function basisOf(rto: ScenarioObject['status']['rto']): string | undefined {
  if (rto?.predictedP50Millis === undefined) return undefined;
  const basis =
    rto.basis === 'measured' ? 'measured in earlier executions' : 'estimated, with few measurements';
  return `typically ${span(millis(rto.predictedP50Millis))}; ${basis}`;
}

function NextCapture({ status: { replication }, now }: { status: ScenarioObject['status']; now: Instant }) {
  const next = fromRfc3339(replication?.nextAt ?? '');
  return (
    <Fact
      term="Next capture"
      note={replication?.nextReason && <bdi>{formatTimestamps(replication.nextReason)}</bdi>}
    >
      {next === undefined ? (
        <span class="quiet">none scheduled</span>
      ) : next > now ? (
        `in ${span(elapsed(now, next))}`
      ) : (
        `due ${relative(next, now)}`
      )}
    </Fact>
  );
}
