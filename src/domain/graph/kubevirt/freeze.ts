/** Decisions about hooks with `freezeGuest`. Pure. */
import type { HookSpec } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import { formatDuration, type Millis, minutes, parseDuration } from '../../base/time.ts';

export const unfreezeTimeoutOf = ({ freezeGuest }: HookSpec): Millis =>
  parseDuration(freezeGuest?.unfreezeTimeout) ?? minutes(5);

const freezeHooks = (hooks: readonly HookSpec[]): readonly HookSpec[] =>
  hooks.filter(({ when, freezeGuest }) => when === 'BeforeCapture' && freezeGuest !== undefined);

/** Adds an unfreeze for each freeze. They come first, because other AfterCapture hooks may need a working guest. */
export const withUnfreezeHooks = (hooks: readonly HookSpec[]): readonly HookSpec[] => [
  ...freezeHooks(hooks).map((hook) => ({ ...hook, when: 'AfterCapture' as const })),
  ...hooks,
];

/**
 * Returns the hooks whose guests KubeVirt may have unfrozen before their data was copied.
 * @param took the time from the first BeforeCapture hook to the end of the copy
 */
export const expiredFreezes = (hooks: readonly HookSpec[], took: Millis) =>
  freezeHooks(hooks)
    .filter((hook) => took >= unfreezeTimeoutOf(hook))
    .map((hook) => ({
      hook,
      problem: `the snapshots took longer than its unfreezeTimeout of ${formatDuration(unfreezeTimeoutOf(hook))}, so the guests may have been writing: raise freezeGuest.unfreezeTimeout`,
    }));
