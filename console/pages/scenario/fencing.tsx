/** The fencing state after a move: which region is fenced, and its unreplicated changes. */

import type { DivergenceStatus } from '../../../src/api/v1alpha1/dr-scenario-fencing.ts';
import { findCondition } from '../../../src/domain/base/conditions.ts';
import { fromRfc3339, millis } from '../../../src/domain/base/time.ts';
import { type ScenarioObject, specOf } from '../../../src/domain/records/scenario/facts.ts';
import { useNow } from '../../live/use-live.ts';
import { Fact, Facts } from '../../parts/figures.tsx';
import { count } from '../../parts/names.ts';
import { Messages, Paragraph } from '../../parts/notice.tsx';
import { CollapsibleSection } from '../../parts/section.tsx';
import { exact, span } from '../../parts/timestamp.ts';

const FENCE_STATES = { Closing: 'Fencing in progress', Closed: 'Fenced', Open: 'Not fenced' } as const;

export function Fencing({ scenario }: { scenario: ScenarioObject }) {
  const { status } = scenario;
  const { gates = [], conditions = [], divergence } = status;
  const fenced = findCondition(conditions, 'Fenced');
  if (fenced === undefined) return null;
  return (
    <CollapsibleSection
      summary={
        fenced.status === 'True' ? 'the inactive region is fenced' : 'the inactive region is not fenced'
      }
      needsAttention={divergence !== undefined}
      id="gates"
      title="Fencing"
    >
      {/* A problem is shown at the top of the page. */}
      {fenced.status === 'True' && <Paragraph class="outcome" text={fenced.message} />}
      <Facts>
        {gates.map(({ region, state = 'Open' }) => (
          <Fact
            key={region}
            term={region}
            note={region === specOf(scenario).source.region ? 'primary region' : undefined}
          >
            {state === 'Open' && region === status.activeRegion ? 'Active' : FENCE_STATES[state]}
          </Fact>
        ))}
      </Facts>
      {divergence !== undefined && <Divergence divergence={divergence} />}
    </CollapsibleSection>
  );
}

function Divergence({ divergence }: { divergence: DivergenceStatus }) {
  const now = useNow();
  const { region, since, overlapMillis, objects, changes, claims, file } = divergence;
  const at = (time: string): string => `${exact(fromRfc3339(time) ?? now, now)} UTC`;
  const listed = [...changes, ...claims.map((claim) => `may have newer data: ${claim}`)];
  return (
    <div class="divergence">
      <h3>Unreplicated changes in {region}</h3>
      <p>
        {count(objects, 'object')} changed only there since {at(since)}. Both regions may have served traffic
        for at most {span(millis(overlapMillis))}.
      </p>
      {listed.length > 0 && <Messages texts={listed} />}
      <p class="quiet">
        The full list is in the store until you delete it: <bdi>{file}</bdi>
      </p>
    </div>
  );
}
