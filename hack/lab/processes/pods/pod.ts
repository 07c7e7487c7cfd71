/** Schemas for the Pod fields that the lab needs to run containers. */
import { z } from 'zod';

/** Pods with one of these labels run as local processes. kwok handles only their deletion. */
export const RUN_LABELS = ['antipode.dev/drill-probe', 'antipode.dev/mover'];

const containerSchema = z.object({
  name: z.string(),
  image: z.string().default(''),
  command: z.array(z.string()).default([]),
  args: z.array(z.string()).default([]),
  env: z
    .array(z.object({ name: z.string(), value: z.string().default(''), valueFrom: z.unknown().optional() }))
    .default([]),
  envFrom: z.array(z.unknown()).default([]),
  terminationMessagePolicy: z.string().optional(),
  terminationMessagePath: z.string().optional(),
  stdin: z.boolean().optional(),
  workingDir: z.string().optional(),
  volumeDevices: z.array(z.object({ name: z.string(), devicePath: z.string() })).optional(),
  volumeMounts: z.array(z.object({ name: z.string(), mountPath: z.string() })).optional(),
});
export type Container = z.infer<typeof containerSchema>;

const stateSchema = z.union([
  z.object({
    terminated: z.object({
      exitCode: z.number(),
      reason: z.string(),
      message: z.string().optional(),
      // The API server returns null for an unset time.
      startedAt: z.string().nullish(),
      finishedAt: z.string().nullish(),
    }),
  }),
  z.object({ running: z.object({ startedAt: z.string() }) }),
  z.object({ waiting: z.object({ reason: z.string() }) }),
]);
export type ContainerState = z.infer<typeof stateSchema>;

const reportsSchema = z.array(z.object({ state: stateSchema })).default([]);

const volumeSchema = z.object({
  name: z.string(),
  secret: z.object({ secretName: z.string() }).optional(),
  persistentVolumeClaim: z.object({ claimName: z.string() }).optional(),
});
export type Volume = z.infer<typeof volumeSchema>;

export const podSchema = z.object({
  metadata: z.object({
    name: z.string(),
    namespace: z.string(),
    uid: z.string(),
    deletionTimestamp: z.string().optional(),
  }),
  spec: z.object({
    nodeName: z.string().optional(),
    initContainers: z.array(containerSchema).default([]),
    containers: z.array(containerSchema),
    volumes: z.array(volumeSchema).optional(),
  }),
  status: z
    .object({
      phase: z.string().optional(),
      initContainerStatuses: reportsSchema,
      containerStatuses: reportsSchema,
    })
    .optional(),
});
export type Pod = z.infer<typeof podSchema>;

/** Returns the containers that run, in order: the init containers, then the first regular container. */
export function containersOf(pod: Pod): readonly Container[] {
  return [...pod.spec.initContainers, ...pod.spec.containers.slice(0, 1)];
}

/** Returns the last reported states in the same order, or an empty list if no container has started. */
export function reportedStates(pod: Pod): readonly ContainerState[] {
  const { initContainerStatuses = [], containerStatuses = [] } = pod.status ?? {};
  return [...initContainerStatuses, ...containerStatuses].map(({ state }) => state);
}
