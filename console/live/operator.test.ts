import { expect, it } from 'vitest';
import { aLease, checkedRegion, NOW, writtenScenario } from '../../test/support/liveness.ts';
import { monitorOperator } from './operator.ts';

/** By the end of the path: a body, or the status of an error. Everything else is forbidden. */
type Answers = Readonly<Record<string, object | number>>;

async function poll(...rounds: readonly Answers[]) {
  const [states, paths]: [string[], string[]] = [[], []];
  const lifetime = new AbortController();
  const fetch = async (path: string): Promise<Response> => {
    paths.push(path);
    const answer =
      Object.entries(rounds[states.length] ?? {}).find(([end]) => path.endsWith(end))?.[1] ?? 403;
    const headers = { date: new Date(NOW).toUTCString() };
    return Response.json(answer, { headers, status: typeof answer === 'number' ? answer : 200 });
  };
  await monitorOperator(
    { fetch, sleep: async () => {}, namespace: async () => 'dr' },
    lifetime.signal,
    ({ state }) => {
      if (states.push(state) === rounds.length) lifetime.abort();
    },
  );
  return { states, paths };
}

const leases = (allowed: boolean): Answers => ({ selfsubjectaccessreviews: { status: { allowed } } });
const regions = (age: number): Answers => ({ regionhealths: { items: [checkedRegion('eu-west', age)] } });
const renewed = (age: number): Answers => ({
  ...leases(true),
  ...regions(5),
  'leases/antipode': aLease(age),
});

it('is not live after a failed check, and stays stale until a check succeeds', async () => {
  const failing = { regionhealths: 502 };
  const { states } = await poll(renewed(2), failing, renewed(40), failing, renewed(2));

  expect(states).toEqual(['Live', 'Unknown', 'Stale', 'Stale', 'Live']);
});

it('uses the regions, and requests no Lease, for a user who may not read it', async () => {
  const { states, paths } = await poll({ ...leases(false), ...regions(5) }, regions(120));

  expect(states).toEqual(['Live', 'Stale']);
  expect(paths.filter((path) => path.includes('/leases/'))).toEqual([]);
});

it('uses the scenarios for a user who may read only one namespace', async () => {
  const written = (age: number): Answers => ({
    ...leases(false),
    'namespaces/dr/drscenarios': { items: [writtenScenario(age)] },
  });

  expect((await poll(written(5), written(900), {})).states).toEqual(['Live', 'Stale', 'Unknown']);
});
