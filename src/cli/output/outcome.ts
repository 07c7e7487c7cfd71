/** The result of a command: text for stdout and notes for stderr, or a problem with its fix. */

import { dump } from 'js-yaml';
import type { KubeObject } from '../../api/object.ts';
import type { ResourceType } from '../../system/kube/cluster.ts';
import type { KubeError } from '../../system/kube/errors.ts';

/** Identifies an object that a command has not found, so that other namespaces can be searched for it. */
export interface Missing {
  readonly types: readonly ResourceType[];
  readonly matches: (object: KubeObject) => boolean;
  /** The command has the option -A. */
  readonly acceptsAll?: true;
}

export type Outcome =
  | { readonly kind: 'done'; readonly text: string; readonly notes: readonly string[] }
  /** `text` is partial output to print despite the problem. */
  | {
      readonly kind: 'problem';
      readonly message: string;
      /** A DR test has neither passed nor failed, which has its own exit code. */
      readonly isIncomplete?: true;
      readonly missing?: Missing;
      readonly text?: string;
      readonly notes?: readonly string[];
    };

export type Problem = Extract<Outcome, { kind: 'problem' }>;

export const done = (text: string, notes: readonly string[] = []): Outcome => ({ kind: 'done', text, notes });
export const problem = (message: string): Problem => ({ kind: 'problem', message });

const REMEDIES: Readonly<Partial<Record<KubeError['code'], string>>> = {
  Unreachable: 'check that the API server is up and reachable, and that this is the right kubeconfig context',
  Unauthorized: "the kubeconfig's credentials were rejected: log in again, or use another context",
  Forbidden: 'ask a cluster administrator for this RBAC permission',
  UntrustedCertificate: "the kubeconfig's CA certificate is outdated or belongs to another cluster",
  NotFound:
    'is Antipode installed in this cluster? Select the objective cluster with --kubeconfig or --context',
};

/** Describes a failed API request and how to fix it. */
export function explainFailure(error: KubeError): string {
  const remedy = REMEDIES[error.code];
  return remedy === undefined ? error.message : `${error.message}; ${remedy}`;
}

/** Renders a value as YAML, without its undefined fields and without anchors. */
export const yamlOf = (value: object): string => dump(JSON.parse(JSON.stringify(value)), { lineWidth: -1 });
