/** What a region's fence agent exchanges with the operator. docs/design/fence-agent.md describes the protocol. */
import { z } from 'zod';
import { databases } from './v1alpha1/dr-scenario-databases.ts';
import { store } from './v1alpha1/dr-scenario-store.ts';
import { uncopiedDataStatus, volumes } from './v1alpha1/dr-scenario-volumes.ts';
import { placement } from './v1alpha1/placement.ts';

/** The operator writes it to the agent's Secret. */
export const agentConfig = z.object({
  region: z.string(),
  /** The UID of the namespace kube-system. */
  cluster: z.string(),
  /** Replaced whenever the operator renews the Secret, which voids all earlier orders. */
  term: z.string(),
  /** Signs this cluster's orders and reports, and nothing else. */
  key: z.object({ id: z.string(), secret: z.string() }),
  store,
  /** The data of the Secrets that `store` names. */
  secrets: z.record(z.string(), z.record(z.string(), z.unknown())),
});
export type AgentConfig = z.infer<typeof agentConfig>;

/** Tells one cluster that an application has left it. */
export const fenceOrder = z.object({
  scenario: z.object({ namespace: z.string(), name: z.string() }),
  move: placement
    .pick({ epoch: true, execution: true, startedAt: true, active: true, closedAt: true })
    .extend({ left: placement.shape.active }),
  /** The agent's challenge while the move runs, and its term afterwards. Absent: only check an existing fence. */
  token: z.string().optional(),
  settings: z.object({ volumes, databases: databases.optional(), known: uncopiedDataStatus.optional() }),
  dependencies: z.object({ infer: z.boolean() }),
});
export type FenceOrder = z.infer<typeof fenceOrder>;

/** Asks the agent for a sign of life. */
export const agentPing = z.object({ nonce: z.string() });

const orderResult = z.object({
  scenario: z.string(),
  /** The move's epoch and start. */
  move: z.string(),
  /** How many workloads and PVCs the fence lists. */
  members: z.int(),
  /** `Unconfirmed`: waiting would not stop the remaining Pods. `Removed`: someone has deleted the fence. */
  state: z.enum(['Stopping', 'Fenced', 'Unconfirmed', 'Removed']),
  message: z.string(),
  spared: z.array(z.string()).optional(),
});
export type OrderResult = z.infer<typeof orderResult>;

/** It is written only when it changes, because a versioned bucket keeps every version. */
export const agentReport = z.object({
  /** The Secret's term, and a count of the pings. */
  term: z.string(),
  /** Valid only in this term, and while this process reads its orders without a break. */
  challenge: z.string(),
  /** The nonce of the last ping. */
  echo: z.string().optional(),
  results: z.array(orderResult),
});
export type AgentReport = z.infer<typeof agentReport>;
