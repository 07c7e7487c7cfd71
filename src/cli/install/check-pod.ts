/** Runs a short script in a Pod with a release's image, to show that a cluster can pull it and use a volume. */
import { arrayAt, at, type Fields, fieldsAt, pick, textAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { CHECK_LABEL } from '../../api/ownership.ts';
import { OPT_OUT_ANNOTATIONS, OPT_OUT_LABELS } from '../../domain/data/mover/pod.ts';
import { nodesFor, tolerationsFor } from '../../domain/data/volumes/scheduling.ts';
import { PROBE_LABEL } from '../../domain/executions/dr-test/isolation-probe.ts';
import { isSchedulableNode } from '../../domain/objects/nodes.ts';
import { conditionOf } from '../../domain/objects/status.ts';
import { listOf } from '../../system/kube/requests.ts';
import { EVENTS, NODES, PODS, SERVICE_ACCOUNTS } from '../../system/kube/resource-types.ts';
import { tolerationsIn } from '../../system/kube/tolerations.ts';
import { ANTIPODE_VERSION } from '../../system/version.ts';
import { InstallError } from './error.ts';
import type { PlannedRelease } from './plan.ts';
import { sharePullSecrets } from './secrets.ts';
import { type Run, removeAll, waitUntil } from './wait.ts';

const PULL_FAILURES = [
  'ErrImagePull',
  'ImagePullBackOff',
  'ErrImageNeverPull',
  'InvalidImageName',
  'RegistryUnavailable',
];

interface Check {
  readonly namespace: string;
  readonly script: string;
  /** A PVC, which the script finds in the folder `data`. */
  readonly claim?: string;
  readonly scheduling?: Fields;
}

const imageOf = ({ values }: PlannedRelease): string =>
  `${textAt(values, 'image', 'repository')}:${textAt(values, 'image', 'tag') || ANTIPODE_VERSION}`;

function checkPod(
  release: PlannedRelease,
  { namespace, script, claim }: Check,
  scheduling: Fields,
): KubeObject {
  const { values } = release;
  const container = {
    name: 'check',
    image: imageOf(release),
    imagePullPolicy: at(values, 'image', 'pullPolicy') ?? 'IfNotPresent',
    command: ['node', '-e', script],
    terminationMessagePolicy: 'FallbackToLogsOnError',
    resources: { requests: { cpu: '10m', memory: '64Mi' }, limits: { memory: '128Mi' } },
    securityContext: {
      allowPrivilegeEscalation: false,
      readOnlyRootFilesystem: true,
      capabilities: { drop: ['ALL'], ...(claim && { add: ['DAC_OVERRIDE'] }) },
    },
    ...(claim && { workingDir: '/check', volumeMounts: [{ name: 'data', mountPath: '/check/data' }] }),
  };
  const labels = { ...OPT_OUT_LABELS, [CHECK_LABEL]: 'true', [PROBE_LABEL]: 'install' };
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { namespace, name: 'antipode-install-check', labels, annotations: OPT_OUT_ANNOTATIONS },
    spec: {
      ...scheduling,
      nodeSelector: { 'kubernetes.io/os': 'linux', ...fieldsAt(scheduling, 'nodeSelector') },
      ...pick(values, ['imagePullSecrets']),
      restartPolicy: 'Never',
      automountServiceAccountToken: false,
      terminationGracePeriodSeconds: 1,
      // A new volume belongs to root, and not every driver applies fsGroup.
      securityContext: {
        ...(claim ? { runAsUser: 0 } : { runAsNonRoot: true }),
        seccompProfile: { type: 'RuntimeDefault' },
      },
      containers: [container],
      ...(claim && { volumes: [{ name: 'data', persistentVolumeClaim: { claimName: claim } }] }),
    },
  };
}

const ARCHITECTURE = 'kubernetes.io/arch';

