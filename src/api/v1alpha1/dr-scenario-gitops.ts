/** `spec.gitOps` of a DRScenario: how to treat what deployment tools have put into the target region. */
import { z } from 'zod';

export const gitOps = z
  .object({
    adopt: z
      .enum(['Identical', 'Tracked', 'All'])
      .optional()
      .describe(
        "Which existing objects in the scenario's namespaces of the target region are the application's own, so that a restore may overwrite them. Identical: only those with the same content. Tracked: also those of the same Flux Kustomization or HelmRelease, Argo CD Application or Helm release as in the source. All: every namespaced object with the same name, unless a controller or another scenario owns it. Default: Identical, or Tracked with fenceStandby.",
      ),
    suspend: z
      .boolean()
      .optional()
      .describe(
        "Whether a move suspends the application's Flux Kustomizations, HelmReleases and Argo CD Applications in the target region. Default: those that could undo it or prune its PVCs. true: all of them. false: none. One that would undo the move stays suspended until the application leaves that region.",
      ),
    assumeIgnoreRules: z
      .boolean()
      .optional()
      .describe(
        'Confirms that deployers that Antipode cannot see will not undo a move. Turns off the finding `DeployerNotFound`.',
      ),
    fenceStandby: z
      .boolean()
      .optional()
      .describe(
        'Fences the recovery region before the first move, so that the same manifests can be deployed to both regions.',
      ),
  })
  .describe('Settings for applications that Flux, Argo CD or Helm deploy to both regions.');
