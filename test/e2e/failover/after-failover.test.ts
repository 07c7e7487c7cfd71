/** Tests the aftermath of failures: a partly completed failover, and scenarios that were deleted and recreated. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { askAuthority } from '../../../hack/harness/dns.ts';
import { type ExecutionSight, untilExecuted } from '../../../hack/harness/executions.ts';
import { waitFor } from '../../../hack/harness/wait.ts';
import type { Lab } from '../../../hack/lab/types.ts';
import type { Fields } from '../../../src/api/fields.ts';
import { getLab } from '../lab.ts';
import {
  type Antipode,
  aNamespace,
  apply,
  aScenario,
  conditionIn,
  deleteRecoveryPoints,
  FAILED_FOR,
  installOn,
  untilScenario,
} from '../support/antipode.ts';

const NAMESPACE = 'second-day-dr';
let lab: Lab;
let antipode: Antipode;

beforeAll(async () => {
  lab = await getLab();
  antipode = await installOn(lab);
  await apply(lab.objective, [aNamespace(NAMESPACE)]);
});

afterAll(async () => {
  await antipode?.remove();
  await lab?.source.start();
});

const isProtected = ({ phase }: Fields): boolean => phase === 'Protected';
const until = (name: string, what: string, accept: (status: Fields) => boolean, seconds?: number) =>
  untilScenario(lab, antipode, { namespace: NAMESPACE, name }, what, accept, seconds);

/** Creates a scenario that protects the namespace of the same name. */
async function declare(name: string, spec: Fields = {}): Promise<void> {
  await apply(lab.objective, [aScenario(lab, { namespace: NAMESPACE, name, namespaces: [name], spec })]);
}

async function protect(name: string, spec: Fields = {}): Promise<void> {
  const settings = {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: 'settings', namespace: name },
    data: { colour: 'green' },
  };
  await apply(lab.source, [aNamespace(name), settings]);
  await declare(name, spec);
  await until(name, 'Protected', isProtected);
}

async function failOver(scenario: string): Promise<ExecutionSight> {
  const execution = {
    apiVersion: 'antipode.dev/v1alpha1',
    kind: 'DRExecution',
    metadata: { name: `${scenario}-go`, namespace: NAMESPACE },
    spec: { scenario, kind: 'Failover' },
  };
  await apply(lab.objective, [execution]);
  return untilExecuted(lab.objective, { namespace: NAMESPACE, scenario }, 180);
}

const inRecovery = (namespace: string) =>
  lab.recovery.kubectl(['-n', namespace, 'get', 'configmap', 'settings', '-o', 'jsonpath={.data.colour}']);

const [SOURCE, RECOVERY] = ['192.0.2.77', '198.51.100.77'];
const hostnameOf = (name: string): string => `${name}.dr.test`;
const dnsOf = (name: string): Fields => ({
  records: [
    {
      hostname: hostnameOf(name),
      source: { addresses: [SOURCE] },
      recovery: { addresses: [RECOVERY] },
    },
  ],
  authoritativeServers: [lab.dns.server],
});
const answerOf = (name: string) => askAuthority(lab.dns.server, hostnameOf(name));
const untilResolves = (name: string, address: string) =>
  waitFor({ what: `${hostnameOf(name)} to resolve to ${address}`, seconds: 120 }, async () => {
    const answer = await answerOf(name);
    return answer?.includes(address) === true ? answer : undefined;
  });
const isDnsDiverted = (seen: Fields): boolean => conditionIn(seen, 'DNSReady')?.reason === 'NamesElsewhere';

describe('a failover that failed after switching DNS', () => {
  const name = 'half-done';

  it('leaves DNS unchanged, even after a restart, and explains how to finish or go back', async () => {
    const hooks = [
      {
        name: 'reindex',
        when: 'AfterRestore',
        namespace: name,
        podSelector: { app: 'of-nobody' },
        command: ['reindex'],
      },
    ];
    await protect(name, {
      // This applies to every step, so it must be long enough for the steps before the hook.
      failover: { stepTimeout: '20s' },
      replication: { hooks },
      dns: dnsOf(name),
    });
    await untilResolves(name, SOURCE);

    const { status } = await failOver(name);

    expect(status.phase).toBe('Failed');
    expect(await inRecovery(name)).toBe('green');
    await untilResolves(name, RECOVERY);
    await until(name, 'DNSReady reports NamesElsewhere', isDnsDiverted);
    await antipode.killAndRestart();
    await apply(lab.source, [{ ...aNamespace(name), metadata: { name, labels: { changed: 'yes' } } }]);
    const held = await until(
      name,
      'not protected',
      (seen) => conditionIn(seen, 'Protected')?.status === 'False',
    );
    expect(conditionIn(held, 'DNSReady')?.message).toMatch(/create another DRExecution.*annotate service/);
    expect(await answerOf(name)).toEqual([RECOVERY]);
  });

  it('switches DNS back and protects the source again when the user runs the suggested command', async () => {
    const seen = await until(
      name,
      'has a DNSReady condition',
      (status) => conditionIn(status, 'DNSReady') !== undefined,
    );
    const command = /kubectl (-n \S+ annotate service -l \S+ --overwrite \S+)/.exec(
      conditionIn(seen, 'DNSReady')?.message ?? '',
    )?.[1];
    await lab.objective.kubectl((command ?? '').replace(/[.,]$/, '').split(' '));

    expect(await untilResolves(name, SOURCE)).toEqual([SOURCE]);
    await until(name, 'Protected again', isProtected);
  });
});

describe('a scenario that was recreated after a failover', () => {
  it('learns of the move from the fences, and leaves DNS unchanged', async () => {
    const name = 'made-anew-after';
    await protect(name, { dns: dnsOf(name) });
    await untilResolves(name, SOURCE);
    expect((await failOver(name)).status.phase).toBe('Succeeded');
    await untilResolves(name, RECOVERY);

    await lab.objective.kubectl(['-n', NAMESPACE, 'delete', 'drs', name]);
    await declare(name, { dns: dnsOf(name) });

    await until(
      name,
      'protected in the recovery region',
      (seen) => seen['activeRegion'] === lab.recovery.name && isProtected(seen),
    );
    expect(await answerOf(name)).toEqual([RECOVERY]);
  });
});

describe('a scenario that was recreated from its store alone while its source is down', () => {
  it('is recovered from the store, with a warning that the recovery point is unverified', async () => {
    const name = 'made-anew';
    await protect(name);
    await lab.objective.kubectl(['-n', NAMESPACE, 'delete', 'drs', name]);
    await deleteRecoveryPoints(lab.objective);
    await lab.source.kill();
    await waitFor({ what: 'the source to be Failed', seconds: FAILED_FOR + 120 }, async () => {
      const verdict = ['get', 'rh', lab.source.name, '-o', 'jsonpath={.status.verdict}'];
      return (await lab.objective.kubectl(verdict)) === 'Failed' ? true : undefined;
    });

    await declare(name);
    const listed = await until(
      name,
      'lists its recovery points',
      (seen) => seen['recoveryPoints'] !== undefined,
    );
    expect(conditionIn(listed, 'Protected')?.status).toBe('False');
    const { status } = await failOver(name);

    expect(status.phase).toBe('Succeeded');
    expect(await inRecovery(name)).toBe('green');
    expect(status.report?.warnings).toContainEqual(
      expect.stringMatching(/was read completely.*has not verified it against the source/),
    );
  });
});