/** Tries each architecture, because a mover runs beside its workload, also on tainted nodes. @throws InstallError, KubeError */
export async function checkImage(release: PlannedRelease, run: Run): Promise<void> {
  const isOperator = release.site.role === 'objective';
  const own = isOperator ? pick(release.values, ['nodeSelector', 'tolerations']) : {};
  const all = await listOf(release.site.cluster, NODES, {}, run.signal);
  const nodes = (isOperator ? nodesFor(own, all) : all).filter(
    (node) => isSchedulableNode(node) && node.metadata.labels?.['kubernetes.io/os'] !== 'windows',
  );
  const groups = Map.groupBy(nodes, ({ metadata }) => metadata.labels?.[ARCHITECTURE]);
  const check = { namespace: release.namespace, script: '0' };
  if (groups.size <= 1 || groups.has(undefined)) return runCheckPod(release, check, run);
  for (const [architecture, alike] of groups) {
    const nodeSelector = { ...fieldsAt(own, 'nodeSelector'), [ARCHITECTURE]: architecture };
    const scheduling = { tolerations: tolerationsFor(undefined, alike), ...own, nodeSelector };
    await runCheckPod(release, { ...check, scheduling }, run).catch((error: unknown) => {
      if (!(error instanceof InstallError)) throw error;
      throw new InstallError(
        `on ${architecture} nodes, ${error.message}. The image must be built for ${[...groups.keys()].join(' and ')}`,
      );
    });
  }
}

/** @throws InstallError unless the script succeeds, KubeError */
export async function runCheckPod(release: PlannedRelease, check: Check, run: Run): Promise<void> {
  const [{ cluster, context }, { namespace }, { signal }] = [release.site, check, run];
  // In the objective cluster, the Pod also shows whether the operator can be scheduled.
  const scheduling =
    check.scheduling ??
    (release.site.role === 'objective'
      ? pick(release.values, ['nodeSelector', 'tolerations'])
      : { tolerations: await tolerationsIn(cluster, signal) });
  const manifest = checkPod(release, check, scheduling);
  await waitUntil(run, async () =>
    (await cluster.get(SERVICE_ACCOUNTS, { namespace, name: 'default' }, signal)) === undefined
      ? `${context} has not created the default ServiceAccount of ${namespace}: check its kube-controller-manager`
      : undefined,
  );
  await sharePullSecrets(release, namespace, signal);
  await removeAll(cluster, [manifest], run);
  await cluster.create(manifest, signal);
  try {
    await waitUntil(run, async () => {
      const pod = (await cluster.get(PODS, manifest.metadata, signal)) ?? manifest;
      const [container] = arrayAt(pod, 'status', 'containerStatuses');
      const state = (...path: string[]) => textAt(container, 'state', ...path);
      const phase = textAt(pod, 'status', 'phase');
      if (phase === 'Succeeded') return undefined;
      const waiting = state('waiting', 'message') ?? state('waiting', 'reason');
      if (PULL_FAILURES.includes(state('waiting', 'reason') ?? ''))
        throw new InstallError(
          `${context} cannot pull the image ${imageOf(release)} (${waiting}). Push it, or correct --image. For a private registry, create a pull Secret in ${release.namespace} and set the value imagePullSecrets`,
        );
      if (phase === 'Failed')
        throw new InstallError(
          `a test Pod failed in ${context}: ${state('terminated', 'message')?.trim() ?? textAt(pod, 'status', 'message') ?? 'it was killed'}. Check ${check.claim ? 'the storage there' : "that --image is Antipode's image for these nodes"}`,
        );
      const { items } = await cluster.list(EVENTS, { namespace, fieldSelector: 'type=Warning' }, signal);
      const event = items.findLast(
        (one) =>
          textAt(one, 'involvedObject', 'uid') === pod.metadata.uid ||
          textAt(one, 'involvedObject', 'name') === check.claim,
      );
      const unscheduled = conditionOf(pod, 'PodScheduled')?.message;
      const cause = textAt(event, 'message') || waiting || unscheduled || phase || 'it was deleted';
      return `a test Pod has not finished in ${context} (${cause}): check the nodes${check.claim ? ' and the StorageClass' : ''} there`;
    });
  } finally {
    if (!signal.aborted) await removeAll(cluster, [manifest], run);
  }
}
