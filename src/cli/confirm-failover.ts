/** Says what a failover would cost now, and lets the user decide. */
import { counted } from '../domain/counted.ts';
import { firstFew } from '../domain/first-few.ts';
import { isReversed, type Surveyed } from '../domain/overview/facts.ts';
import { type FailoverPreview, previewFailover } from '../domain/overview/failover-preview.ts';
import { unverifiedData } from '../domain/overview/volume-lines.ts';
import { announcement, askFor, type Consent } from './confirm.ts';
import type { Outcome } from './outcome.ts';
import { span } from './span.ts';
import { type StartOptions, teller } from './start-execution.ts';
import type { Surroundings } from './surroundings.ts';

/** @returns why there is to be none; undefined when it may begin */
export function confirmFailover(
  facts: Surveyed,
  options: StartOptions & Consent,
  around: Surroundings,
): Promise<Outcome | undefined> {
  const { name } = facts.scenario;
  const preview = previewFailover(facts, options.point ?? 'latest');
  const { from, to, source } = preview;
  const lacksFrom = isReversed(facts.scenario) && options.from === undefined && mayServe(preview);
  const unverified = unverifiedData(facts.scenario);
  const lines = [
    ...costOf(preview),
    ...(unverified === undefined ? [] : [unverified]),
    `source: ${preview.closes === true && source !== 'Left' ? closing(preview) : SOURCE[source](from)}`,
    ...(lacksFrom
      ? [`a failover home needs --from ${from} unless that is lost; a failback loses nothing`]
      : []),
  ];
  teller(options.output, around)(announcement(`Failover of ${name} from ${from} to ${to}`, lines));
  return askFor(name, 'fail over', options, around);
}

const mayServe = ({ source }: FailoverPreview): boolean => source === 'Serves' || source === 'Unknown';

const closing = ({ from, source }: FailoverPreview): string =>
  source === 'Serves'
    ? `${from} still serves, and is closed after the failover: what changes there until then is lost too`
    : `${from} ${source === 'Lost' ? 'is lost' : 'may still serve'}; after the failover it is closed as soon as it answers`;

const SOURCE: Readonly<Record<FailoverPreview['source'], (from: string) => string>> = {
  Left: () => 'it has failed over already: only a failover that did not end well can be repeated',
  Serves: (from) =>
    `${from} still serves: what changes there from now on is lost too, and it goes on beside the copy until you stop it`,
  Unknown: (from) => `it is not known whether ${from} still serves: if it does, it goes on beside the copy`,
  Lost: (from) => `${from} is lost`,
};

function costOf(preview: FailoverPreview): readonly string[] {
  const { point, noPoint, lossMillis, emptyClaims, emptyClaimNames } = preview;
  const loss = lossMillis === undefined ? 'an unknown time' : span(lossMillis);
  const names = emptyClaimNames.length === 0 ? '' : `: ${firstFew(emptyClaimNames, 5)}`;
  return [
    ...(point === undefined ? [`recovery point: ${noPoint}`] : [`recovery point: ${point}`, `lost: ${loss}`]),
    ...(emptyClaims === 0 ? [] : [`without data: ${counted(emptyClaims, 'volume claim')}${names}`]),
  ];
}
