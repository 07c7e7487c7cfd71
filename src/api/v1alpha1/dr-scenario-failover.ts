/** `spec.failover` and `spec.gitOps` of a DRScenario: what starts a failover, its safety limits, and its deployers. */
import { z } from 'zod';
import { objectName } from './common.ts';
import { durationText, intBetween, listOf, optionalBoolean, UNIQUE } from './text.ts';

export const priority = intBetween(-1_000_000, 1_000_000)
  .optional()
  .describe(
    'Automatic failovers, and the scenarios of a region execution, start in order of descending priority, after their dependencies. Default: 0.',
  );

export const failover = z
  .object({
    mode: z
      .enum(['Manual', 'Automatic', 'AutomaticWithApproval'])
      .default('Manual')
      .describe(
        'Manual: you create a DRExecution. Automatic: Antipode starts a failover when the active region is Failed. AutomaticWithApproval: Antipode creates the DRExecution, and it waits for your approval.',
      ),
    maxDataLoss: durationText('1s')
      .optional()
      .describe(
        'An automatic failover is refused if it would lose more data than this. Default: twice the RPO.',
      ),
    waitPeriod: durationText('1s')
      .optional()
      .describe(
        'Minimum time between the last failover, switchover or failback and an automatic failover. Default: none.',
      ),
    allowEmptyVolumes: optionalBoolean.describe(
      'Ignored. Exclude the PVCs in replication.volumes.claims, or name them in acceptEmpty of a DRExecution.',
    ),
    reprotect: z
      .enum(['Automatic', 'Manual'])
      .optional()
      .describe(
        'Automatic (default): replication is reversed once the previous region is fenced, or at once if it is unreachable. Manual: it is not reversed until you set this to Automatic.',
      ),
    retiredRegions: listOf(16, objectName)
      .optional()
      .meta(UNIQUE)
      .describe(
        'Former regions of this scenario in which you guarantee that the application cannot run again. Antipode stops trying to fence them.',
      ),
    keepDivergence: durationText('1s')
      .optional()
      .describe(
        "How long to keep the previous region's volumes after a move that copied all of their data. Other volumes stay until you release them. Default: 720h (30 days).",
      ),
    stepTimeout: durationText('1s')
      .default('5m')
      .describe('How long one unit may take to become ready before its step fails.'),
  })
  .default({ mode: 'Manual', stepTimeout: '5m' });

/** `spec.gitOps` of a DRScenario: how to treat what deployment tools have put into the target region. */
export const gitOps = z
  .object({
    adopt: z
      .enum(['Identical', 'Tracked', 'All'])
      .optional()
      .describe(
        "Which existing objects in the scenario's namespaces of the target region are the application's own, so that a restore may overwrite them. Identical: only those with the same content. Tracked: also those of the same Flux Kustomization or HelmRelease, Argo CD Application or Helm release as in the source. All: every namespaced object with the same name, unless a controller or another scenario owns it. Default: Identical, or Tracked with fenceStandby.",
      ),
    suspend: optionalBoolean.describe(
      "Whether a move suspends the application's Flux Kustomizations, HelmReleases and Argo CD Applications in the target region. Default: those that could undo it or prune its PVCs. true: all of them. false: none. One that would undo the move stays suspended until the application leaves that region.",
    ),
    assumeIgnoreRules: optionalBoolean.describe(
      'Confirms that deployers that Antipode cannot see will not undo a move. Turns off the finding `DeployerNotFound`.',
    ),
    fenceStandby: optionalBoolean.describe(
      'Fences the recovery region before the first move, so that the same manifests can be deployed to both regions.',
    ),
  })
  .describe('Settings for applications that Flux, Argo CD or Helm deploy to both regions.');
