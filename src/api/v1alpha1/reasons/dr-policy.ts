/** The reasons of a DRPolicy's conditions. */
export const drPolicyReasons = {
  // Ready
  Generated: 'Every selected application has a scenario with the settings of this policy.',
  InvalidSpec: 'The spec cannot be read. The existing scenarios are unchanged.',
  ScenarioRejected: 'The API server rejected a generated scenario. The message has the cause.',
  SourceUnavailable:
    'The source region cannot be read. New namespaces get no scenario, and the coverage is the last known one.',
  SourceLeft:
    'Most applications have left the source region. New namespaces get no scenario until they return.',
  SourceRebuilt: 'The source cluster was replaced. No scenario is added until you confirm the new one.',
  // Covered
  Covered: 'Every namespace and PVC is protected, or ignored on purpose.',
  NotCovered: 'Some namespaces or PVCs are not protected. See status.coverage.entries.',
  // RetentionValid
  MaxAgeTooShort:
    "The template's `retention.maxAge` is shorter than a tier's RPO or than one configured period, so it is ignored. Raise or remove it.",
} as const satisfies Record<string, string>;

export type DRPolicyReason = keyof typeof drPolicyReasons;
