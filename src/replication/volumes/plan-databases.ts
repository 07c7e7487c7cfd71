/** Finds the databases on the PVCs of a capture, and tells their profiles how each PVC is copied. */

import { objectKey } from '../../api/object.ts';
import type { Clock } from '../../domain/base/time.ts';
import type { PvcCopy } from '../../domain/data/databases/copy-plan.ts';
import { METHOD_TRAITS } from '../../domain/data/volumes/methods.ts';
import { chosenMethod, snapshotFor } from '../../domain/data/volumes/strategy.ts';
import { isLiveCopyAllowed, pvcNameFromKey } from '../../domain/data/volumes/unprotected.ts';
import { DatabaseCapture } from '../databases/database-capture.ts';
import { type Database, findDatabases } from '../databases/find-databases.ts';
import { type Choices, snapshotRequestsOf } from './choose/choose.ts';
import type { FactsRequest } from './choose/facts.ts';
import { type GroupContext, possibleGroups } from './snapshot/groups.ts';

type Request = Pick<FactsRequest, 'spec' | 'previous'> & GroupContext;

const withData = (choices: Choices) =>
  [...choices].filter(
    ([, { choice }]) =>
      choice.kind !== 'shared' &&
      (choice.kind !== 'exclude' || (choice.hasData && choice.onPurpose !== true)),
  );

/** @throws the signal's reason */
export function searchDatabases(
  choices: Choices,
  { spec, regions, previous = [] }: Request,
  signal: AbortSignal,
): ReturnType<typeof findDatabases> {
  const wanted = withData(choices);
  const users = regions.isSourceFenced === true ? [] : wanted.flatMap(([, { surveyed }]) => surveyed.users);
  const pods = [...new Map(users.map((pod) => [objectKey(pod), pod])).values()];
  const [claims, cluster] = [new Set(wanted.map(([claim]) => claim)), regions.source];
  return findDatabases({ pods, claims, spec: spec.replication.databases, cluster, previous }, signal);
}

/** @throws KubeError */
export async function planDatabases(
  choices: Choices,
  databases: readonly Database[],
  request: Request & { readonly clock: Clock },
  signal: AbortSignal,
): Promise<DatabaseCapture> {
  const { regions, clock, previous = [] } = request;
  const { replication } = request.spec;
  const copies = new Map<string, PvcCopy>();
  for (const [claim, { choice, surveyed }] of withData(choices)) {
    const method = chosenMethod(choice);
    if (method === undefined) continue;
    const stage = snapshotFor(choice) === undefined ? 'copies' : 'snapshots';
    const isLive = stage === 'copies' && METHOD_TRAITS[method].readsLiveVolume;
    const isAtomic = surveyed.properties.atomicSnapshots && !isLive;
    const needsNoLock =
      surveyed.isQuiesced ||
      (!isAtomic &&
        surveyed.facts.avoidsSnapshot !== true &&
        isLiveCopyAllowed(pvcNameFromKey(claim), replication, 'Database'));
    copies.set(claim, {
      stage,
      isAtomic,
      needsNoLock,
      users: surveyed.users,
      isReadByMover: method === 'Mover' && stage === 'copies',
    });
  }
  const mayUseGroups = databases.flatMap((one) => one.claims).length > 1;
  const groups = mayUseGroups ? await possibleGroups(snapshotRequestsOf(choices), request, signal) : [];
  for (const { namespace, name, members } of groups)
    for (const claim of members.map((member) => objectKey(member.claim))) {
      const copy = copies.get(claim);
      if (copy !== undefined) copies.set(claim, { ...copy, snapshotGroup: `${namespace}/${name}` });
    }
  return new DatabaseCapture(databases, copies, { cluster: regions.source, clock }, previous);
}
