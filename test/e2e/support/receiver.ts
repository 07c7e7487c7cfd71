/** A receiver of webhooks, as its owner would write one: it checks each signature by itself, and keeps what it is told. */
import { createHmac } from 'node:crypto';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';

export interface ReceivedEvent {
  readonly id: string;
  readonly type: string;
  readonly isSigned: boolean;
  readonly summary: string;
}

export interface WebhookReceiver {
  readonly events: readonly ReceivedEvent[];
  close(): Promise<void>;
}

/** @param key random bytes, of which the operator has `whsec_` and their base64 */
export async function receiveOn(port: number, key: Buffer): Promise<WebhookReceiver> {
  const events: ReceivedEvent[] = [];
  const server = createServer((request, response) => {
    text(request)
      .then((body) => {
        const { id, type, data } = JSON.parse(body);
        const [told, at, signature] = ['id', 'timestamp', 'signature'].map((name) =>
          String(request.headers[`webhook-${name}`]),
        );
        const wanted = createHmac('sha256', key).update(`${told}.${at}.${body}`).digest('base64');
        events.push({
          id,
          type,
          isSigned: told === id && signature === `v1,${wanted}`,
          summary: data.summary,
        });
        response.writeHead(204).end();
      })
      .catch(() => response.writeHead(500).end());
  });
  await new Promise<void>((resolve) => server.listen(port, '127.0.0.1', resolve));
  return { events, close: () => new Promise((resolve) => server.close(() => resolve())) };
}

/** A Secret with the key, and the right of the operator to read it, as docs/configure/notifications.md has it. */
export function signingKey(namespace: string, name: string, key: Buffer): readonly object[] {
  const metadata = { name, namespace };
  const rbac = 'rbac.authorization.k8s.io';
  return [
    {
      apiVersion: 'v1',
      kind: 'Secret',
      metadata,
      stringData: { key: `whsec_${key.toString('base64')}` },
    },
    {
      apiVersion: `${rbac}/v1`,
      kind: 'Role',
      metadata,
      rules: [{ apiGroups: [''], resources: ['secrets'], resourceNames: [name], verbs: ['get'] }],
    },
    {
      apiVersion: `${rbac}/v1`,
      kind: 'RoleBinding',
      metadata,
      roleRef: { apiGroup: rbac, kind: 'Role', name },
      subjects: [{ kind: 'ServiceAccount', name: 'antipode', namespace: 'antipode-system' }],
    },
  ];
}
