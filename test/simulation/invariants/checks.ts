/** The names of all checks, and the invariant that each belongs to. */

export const CHECKS = {
  'not-recovered': 'Green means recoverable',
  'prediction-wrong': 'Green means recoverable',
  'stale-not-shown': 'Green means recoverable',
  'need-not-shown': 'Green means recoverable',
  'dns-edit-not-shown': 'Green means recoverable',
  'loss-above-promise': 'Green means recoverable',
  'half-restored-point': 'Green means recoverable',
  'restore-not-captured': 'Green means recoverable',
  'loss-above-report': 'Green means recoverable',
  'loss-above-limit': 'Green means recoverable',
  'damage-not-noticed': 'Green means recoverable',
  'last-copy-destroyed': 'Good data is kept',
  'deletion-not-shown': 'Good data is kept',
  'history-not-restorable': 'Good data is kept',
  'listed-snapshot-deleted': 'Good data is kept',
  'listed-point-deleted': 'Good data is kept',
  'primary-overwritten': 'Good data is kept',
  'state-regenerated': 'Good data is kept',
  'served-while-down': 'Databases work',
  'outage-not-shown': 'Databases work',
  'members-diverged': 'Databases work',
  'lock-stays': 'Databases work',
  'started-too-early': 'Moves keep their order',
  'switched-too-early': 'Moves keep their order',
  'not-rolled-back': 'Moves keep their order',
  'write-after-step': 'Moves keep their order',
  'acted-unasked': 'Production comes first',
  'production-starved': 'Production comes first',
  'volume-not-free': 'Production comes first',
  'mover-lingers': 'Production comes first',
  'split-brain': 'One region runs an application',
  'fence-needs-store': 'One region runs an application',
  'retired-application-started': 'One region runs an application',
  'dependency-separated': 'One region runs an application',
  'other-team-changed': 'Teams stay apart',
  'other-team-admitted': 'Teams stay apart',
  'other-team-named': 'Teams stay apart',
  'other-team-served': 'Teams stay apart',
  'human-needed': 'Protection returns',
  'not-protected-again': 'Protection returns',
  'advice-lost-data': 'Protection returns',
  leak: 'Nothing leaks',
  'too-many-requests': 'Nothing leaks',
  'falsely-stale': 'The programs are sound',
  'effect-repeated': 'The programs are sound',
  'member-outlives-group': 'The programs are sound',
  'test-lacks-dependency': 'The programs are sound',
  'wrong-token': 'The programs are sound',
  'former-leader-wrote': 'The programs are sound',
  'unexpected-error': 'The programs are sound',
  'not-modelled': 'The simulation is sound',
  'not-repeatable': 'The simulation is sound',
} as const;
export type Check = keyof typeof CHECKS;

export interface Violation {
  readonly check: Check;
  readonly message: string;
}

/** These leave the world usable, so the run continues and can find more. */
export const NON_FATAL: ReadonlySet<Check> = new Set<Check>([
  'history-not-restorable',
  'deletion-not-shown',
  'dependency-separated',
  'other-team-admitted',
  'leak',
  'too-many-requests',
]);
