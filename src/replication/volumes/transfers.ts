/** Tracks the volume data transfers that are running in this process, by scenario. */
import { MAX_VOLUME_STATUSES, type Transfer } from '../../api/v1alpha1/dr-scenario-volumes.ts';
import { between, type Clock, seconds, type Tick } from '../../domain/base/time.ts';
import { keyText } from '../../system/kube/controller/reconciler.ts';
import type { ScenarioName } from '../scenario.ts';

export type TransferId = Pick<Transfer, 'claim' | 'operation' | 'region'>;

export type Transfers = ReturnType<typeof createTransfers>;

/** A transfer that is no longer reported belonged to work that was cancelled. */
const EXPIRES_AFTER = seconds(20);

/** @param onChange called with the key of the scenario */
export function createTransfers(clock: Pick<Clock, 'tick'>, onChange: (scenario: string) => void) {
  const all = new Map<
    string,
    { readonly scenario: string; readonly transfer: Transfer; readonly at: Tick }
  >();
  const idOf = (scenario: ScenarioName, { claim, operation, region }: TransferId): string =>
    [keyText(scenario), claim, operation, region].join(' ');
  return {
    report: (scenario: ScenarioName, transfer: Transfer): void => {
      const id = idOf(scenario, transfer);
      const isNew = JSON.stringify(all.get(id)?.transfer) !== JSON.stringify(transfer);
      all.set(id, { scenario: keyText(scenario), transfer, at: clock.tick() });
      if (isNew) onChange(keyText(scenario));
    },
    end: (scenario: ScenarioName, transfer: TransferId): void => {
      if (all.delete(idOf(scenario, transfer))) onChange(keyText(scenario));
    },
    of: (scenario: ScenarioName): readonly Transfer[] => {
      for (const [id, { at }] of all) if (between(at, clock.tick()) > EXPIRES_AFTER) all.delete(id);
      return [...all.values()]
        .filter((entry) => entry.scenario === keyText(scenario))
        .map(({ transfer }) => transfer)
        .slice(0, MAX_VOLUME_STATUSES);
    },
  };
}
