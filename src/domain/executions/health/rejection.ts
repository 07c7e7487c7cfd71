/** Recognises a region whose API server answers, but not to the operator. Pure. */
import { elapsed, type Instant, seconds } from '../../base/time.ts';
import type { RegionFacts } from './region-facts.ts';

/** An API server that is starting can reject valid credentials. Another cluster at its address keeps doing so. */
const MAX_REJECTED = seconds(20);

export const isRejecting = (
  { verdict, since, isRejected }: Pick<RegionFacts, 'verdict' | 'since' | 'isRejected'>,
  now: Instant,
): boolean => isRejected === true && verdict === 'Unreachable' && elapsed(since ?? now, now) > MAX_REJECTED;

export const describeRejection = (region: string, consequence: string): string =>
  `${region} rejects the operator's credentials or has an untrusted certificate, so ${consequence}. Run kubectl dr region add ${region} --context CONTEXT, with --replace if the cluster was rebuilt`;
