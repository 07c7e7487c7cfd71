/** Finds the databases on the PVCs of a capture, and tells their profiles how each PVC is copied. */
import { objectKey } from '../../api/object.ts';
import type { Clock } from '../../domain/time.ts';
import { chosenMethod, snapshotFor } from '../../domain/volumes/strategy.ts';
import { isLiveCopyAllowed, pvcNameFromKey } from '../../domain/volumes/unprotected.ts';
import { DatabaseCapture, type PvcCopy } from '../databases/database-capture.ts';
import { findDatabases } from '../databases/find-databases.ts';
import type { Choices } from './choose/choose.ts';
import type { FactsRequest } from './choose/facts.ts';

/** @throws the signal's reason */
export async function planDatabases(
  choices: Choices,
  { spec: { replication }, regions, previous = [] }: Pick<FactsRequest, 'spec' | 'regions' | 'previous'>,
  clock: Clock,
  signal: AbortSignal,
): Promise<{ readonly databases: DatabaseCapture; readonly warnings: readonly string[] }> {
  const wanted = [...choices].filter(
    ([, { choice }]) =>
      choice.kind !== 'shared' &&
      (choice.kind !== 'exclude' || (choice.hasData && choice.onPurpose !== true)),
  );
  const copies = new Map<string, PvcCopy>();
  for (const [claim, { choice, surveyed }] of wanted) {
    const method = chosenMethod(choice);
    if (method === undefined) continue;
    const stage = snapshotFor(choice) === undefined ? 'copies' : 'snapshots';
    const isAtomic = surveyed.properties.atomicSnapshots && (stage === 'snapshots' || method !== 'Mover');
    const needsNoLock =
      replication.databases?.enabled !== true ||
      surveyed.isQuiesced ||
      (!isAtomic && isLiveCopyAllowed(pvcNameFromKey(claim), replication));
    copies.set(claim, { stage, isAtomic, needsNoLock });
  }
  const users = regions.isSourceFenced === true ? [] : wanted.flatMap(([, { surveyed }]) => surveyed.users);
  const pods = [...new Map(users.map((pod) => [objectKey(pod), pod])).values()];
  const [claims, cluster] = [new Set(wanted.map(([claim]) => claim)), regions.source];
  const found = await findDatabases({ pods, claims, spec: replication.databases, cluster, previous }, signal);
  return { ...found, databases: new DatabaseCapture(found.databases, copies, { cluster, clock }) };
}
