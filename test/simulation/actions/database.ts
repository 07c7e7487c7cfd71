/** The faults of the clustered database, and the other actions that its runs may use. */
import type { Setup } from '../sequence.ts';
import { createClaim } from '../world/applications.ts';
import { PRIMARY, REPLICA, UPLOADS } from '../world/database.ts';
import { type Actions, choice } from './action.ts';

const weight = ({ database }: Setup): number => (database === 'cluster' ? 5 : 0);
const OPERATIONS = ['test', 'switchover', 'failover', 'restore-in-place'];

export const DATABASE_ACTIONS: Actions = {
  /** The member refuses requests in that region, also if it only starts there later. Its Pod stays ready. */
  'break-member': {
    weight,
    precedes: OPERATIONS,
    choices: ({ regions, faults }) =>
      regions
        .flatMap(({ name }) => [PRIMARY, REPLICA].map((pod) => `${name} ${pod}`))
        .flatMap((member) =>
          [40, 400].flatMap((seconds) =>
            choice(`${member} ${seconds}s`, () => faults.begin(`broken ${member}`, seconds)),
          ),
        ),
  },
  'fail-backups': {
    weight: ({ backups }) => (backups === 'locked' ? 0 : 10),
    choices: ({ faults }) =>
      ['refused', 'killed'].flatMap((how) =>
        [40, 400].flatMap((seconds) =>
          choice(`${how} ${seconds}s`, () => faults.begin(`backups ${how}`, seconds)),
        ),
      ),
  },
  /** The PVCs have no room for a local copy. */
  'fill-disk': {
    weight: ({ backups }) => (backups === 'local' ? 10 : 0),
    choices: ({ database, faults }) => [
      ...[40, 400].flatMap((seconds) => choice(`${seconds}s`, () => faults.begin('disk full', seconds))),
      ...choice('in a capture', () => {
        database.fillsDiskInCapture = true;
        return () => !database.fillsDiskInCapture;
      }),
    ],
  },
  /** The slots are dropped. With `silently`, their sessions stay, as behind a dead connection. */
  'lose-log': {
    weight: ({ backups }) => (backups === 'logged' ? 10 : 0),
    choices: ({ database }) => [
      ...['openly', 'silently'].flatMap((how) => choice(how, () => database.loseLogs(how === 'silently'))),
      ...choice('in a capture', () => {
        database.losesLogsInCapture = true;
        return () => !database.losesLogsInCapture;
      }),
    ],
  },
  /** Only for stored sequences: the model's members cannot start in another region without their profile. */
  'deny-exec': {
    weight: () => 0,
    choices: ({ faults }) => choice('200s', () => faults.begin('exec denied', 200)),
  },
  /** Only for stored sequences: the model's application has no second program that would write to it. */
  'add-uploads': {
    weight: () => 0,
    choices: ({ regions: [home] }) => choice('', () => createClaim(home, 'login', UPLOADS)),
  },
  'kill-hold': {
    weight: (setup) => (setup.copies === 'live' && setup.backups !== 'local' ? weight(setup) : 0),
    precedes: ['capture'],
    choices: ({ database }) =>
      choice('', () => {
        database.killsNextHold = true;
        return () => !database.killsNextHold;
      }),
  },
};

/** The others change files or workloads behind the database's back, or do not concern it. */
export const WITH_DATABASE: readonly string[] = [
  ...Object.keys(DATABASE_ACTIONS),
  ...OPERATIONS,
  ...'capture open-database failback undo region-failover region-switchover cancel'.split(' '),
  ...'outage partition flaky kill freeze fail-a-write disaster'.split(' '),
];
