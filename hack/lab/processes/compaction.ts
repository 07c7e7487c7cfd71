/** Compacts etcd to its current revision, which expires all earlier resource versions. */
import { z } from 'zod';
import { sendOk } from './http.ts';

const answer = z.object({ header: z.object({ revision: z.string() }) });

/** etcd responds only after it has also removed the history from disk. */
const DEADLINE_MS = 120_000;

/** @param etcd its base URL */
export async function compact(etcd: string): Promise<void> {
  const key = Buffer.from('any').toString('base64');
  const text = await sendOk({ url: `${etcd}/v3/kv/range`, method: 'POST', body: { key } });
  const { revision } = answer.parse(JSON.parse(text)).header;
  await sendOk({
    url: `${etcd}/v3/kv/compaction`,
    method: 'POST',
    body: { revision, physical: true },
    deadline: DEADLINE_MS,
  });
}
