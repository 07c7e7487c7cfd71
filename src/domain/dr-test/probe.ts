/**
 * Pods that show whether the network keeps the policies of a drill. One has to reach the
 * API server before there is a policy, or its successor would prove nothing; that one must
 * not reach it any more. Pure.
 */
import type { KubeObject } from '../../api/object.ts';

/** Told to the Pod: whether it is to get through, and how long it may take, in seconds. */
const PHASES = {
  open: { isOpen: true, seconds: 60 },
  closed: { isOpen: false, seconds: 20 },
} as const;
export type ProbePhase = keyof typeof PHASES;

export const probeName = (phase: ProbePhase): string => `antipode-probe-${phase}`;

/**
 * Ends with 0 once what is wanted is so: one connection, or three in a row that come to
 * nothing, as policies may take a moment to hold.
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
    console.log(host + ':' + port + (isOpen ? ' answers' : ' does not answer'));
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

/** Lets Pods of a probe be told from those of the application. */
const PROBE_LABEL = 'antipode.dev/drill-probe';

/** An address that a Pod reaches unless a policy forbids it. */
export interface ProbeTarget {
  readonly host: string;
  readonly port: number;
}

/**
 * @param image that has node, as that of the operator has
 * @param target default: the API server, which no policy keeps from Pods on its own node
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
