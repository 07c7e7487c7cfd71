/** What the loss of its region would cost a scenario now, against what was promised. */
import { isLost, isMoved, type ScenarioObject, survey } from '../../../src/domain/overview/facts.ts';
import { lineOf } from '../../../src/domain/overview/overview.ts';
import { currentAsOf } from '../../../src/domain/protection/point-age.ts';
import { elapsed, fromRfc3339, type Instant, millis } from '../../../src/domain/time.ts';
import type { World } from '../../live/world.ts';
import { span } from '../../parts/duration.ts';
import { Fact, Facts } from '../../parts/facts.tsx';
import { Ago, DurationVsTarget } from '../../parts/figures.tsx';
import { exact } from '../../parts/timestamp.ts';
import { executionHref } from '../../route.ts';

export function IfLostNow({ scenario, world }: { scenario: ScenarioObject; world: World }) {
  const { namespace, status } = scenario;
  const { recoveryPoint, proven, data } = status;
  const facts = survey(scenario, world);
  const line = lineOf(facts);
  const asOf = recoveryPoint && currentAsOf(recoveryPoint);
  const [lost, back] = termsOf(isMoved(scenario), isLost(facts.active), line.region);
  return (
    <section aria-label="If its region were lost now">
      <Facts>
        <Fact term={lost} note={asOf && `the newest verified copy is as of ${exact(asOf, world.now)}`}>
          <DurationVsTarget value={line.lossMillis} target={line.rpoMillis} />
        </Fact>
        <Fact term={back} note={isMoved(scenario) ? undefined : basisOf(status.rto)}>
          <DurationVsTarget value={line.recoveryMillis} target={line.rtoMillis} />
        </Fact>
        <Fact
          term="Last proven"
          note={proven && <a href={executionHref({ namespace, name: proven.execution })}>by a test</a>}
        >
          <Ago at={proven?.at} now={world.now} />
        </Fact>
        <Fact term="Pvcs with data" note={data === undefined ? undefined : 'in the newest verified copy'}>
          {data?.replace('/', ' of ') ?? <span class="quiet">none that has any</span>}
        </Fact>
        <NextCopy status={status} now={world.now} />
      </Facts>
    </section>
  );
}

function termsOf(hasMoved: boolean, isDown: boolean, region: string): readonly [lost: string, back: string] {
  if (hasMoved) return ['Lost with its failover', 'Back after'];
  return [isDown ? `Lost with ${region}` : `Lost, if ${region} went now`, 'Back within'];
}

function basisOf(rto: ScenarioObject['status']['rto']): string | undefined {
  if (rto?.predictedP50Millis === undefined) return undefined;
  const basis = rto.basis === 'measured' ? 'by what earlier runs took' : 'estimated, little was measured yet';
  return `typically ${span(millis(rto.predictedP50Millis))}, ${basis}`;
}

function NextCopy({ status: { replication }, now }: { status: ScenarioObject['status']; now: Instant }) {
  const next = fromRfc3339(replication?.nextAt ?? '');
  return (
    <Fact term="Next copy" note={replication?.nextReason && <bdi>{replication.nextReason}</bdi>}>
      {next === undefined ? (
        <span class="quiet">none is planned</span>
      ) : next > now ? (
        `in ${span(elapsed(now, next))}`
      ) : (
        'now'
      )}
    </Fact>
  );
}
