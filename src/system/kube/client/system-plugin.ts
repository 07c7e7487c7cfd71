/**
 * Runs a kubeconfig's credential plugin as kubectl does: with the terminal, and with KUBERNETES_EXEC_INFO. client-node
 * would hide the plugin's prompts and errors.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { text } from 'node:stream/consumers';
import { type Cluster, KubeConfig } from '@kubernetes/client-node';
import { arrayAt, at, parseJson, textAt } from '../../../api/fields.ts';
import { CredentialsError } from './connection-pool.ts';
import type { Connection } from './kubeconfig.ts';

export interface PluginHost {
  readonly environment: NodeJS.ProcessEnv;
  /** Whether stdin is a terminal. */
  readonly isInteractive: boolean;
  readonly stderr: 'inherit' | 'ignore';
  readonly signal: AbortSignal;
}

/** @returns the ExecCredential. @throws CredentialsError, which never quotes the plugin's output */
async function runPlugin(exec: unknown, cluster: Cluster, host: PluginHost): Promise<unknown> {
  const [command = '', mode, hint = 'install it'] = ['command', 'interactiveMode', 'installHint'].map(
    (name) => textAt(exec, name),
  );
  const failed = (why: string) => new CredentialsError({}, `the credential plugin ${command} ${why}`);
  if (mode === 'Always' && !host.isInteractive) throw failed('needs a terminal (interactiveMode: Always)');
  const interactive = host.isInteractive && mode !== 'Never';
  const { server, caFile, caData, tlsServerName } = cluster;
  const authority = caFile ? await readFile(caFile, 'base64') : caData;
  const info = { server, 'certificate-authority-data': authority, 'tls-server-name': tlsServerName };
  const spec = { interactive, ...(at(exec, 'provideClusterInfo') === true && { cluster: info }) };
  const env = {
    ...host.environment,
    ...Object.fromEntries(arrayAt(exec, 'env').map((one) => [textAt(one, 'name'), textAt(one, 'value')])),
    KUBERNETES_EXEC_INFO: JSON.stringify({
      apiVersion: at(exec, 'apiVersion'),
      kind: 'ExecCredential',
      spec,
    }),
  };
  try {
    const child = spawn(command, arrayAt(exec, 'args').map(String), {
      env,
      signal: host.signal,
      stdio: [interactive ? 'inherit' : 'ignore', 'pipe', host.stderr],
    });
    const [output, [code, killedBy]] = await Promise.all([text(child.stdout), once(child, 'close')]);
    if (code !== 0) throw failed(killedBy ? `was ended by ${killedBy}` : `exited with ${code}`);
    const credential = parseJson(output);
    if (statusOf(credential, 'token') || statusOf(credential, 'clientCertificateData')) return credential;
    throw failed('printed no ExecCredential with a token or certificate');
  } catch (error) {
    if (error instanceof CredentialsError) throw error;
    const code = textAt(error, 'code');
    throw failed(code === 'ENOENT' ? `was not found: ${hint.trim()}` : `could not run (${code})`);
  }
}

const statusOf = (credential: unknown, field: string) => textAt(credential, 'status', field);

/** Plugins share the terminal, so one runs at a time. Connections share a credential until it expires. */
export function terminalPlugins(host: PluginHost): (connection: Connection) => Connection {
  const [credentials, running] = [new Map<string, unknown>(), new Map<string, Promise<unknown>>()];
  return (connection) => {
    const [cluster, { exec, ...user } = { name: '' }] = [
      connection.kubeConfig.getCurrentCluster(),
      connection.kubeConfig.getCurrentUser() ?? undefined,
    ];
    if (!exec || cluster === null) return connection;
    const id = JSON.stringify([exec, cluster]);
    const logIn = async (): Promise<unknown> => {
      const known = credentials.get(id);
      if (known && !(Date.parse(statusOf(known, 'expirationTimestamp') ?? '') <= Date.now())) return known;
      const run = running.getOrInsertComputed(id, () =>
        Promise.allSettled(running.values())
          .then(() => runPlugin(exec, cluster, host))
          .finally(() => running.delete(id)),
      );
      credentials.set(id, await run);
      return run;
    };
    const kubeConfig = new KubeConfig();
    kubeConfig.loadFromClusterAndUser(cluster, user);
    kubeConfig.addAuthenticator({
      isAuthProvider: () => true,
      applyAuthentication: async (_user, options) => {
        const credential = await logIn();
        const [token, cert, key] = ['token', 'clientCertificateData', 'clientKeyData'].map((field) =>
          statusOf(credential, field),
        );
        Object.assign(
          options,
          cert && { cert, key },
          token && { headers: { Authorization: `Bearer ${token}` } },
        );
      },
    });
    return { ...connection, kubeConfig, logIn };
  };
}
