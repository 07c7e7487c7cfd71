/** Samples a running operator's metrics and memory use. */
import type { Operator } from '../../hack/harness/operator.ts';

export interface Sample {
  /** The time of the sample, from `performance.now()`. */
  readonly at: number;
  readonly mebibytes: number;
  /** CPU seconds since the operator started. */
  readonly cpu: number;
  /** For each scenario, the seconds since its newest point was last confirmed to match the source. */
  readonly ages: readonly number[];
  /** Captures that succeeded or found nothing new, since the start. */
  readonly captures: number;
  /** Requests since the start, by cluster. */
  readonly requests: ReadonlyMap<string, number>;
}

/** @throws if the operator does not respond */
export async function sampleOf(operator: Operator): Promise<Sample> {
  const series = parse(await operator.metrics());
  const of = (name: string): readonly Series[] => series.filter((one) => one.name === name);
  const requests = new Map<string, number>();
  for (const { labels, value } of of('antipode_client_request_duration_seconds_count')) {
    const cluster = labels.get('cluster') ?? '';
    requests.set(cluster, (requests.get(cluster) ?? 0) + value);
  }
  const captures = of('antipode_replication_total').filter(({ labels }) => labels.get('result') !== 'failed');
  return {
    at: performance.now(),
    mebibytes: await operator.memory(),
    cpu: sum(of('antipode_process_cpu_seconds_total')),
    ages: of('antipode_replication_age_seconds').map(({ value }) => value),
    captures: sum(captures),
    requests,
  };
}

interface Series {
  readonly name: string;
  readonly labels: ReadonlyMap<string, string>;
  readonly value: number;
}

const sum = (series: readonly Series[]): number => series.reduce((total, { value }) => total + value, 0);

/** Parses the subset of the Prometheus text format that the operator writes. */
function parse(text: string): readonly Series[] {
  return text.split('\n').flatMap((line) => {
    const [, name, labels = '', value] = /^([a-z_]+)(?:\{(.*)\})? (\S+)$/.exec(line) ?? [];
    if (name === undefined) return [];
    const pairs = [...labels.matchAll(/(\w+)="([^"]*)"/g)].map(
      ([, label = '', content = '']) => [label, content] as const,
    );
    return { name, labels: new Map(pairs), value: Number(value) };
  });
}
