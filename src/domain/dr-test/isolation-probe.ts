/**
 * Builds the Pods that verify that the cluster enforces a DR test's NetworkPolicy. The first must reach its target
 * before the policy exists, or the second would show nothing. The second must then fail to reach it. Pure.
 */
import type { KubeObject } from '../../api/object.ts';

/** For each phase: whether the connection should succeed, and the timeout in seconds. */
const PHASES = {
  open: { isOpen: true, seconds: 60 },
  closed: { isOpen: false, seconds: 20 },
} as const;
export type ProbePhase = keyof typeof PHASES;

export const probeName = (phase: ProbePhase): string => `antipode-probe-${phase}`;

/**
 * Exits with 0 after one successful connection or, when isolation is expected, after three consecutive failures.
 * It retries because a policy may take a moment to be enforced.
 */
const SCRIPT = `
const { connect } = require('node:net');
const { KUBERNETES_SERVICE_HOST, KUBERNETES_SERVICE_PORT } = process.env;
const [, wanted, seconds, host = KUBERNETES_SERVICE_HOST, port = KUBERNETES_SERVICE_PORT] = process.argv;
const until = Date.now() + Number(seconds) * 1000;
let inRow = 0;
const seen = (isOpen) => {
  inRow = isOpen === (wanted === 'open') ? inRow + 1 : 0;
  if (inRow >= (wanted === 'open' ? 1 : 3)) process.exit(0);
  if (Date.now() > until) {
    console.log(host + ':' + port + (isOpen ? ' is reachable' : ' is unreachable'));
    process.exit(1);
  }
  setTimeout(ask, 500);
};
const ask = () => {
  const socket = connect({ host, port: Number(port) });
  const end = (isOpen) => () => {
    socket.removeAllListeners().on('error', () => {}).destroy();
    seen(isOpen);
  };
  socket.setTimeout(2000);
  socket.on('connect', end(true)).on('timeout', end(false)).on('error', end(false));
};
ask();
`;

/** Distinguishes probe Pods from the application's. */
const PROBE_LABEL = 'antipode.dev/drill-probe';

/** An address that a Pod reaches unless a policy forbids it. */
export interface ProbeTarget {
  readonly host: string;
  readonly port: number;
}

/**
 * @param image must contain Node.js, as the operator's image does
 * @param target default: the API server, which policies cannot block for Pods on the same node
 */
export function probePod(
  namespace: string,
  phase: ProbePhase,
  image: string,
  target?: ProbeTarget,
): KubeObject {
  const { isOpen, seconds } = PHASES[phase];
  const aim = target === undefined ? [] : [target.host, String(target.port)];
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { namespace, name: probeName(phase), labels: { [PROBE_LABEL]: phase } },
    spec: {
      restartPolicy: 'Never',
      automountServiceAccountToken: false,
      terminationGracePeriodSeconds: 1,
      securityContext: {
        runAsNonRoot: true,
        runAsUser: 65_532,
        seccompProfile: { type: 'RuntimeDefault' },
      },
      containers: [
        {
          name: 'probe',
          image,
          command: ['node', '-e', SCRIPT, isOpen ? 'open' : 'closed', String(seconds), ...aim],
          terminationMessagePolicy: 'FallbackToLogsOnError',
          resources: { requests: { cpu: '10m', memory: '32Mi' }, limits: { memory: '128Mi' } },
          securityContext: {
            allowPrivilegeEscalation: false,
            readOnlyRootFilesystem: true,
            capabilities: { drop: ['ALL'] },
          },
        },
      ],
    },
  };
}
