/** Entry file: the mover as a replication method and as a service. Its Pods run restic against the bucket. */

import { type KubeObject, parseRefKey } from '../../../api/object.ts';
import { handOverWarnings } from '../../../domain/data/mover/fill-journal.ts';
import { NEEDS_BUCKET } from '../../../domain/data/mover/repository.ts';
import { lastGoodPointIn } from '../../../domain/data/mover/set-aside.ts';
import { shortfallsOf } from '../../../domain/data/mover/staging-size.ts';
import { mayBeSnapshotView } from '../../../domain/data/volumes/drivers.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { getOne } from '../../../system/kube/requests.ts';
import { PVCS } from '../../../system/kube/resource-types.ts';
import { inParallel } from '../../../system/runtime/parallel.ts';
import type { RegionalCopies } from '../../engine.ts';
import { missingSnapshot } from '../../points/repositories.ts';
import type { ScenarioIdentity } from '../../scenario.ts';
import type { Mover } from '../../services.ts';
import type { Mirrors } from '../../source/mirrors.ts';
import { tryEach } from '../clean/remove-snapshots.ts';
import { type PointOwner, pointOf, selectorOf } from '../kinds.ts';
import {
  confirmation,
  type NotProvided,
  type PreparedPvc,
  type ReplicationMethod,
} from '../methods/method.ts';
import { volumeOfClaim } from '../persistent-volumes.ts';
import { asBound, boundTo, withoutSource, withSourceOf } from '../place/pre-bind.ts';
import { type MoverDeps, moverAccess, settingsIn } from './access.ts';
import { arrangeReaders, prepareCopies } from './backup/copy.ts';
import { startReadersForMove } from './backup/waiting-reader.ts';
import { checkSqlite } from './check-sqlite.ts';
import { removeAbandonedClones, removeStaging } from './cleanup.ts';
import { putBack } from './put-back.ts';
import { regionalCopies } from './regional-copy/copies.ts';
import { removeMoverObjects } from './remove.ts';
import { checkRepositories } from './repository/check.ts';
import { pruneRepositories } from './repository/prune.ts';
import { handOverStep } from './staging/fallback.ts';
import { proveHandOver } from './staging/hand-over.ts';
import { comparePrefilled, prefill } from './staging/prefill.ts';
import { tendSetAside } from './staging/rescue.ts';
import { stagingSelector } from './staging/staging.ts';

const CONCURRENCY = 16;

type OwnerOf = (scenario: ScenarioIdentity) => PointOwner;

/** Regional copies are kept in the mover's namespace, beside the pre-filled volumes that they need. */
export const copiesInRegions =
  (deps: Omit<Parameters<typeof regionalCopies>[0], 'region' | 'creator'>, creatorFor: OwnerOf) =>
  (scenario: ScenarioIdentity, region: Cluster): RegionalCopies =>
    regionalCopies({ ...deps, region, creator: creatorFor(scenario) });

export const moverOperations = (
  mover: MoverDeps,
  creatorFor: OwnerOf,
  mirrors: Mirrors | undefined,
): Omit<Mover, 'maintainVolumes'> => ({
  compareVolumes: ({ scenario, ...request }, region, signal) =>
    comparePrefilled({ ...request, region, creator: creatorFor(scenario) }, mover, signal),
  startMovers: ({ scenario, ...request }, region, signal) =>
    startReadersForMove({ ...request, region, mover, creator: creatorFor(scenario) }, signal),
  ...(mover.bucket && {
    fillVolume: (request, owner, signal) =>
      handOverStep({ ...request, mover, creator: creatorFor(owner) }, {}, signal),
    discardVolume: async ({ region, restic }, owner, signal) => {
      for (const isSpare of [false, true])
        await removeStaging(region, stagingSelector({ creator: creatorFor(owner), restic, isSpare }), signal);
    },
    checkSqlite: (request, owner, signal) =>
      checkSqlite({ ...request, mover, creator: creatorFor(owner) }, signal),
    putBack: (request, owner, signal) => {
      // However the restore ends, the next capture must read the volume.
      mirrors?.of(request.region).noteUse(request.claim.metadata);
      const copier = creatorFor(request.scenario);
      return putBack({ ...request, mover, creator: creatorFor(owner), copier }, signal);
    },
    tendSetAside: (request, scenario, signal) =>
      tendSetAside({ ...request, mover, creator: creatorFor(scenario) }, signal),
  }),
});

