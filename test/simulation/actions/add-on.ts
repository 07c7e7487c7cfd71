/** An administrator installs the missing operator, or it rejects a Queue. Also lists the other actions that runs with an operator may use. */
import { refusalOf } from '../kubernetes/controllers/manager.ts';
import { hasAddOn, installAddOn, TENANT } from '../world/add-on.ts';
import { type Actions, choice } from './action.ts';

export const ADD_ON_ACTIONS: Actions = {
  'install-add-on': {
    weight: ({ addOn }) => (addOn === 'missing' ? 5 : 0),
    choices: ({ setup, regions: [, north] }) =>
      setup.addOn === 'missing' && !north.isDown && !hasAddOn(north)
        ? choice('', () => installAddOn(north))
        : [],
  },
  /** Someone else in the source starts or stops using the operator. */
  'share-operator': {
    weight: ({ addOn }) => (addOn === 'scenario' ? 5 : 0),
    needs: ['region-switchover', 'region-failover'],
    choices: ({ setup, regions: [{ api, isDown }] }) => {
      if (setup.addOn !== 'scenario' || isDown) return [];
      const queue = api.get('Queue', TENANT, 'shared');
      if (queue !== undefined) return choice('leave', () => void api.remove(queue));
      return choice('arrive', () => {
        if (api.get('Namespace', '', TENANT) === undefined)
          api.create({ kind: 'Namespace', metadata: { name: TENANT } });
        const metadata = { namespace: TENANT, name: 'shared' };
        return refusalOf(() => api.create({ kind: 'Queue', metadata, spec: { size: 1 } })) === undefined;
      });
    },
  },
  /** The region accepts no new Queue, and reports that only in `status.parents`. */
  'reject-queue': {
    weight: ({ addOn }) => (addOn === 'prepared' ? 5 : 0),
    precedes: ['switchover', 'failover'],
    choices: ({ setup, faults }) =>
      (setup.addOn === 'prepared' ? [40, 400] : []).flatMap((seconds) =>
        choice(`north ${seconds}s`, () => faults.begin('rejecting north', seconds)),
      ),
  },
};

/** The others edit workloads behind the operator's back, or do not concern it. */
export const WITH_ADD_ON: readonly string[] = [
  ...Object.keys(ADD_ON_ACTIONS),
  ...'capture test restore-in-place failback region-failover region-switchover region-failback'.split(' '),
  ...'outage partition flaky kill freeze fail-a-write disaster'.split(' '),
];
