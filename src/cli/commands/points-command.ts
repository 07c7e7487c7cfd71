/** `antipode points`: lists a scenario's recovery points, newest first. */

import { parseResource } from '../../api/v1alpha1/parse.ts';
import { type RecoveryPointStatus, recoveryPointKind } from '../../api/v1alpha1/recovery-point.ts';
import type { Instant } from '../../domain/base/time.ts';
import { newestFirst } from '../../domain/data/points/point-order.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { RECOVERY_POINTS } from '../../system/kube/resource-types.ts';
import { noScenario } from '../connection/find-namespace.ts';
import { readScenario, type ScenarioKey } from '../connection/read-scenario.ts';
import {
  type AddCommand,
  type AnswerOptions,
  withAnswerOptions,
  withObjective,
} from '../connection/with-objective.ts';
import type { CliContext } from '../context.ts';
import { since } from '../output/durations.ts';
import { done, type Outcome, problem } from '../output/outcome.ts';
import { json, line, table } from '../output/table.ts';
import { listStoredPoints } from '../recover/store-commands.ts';
import { type StoreOptions, withStoreOptions } from '../recover/store-options.ts';

interface PointLine
  extends Pick<
    RecoveryPointStatus,
    'sequence' | 'verifiedAt' | 'provenAt' | 'data' | 'bytes' | 'size' | 'missing' | 'damage' | 'sourceRegion'
  > {
  readonly name: string;
  readonly capturedAt: string;
  readonly kept: string | undefined;
}

export const addPointsCommand: AddCommand = (program, cli, ended) => {
  const command = program
    .command('points')
    .description('List the recovery points of a scenario, newest first; with --store, without a cluster')
    .argument('[scenario]', 'name of the DRScenario; with --store NAMESPACE/NAME (default: all)');
  withStoreOptions(withAnswerOptions(command), false).action(
    async (name: string | undefined, options: AnswerOptions & Partial<StoreOptions>) => {
      const { store } = options;
      if (store !== undefined) return ended(await listStoredPoints(name, { ...options, store }, cli));
      if (name === undefined) return command.error("error: missing required argument 'scenario'");
      ended(
        await withObjective(options, cli, async (objective, namespace) => {
          const key = { namespace, name };
          const points = await pointsOf(objective, key, cli.signal);
          if (points.length === 0) return whyNone(objective, key, cli);
          const text = options.output === 'json' ? json({ points }) : pointsText(points, cli.clock.now());
          return done(text);
        }),
      );
    },
  );
};

/** @throws KubeError */
async function pointsOf(
  objective: Cluster,
  { namespace, name: scenario }: ScenarioKey,
  signal: AbortSignal,
): Promise<readonly PointLine[]> {
  const { items } = await objective.list(RECOVERY_POINTS, { namespace }, signal);
  const lines = items.flatMap((object): readonly PointLine[] => {
    const parsed = parseResource(object, recoveryPointKind);
    if (parsed.kind === 'invalid' || parsed.spec.scenario !== scenario) return [];
    const { capturedAt = '', sequence, verifiedAt, provenAt, data, bytes, size } = parsed.status;
    const { missing, damage, sourceRegion } = parsed.status;
    const facts = { capturedAt, sequence, verifiedAt, provenAt, data, bytes, size, missing, damage };
    return [{ name: object.metadata.name, ...facts, sourceRegion, kept: parsed.spec.keep }];
  });
  return newestFirst(lines);
}

async function whyNone(objective: Cluster, key: ScenarioKey, cli: CliContext): Promise<Outcome> {
  const place = `${key.namespace}/${key.name}`;
  return (await readScenario(objective, key, cli.signal)) === undefined
    ? noScenario(key)
    : problem(
        `${place} has no recovery point yet: run ${cli.name} status ${key.name} -n ${key.namespace} to see why`,
      );
}

function pointsText(points: readonly PointLine[], now: Instant): string {
  const isMixed = new Set(points.flatMap(({ sourceRegion }) => sourceRegion ?? [])).size > 1;
  const from = (text: string) => (isMixed ? [text] : []);
  const rows = points.map((point) => [
    point.name,
    ...from(point.sourceRegion ?? '-'),
    since(point.capturedAt, now),
    since(point.verifiedAt, now),
    since(point.provenAt, now),
    point.data ?? '-',
    point.size ?? '-',
    point.missing === true ? 'incomplete or missing in the store' : line(point.damage ?? point.kept ?? ''),
  ]);
  const titles = ['POINT', ...from('FROM'), 'AGE', 'VERIFIED', 'PROVEN', 'DATA', 'SIZE', 'KEPT'];
  return `${table([titles, ...rows]).join('\n')}\n`;
}