export const moverMethod: ReplicationMethod = {
  standBy: arrangeReaders,
  prepare: prepareCopies,

  // `maintain` verifies that the recovery region can restore the data, which may take hours the first time.
  verify: async (volumes, { mover }, signal) => {
    const missing = await inParallel(volumes, CONCURRENCY, async ({ claim, restic }) => {
      const isStored = restic && (await missingSnapshot(mover.store, restic, signal)) === undefined;
      return isStored === true ? [] : [`${claim}: its restic snapshot is not in the store`];
    });
    return confirmation(missing.flat());
  },

  maintain: async (volumes, context, signal) => {
    const region = context.pruneIn ?? context.region;
    const access = await moverAccess(context.mover, region, context.spec.replication.volumes, signal);
    if (typeof access === 'string')
      return {
        restores: new Map(volumes.map(({ claim }) => [claim, { problem: access, isPrefilled: false }])),
        warnings: [],
      };
    if (context.task === 'Check')
      return { restores: new Map(), warnings: await checkRepositories(volumes, access, context, signal) };
    return context.task === 'Restore'
      ? { restores: await prefill(volumes, access, context, signal), warnings: [] }
      : { restores: new Map(), warnings: await pruneRepositories(access, context, signal) };
  },

  provide: async (
    { restic },
    captured,
    existing,
    { mover, creator, target, point, request, earlier, guard, isPlannedMove, execution },
    signal,
  ) => {
    const claim = mayBeSnapshotView(captured) ? withoutSource(captured) : captured;
    if (existing !== undefined)
      return {
        object: withSourceOf(asBound(claim, existing), existing),
        ...noteOn(await volumeOfClaim(existing, target, signal), claim),
      };
    if (restic === undefined) return notYet(claim, { kind: 'failed', message: NEEDS_BUCKET });
    const staging = {
      mover,
      creator,
      region: target,
      point,
      claim,
      restic,
      volumes: request,
      isPlannedMove,
      execution,
      lastGood: lastGoodPointIn(guard, restic.repository),
    };
    const state = await handOverStep(staging, { earlier, guard }, signal);
    return state.kind === 'reserved'
      ? { object: boundTo(claim, state.volume), ...noteOn(state.volume, claim) }
      : notYet(claim, state);
  },

  prove: async ({ claim: key, restic }, _manifest, { target }, signal) => {
    const { namespace = '', name = '' } = parseRefKey(key) ?? {};
    const claim = await getOne(target, PVCS, { namespace, name }, signal);
    return claim === undefined || restic === undefined
      ? { kind: 'pending', message: 'the PVC does not exist' }
      : proveHandOver(claim, restic, target, signal);
  },

  clean: ({ creator, isBusy }, region, signal) => {
    const isLeftOver = (object: KubeObject): boolean => {
      const point = pointOf(object, creator);
      return point !== undefined && !isBusy(point);
    };
    const removeLeftOvers = async (): Promise<void> => {
      if ((await settingsIn(region, signal)) === undefined) return;
      await removeMoverObjects(region, selectorOf(creator, 'backup'), signal, isLeftOver);
      await removeAbandonedClones(region, signal);
    };
    return tryEach([removeLeftOvers], signal);
  },
};

function noteOn(volume: KubeObject | undefined, claim: KubeObject): Pick<PreparedPvc, 'note'> {
  const warnings =
    volume === undefined
      ? []
      : [...handOverWarnings(volume.metadata.annotations), ...shortfallsOf(volume, claim)];
  return warnings.length === 0 ? {} : { note: warnings.join('; ') };
}

const notYet = (object: KubeObject, why: NotProvided): PreparedPvc => ({ object, provide: async () => why });
