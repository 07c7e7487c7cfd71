/** Runs an operation once without faults, and derives one sequence for each of its writes and each fault. */
import { parseSequence, type Sequence } from '../sequence.ts';
import { WRITE_FAULTS } from '../world/faults.ts';
import type { Run } from './job.ts';

interface Operation {
  readonly setup: string;
  readonly before?: readonly string[];
  readonly steps: readonly string[];
  /** The writes that get faults. Default: all. */
  readonly only?: RegExp;
  /** Instead of faults: the steps that each interrupt the operation after each of its writes. */
  readonly interruptions?: readonly string[];
}

const CONNECTED = 'applications=shop,login';
/** The other sweeps cover the writes of a group's members. */
const groupWrites = (...others: string[]): RegExp =>
  new RegExp([':groups', 'POST:drexecutions', 'put:reports', ...others].join('|'));

/** The settings differ, so that the sweeps together cover both ways of copying and of binding volumes. */
export const OPERATIONS: Readonly<Record<string, Operation>> = {
  protection: { setup: 'protection=none copies=snapshots', steps: ['create-scenario team-a/login'] },
  failover: { setup: 'failover=Automatic', steps: ['outage west 200s', 'expect-unattended', 'end-faults'] },
  switchover: { setup: 'binding=WaitForFirstConsumer', steps: ['switchover team-a/login'] },
  failback: {
    setup: '',
    before: ['switchover team-a/login', 'expect-unattended'],
    steps: ['failback team-a/login'],
  },
  restore: { setup: '', steps: ['restore-in-place team-a/login'] },
  'restore-objects': {
    setup: '',
    before: ['edit-settings login'],
    steps: ['restore-objects team-a/login ConfigMap/login/settings'],
  },
  'put-back': {
    setup: '',
    steps: ['put-back team-a/login data'],
    only: /:(pods|persistentvolume|configmaps|drexecutions)/,
  },
  undo: {
    setup: 'binding=WaitForFirstConsumer',
    before: ['restore-in-place team-a/login', 'expect-unattended'],
    steps: ['undo Restore login'],
  },
  refill: {
    setup: 'nodes=pools storage=local layout=spread',
    before: ['disturb-nodes login data-1 fill'],
    steps: ['failover team-a/login', 'expect-unattended'],
    only: /^north:\w+:(persistentvolume|pods)/,
  },
  test: { setup: '', steps: ['test team-a/login'] },
  'region-failover': {
    setup: CONNECTED,
    steps: ['outage west 200s', 'region-failover west', 'expect-unattended', 'end-faults'],
    only: groupWrites(),
  },
  'region-switchover': { setup: CONNECTED, steps: ['region-switchover west'], only: groupWrites(':trials') },
  'region-test': {
    setup: CONNECTED,
    steps: ['region-test west'],
    only: groupWrites('DELETE:namespaces', ':networkpolicies'),
  },
  // In a region that the application has left, a failover replaces PVCs before it starts a workload.
  'interrupted-failover': {
    setup: 'binding=WaitForFirstConsumer',
    before: ['switchover team-a/login', 'expect-unattended'],
    steps: ['failover team-a/login'],
    only: /^west:(?!DRYRUN)/,
    interruptions: ['cancel Failover login', 'delete-execution Failover login'],
  },
};

/** Nothing reads what these leave behind, so the other faults would repeat a rejection or those of the write before. */
const HAS_NO_EFFECT = /:DRYRUN:|:events$/;

/** The first sequence is the one without a fault. */
export async function sweepOf(
  { setup: settings, before = [], steps, only, interruptions }: Operation,
  run: Run,
): Promise<Sequence[]> {
  const { setup } = parseSequence(`setup applications=login ${settings}`);
  const withFault = (...fault: string[]): Sequence => ({
    setup,
    steps: [...before, ...fault, ...steps, 'expect-unattended'],
  });
  const clean = await run({ input: withFault() });
  // The caller runs it again, and reports its violation.
  if (clean.violations.length > 0) return [withFault()];
  const counts = new Map<string, number>();
  const writes = clean.writes.slice(clean.steps[before.length]?.firstWrite);
  // After the DNS cutover, the execution ends before a command can arrive.
  const end = interruptions && writes.findIndex((write) => /^objective:\w+:services$/.test(write));
  if (end === -1) throw new Error(`"${steps.join('; ')}" has no DNS cutover at which its sweep could end`);
  const faulty = writes.slice(0, end).flatMap((write) => {
    if (only?.test(write) === false) return [];
    const occurrence = (counts.get(write) ?? 0) + 1;
    counts.set(write, occurrence);
    if (interruptions !== undefined)
      return interruptions.map((step) => ({
        setup,
        steps: [...before, ...steps, `until ${write} ${occurrence}`, step, 'wait 60'],
      }));
    return (HAS_NO_EFFECT.test(write) ? ['reject'] : WRITE_FAULTS).map((fault) =>
      withFault(`at ${write} ${occurrence} ${fault}`),
    );
  });
  if (faulty.length === 0) throw new Error(`"${steps.join('; ')}" has no write to sweep`);
  return [withFault(), ...faulty];
}
