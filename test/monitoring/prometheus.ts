/** Runs a real Prometheus on loopback that scrapes one operator and loads the chart's rules. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { z } from 'zod';
import { addOnPrograms } from '../../hack/harness/add-on.ts';
import { createLauncher } from '../../hack/lab/processes/component.ts';
import { holdPort, LOOPBACK } from '../../hack/lab/processes/ports.ts';

const READY_MS = 60_000;

export interface Prometheus {
  /** Runs an instant query. @throws Error with Prometheus's message if the query fails */
  query(expression: string): Promise<readonly Series[]>;
  /** Returns the evaluated rules with their active alerts. */
  rules(): Promise<readonly Rule[]>;
  stop(): Promise<void>;
}

const series = z.object({
  metric: z.record(z.string(), z.string()),
  value: z.tuple([z.number(), z.string()]),
});
export type Series = z.infer<typeof series>;

const rule = z.object({
  name: z.string(),
  health: z.string(),
  lastError: z.string().default(''),
  alerts: z.array(z.object({ annotations: z.record(z.string(), z.string()) })).default([]),
});
export type Rule = z.infer<typeof rule>;

const queried = z.object({ result: z.array(series) });
const ruled = z.object({ groups: z.array(z.object({ rules: z.array(rule) })) });
const answered = z.object({ data: z.unknown(), error: z.string().optional() });

export interface Scraping {
  /** `HOST:PORT` of the operator. */
  readonly target: string;
  /** The absolute path of the rule file. */
  readonly rules: string;
  /** The scrape and evaluation interval, e.g. `1s`. */
  readonly interval: string;
}

/** Resolves when Prometheus is ready. */
export async function startPrometheus(scraping: Scraping): Promise<Prometheus> {
  const path = await addOnPrograms(['tether', 'prometheus'], console.log);
  const directory = mkdtempSync(join(tmpdir(), 'antipode-prometheus-'));
  writeFileSync(join(directory, 'prometheus.yaml'), JSON.stringify(configuration(scraping)));
  const held = await holdPort();
  const launcher = createLauncher(path('tether'));
  await held.release();
  const server = launcher.launch({
    name: 'prometheus',
    executable: path('prometheus'),
    arguments: [
      `--web.listen-address=${LOOPBACK}:${held.port}`,
      '--config.file=prometheus.yaml',
      '--storage.tsdb.path=data',
    ],
    logPath: join(directory, 'log'),
    directory,
  });
  const url = `http://${LOOPBACK}:${held.port}`;
  const request = (route: string, body?: URLSearchParams) => answerOf(`${url}/api/v1/${route}`, body);
  await server.until('to be ready', READY_MS, async () => (await fetch(`${url}/-/ready`)).ok || undefined);
  return {
    query: async (expression) =>
      queried.parse(await request('query', new URLSearchParams({ query: expression }))).result,
    rules: async () => ruled.parse(await request('rules')).groups.flatMap((group) => group.rules),
    stop: async () => {
      await launcher.killAll();
      rmSync(directory, { recursive: true, force: true });
    },
  };
}

const configuration = ({ target, rules, interval }: Scraping) => ({
  global: { scrape_interval: interval, scrape_timeout: interval, evaluation_interval: interval },
  rule_files: [rules],
  scrape_configs: [{ job_name: 'antipode', static_configs: [{ targets: [target] }] }],
});

async function answerOf(url: string, body: URLSearchParams | undefined): Promise<unknown> {
  const response = await fetch(url, body === undefined ? {} : { method: 'POST', body });
  const { data, error } = answered.parse(await response.json());
  if (error !== undefined) throw new Error(error);
  return data;
}
