/** A card for each region: its verdict, its zones and the impact that its failure would have now. */

import { useMemo } from 'preact/hooks';
import type { RegionHealthStatus } from '../../../src/api/v1alpha1/region-health.ts';
import type { QuorumStatus } from '../../../src/api/v1alpha1/region-health-quorum.ts';
import { VOTER_STATE_PHRASES } from '../../../src/domain/executions/health/quorum.ts';
import { describeLoss } from '../../../src/domain/executions/protection/loss.ts';
import {
  activeRegionOf,
  directionOf,
  isMoved,
  type RegionObject,
  specOf,
} from '../../../src/domain/records/scenario/facts.ts';
import { isDown } from '../../../src/domain/views/overview/outage.ts';
import { whyNotSelfFencing } from '../../../src/domain/views/overview/overview.ts';
import {
  type RegionFailureImpact,
  regionFailureImpact,
} from '../../../src/domain/views/overview/region-failure-impact.ts';
import type { World } from '../../live/world.ts';
import { count } from '../../parts/names.ts';
import { Message, Paragraph } from '../../parts/notice.tsx';
import { Section } from '../../parts/section.tsx';
import { type Mark, State } from '../../parts/state.tsx';
import { span } from '../../parts/timestamp.ts';
import { regionHref } from '../../route.ts';

type Verdict = NonNullable<RegionHealthStatus['verdict']>;
type Zone = NonNullable<RegionHealthStatus['zones']>[number];

const MARKS: Readonly<Record<Verdict, Mark>> = {
  Healthy: 'ok',
  Degraded: 'warn',
  Failed: 'fail',
  Unreachable: 'warn',
  Unknown: 'none',
};

export const Regions = ({ world }: { world: World }) => (
  <Section id="regions" title={world.liveness?.state === 'Stale' ? 'Regions, as last reported' : 'Regions'}>
    {world.regions.length === 0 && <p class="empty">No RegionHealth was found.</p>}
    <div class="places">
      {world.regions.map((region) => (
        <Region key={region.name} region={region} world={world} />
      ))}
    </div>
  </Section>
);

function Region({ region: { name, status }, world }: { region: RegionObject; world: World }) {
  const { verdict = 'Unknown', zones = [], zonesHealthy, message } = status;
  const unfenceable = whyNotSelfFencing(status);
  // This assesses every scenario, so it is recomputed only once a second.
  const loss = useMemo(() => describeImpact(regionFailureImpact(name, world)), [name, world.now]);
  const recoveredHere = world.scenarios.filter(
    (scenario) => !isMoved(scenario) && directionOf(scenario).to === name,
  ).length;
  const away = world.scenarios.filter(
    (scenario) => specOf(scenario).source.region === name && activeRegionOf(scenario) !== name,
  ).length;
  return (
    <article class={`place is-${verdict.toLowerCase()}`} aria-label={`Region ${name}`}>
      <header>
        <h3>{name}</h3>
        <State mark={MARKS[verdict]}>
          {verdict}
          {zonesHealthy !== undefined && (
            <span class="short">, {zonesHealthy.replace('/', ' of ')} zones</span>
          )}
        </State>
      </header>
      <ul class="zones">
        {zones.map((zone, index) => (
          <ZoneLine key={zone.name} zone={zone} isRepeated={zone.message === zones[index + 1]?.message} />
        ))}
      </ul>
      {status.quorum !== undefined && <Observers region={name} quorum={status.quorum} />}
      {/* The outage banner has the message of a region that is down. */}
      {verdict !== 'Healthy' && !isDown({ name, status }, world.now) && message !== undefined && (
        <Paragraph class="would" text={message} />
      )}
      {verdict === 'Healthy' && unfenceable !== undefined && <Paragraph class="would" text={unfenceable} />}
      <p class="would">
        {verdict !== 'Failed' && loss}
        {recoveredHere > 0 &&
          verdict !== 'Failed' &&
          ` ${count(recoveredHere, 'scenario')} would be recovered here.`}
        {away > 0 && verdict !== 'Failed' && (
          <b> {count(away, 'scenario has', 'scenarios have')} yet to fail back.</b>
        )}
      </p>
      <p class="would">
        <a href={regionHref(name)}>Timeline and coverage of {name}</a>
      </p>
    </article>
  );
}

/** Neighbours with the same message share it, below the last of them. */
const ZoneLine = ({ zone, isRepeated }: { zone: Zone; isRepeated: boolean }) => (
  <li>
    <State mark={MARKS[zone.state]}>{zone.name}</State>
    <span>
      {zone.nodesReady === undefined ? 'nodes unknown' : `${zone.nodesReady}/${zone.nodesTotal ?? '?'} nodes`}
    </span>
    <span>{zone.latencyMillis === undefined ? '' : `${zone.latencyMillis} ms`}</span>
    {zone.state !== 'Healthy' && !isRepeated && (
      <span class="zone-why">
        <Message text={zone.message} />
      </span>
    )}
  </li>
);

function Observers({ region, quorum }: { region: string; quorum: QuorumStatus }) {
  const { available, required, views } = quorum;
  return (
    <div class="would">
      <p>
        {available} of {views.length} observers can vote, and {required} must agree.
        {available < required && <strong> Automatic failover is blocked.</strong>}
      </p>
      <ul class="zones observers" aria-label={`Observers of ${region}`}>
        {views.map(({ name, standing, verdict = 'Unknown', message }) => (
          <li key={name}>
            <State mark={standing === 'Counts' ? MARKS[verdict] : 'none'}>{name}</State>
            <span>{standing === 'Counts' ? `reports ${verdict}` : VOTER_STATE_PHRASES[standing]}</span>
            {(standing !== 'Counts' || verdict === 'Degraded') && (
              <span class="zone-why">
                <Message text={message} />
              </span>
            )}
          </li>
        ))}
      </ul>
    </div>
  );
}

function describeImpact({ scenarios, needingAction, unrecoverable, loss }: RegionFailureImpact): string {
  if (scenarios === 0) return 'No protected application runs here.';
  const parts = [
    `${count(scenarios, 'scenario')} down`,
    needingAction > 0 && `${needingAction} ${needingAction === 1 ? 'needs' : 'need'} manual action`,
    unrecoverable > 0 && `${unrecoverable} not recoverable`,
    loss && `data loss: ${describeLoss(loss, span)}`,
  ];
  return `If this region failed now: ${parts.filter(Boolean).join(', ')}.`;
}
