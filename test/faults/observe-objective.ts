/** Reads what Antipode reports in the objective cluster. */
import type { ApiClient } from '../../hack/lab/processes/api-client.ts';
import type { StoredExecution, StoredScenario } from '../../src/api/v1alpha1/stored.ts';
import { NAMESPACE } from './application.ts';
import type { Claims, Execution } from './history.ts';

const BASE = `/apis/antipode.dev/v1alpha1/namespaces/${NAMESPACE}`;
export const scenarioPath = (name: string): string => `${BASE}/drscenarios/${name}`;

const timeOf = (text: string | undefined): number | undefined =>
  text === undefined ? undefined : Date.parse(text);

export async function readStatus(
  api: ApiClient,
  name: string,
): Promise<NonNullable<StoredScenario['status']>> {
  const scenario: StoredScenario = JSON.parse(await api.ok('GET', scenarioPath(name)));
  return scenario.status ?? {};
}

export async function readClaims(api: ApiClient, name: string): Promise<Claims> {
  const { phase = '', activeRegion = '', conditions = [], recoveryPoint } = await readStatus(api, name);
  const statusOf = (type: string): string | undefined => conditions.find((one) => one.type === type)?.status;
  return {
    phase,
    activeRegion,
    hasCurrentPoint: statusOf('Protected') === 'True',
    fenced: statusOf('Fenced'),
    pointAt: timeOf(recoveryPoint?.confirmedAt ?? recoveryPoint?.capturedAt),
  };
}

export async function readExecutions(api: ApiClient): Promise<readonly Execution[]> {
  const { items }: { items: readonly StoredExecution[] } = JSON.parse(
    await api.ok('GET', `${BASE}/drexecutions`),
  );
  return items.map(({ metadata, spec, status = {} }) => ({
    name: metadata.name,
    kind: spec?.kind ?? '',
    phase: status.phase ?? 'Pending',
    from: status.plan?.sourceRegion,
    to: status.plan?.recoveryRegion,
    startedAt: timeOf(status.startedAt),
    finishedAt: timeOf(status.finishedAt),
    reportedLossMillis: status.report?.achievedRpoMillis,
    isLossGrowing: status.report?.lossIsGrowing === true,
  }));
}
