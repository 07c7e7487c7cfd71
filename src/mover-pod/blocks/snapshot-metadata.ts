/** The Kubernetes SnapshotMetadata API, version 1.0, with which a CSI driver reports the blocks that have changed. */
import { Client, credentials, type ServiceDefinition, type StatusObject, status } from '@grpc/grpc-js';
import { fromJSON } from '@grpc/proto-loader';
import { z } from 'zod';
import { seconds } from '../../domain/base/time.ts';
import { BLOCK, extend, type Range } from '../../domain/data/mover/block-image.ts';
import type { Tracking } from '../../domain/data/mover/task.ts';
import { MOVER_NAMESPACE } from '../../domain/objects/own-names.ts';
import { deferred } from '../../system/runtime/disposal.ts';

/** Fields are numbered in their order. */
const message = (types: Readonly<Record<string, string>>) => ({
  fields: Object.fromEntries(
    Object.entries(types).map(([name, type], index) => [
      name,
      { type, id: index + 1, ...(type === 'Range' && { rule: 'repeated' }) },
    ]),
  ),
});
const method = (requestType: string) => ({
  requestType,
  responseType: 'Response',
  responseStream: true,
  comment: '',
});
const CALLER = { token: 'string', namespace: 'string' };
const TYPES = {
  SnapshotMetadata: {
    methods: { GetMetadataAllocated: method('Allocated'), GetMetadataDelta: method('Delta') },
  },
  Allocated: message({ ...CALLER, snapshot: 'string' }),
  Delta: message({ ...CALLER, base: 'string', snapshot: 'string' }),
  Response: message({ style: 'int32', capacity: 'int64', ranges: 'Range' }),
  Range: message({ offset: 'int64', size: 'int64' }),
};

export function metadataService(): ServiceDefinition {
  const service = fromJSON(
    { nested: { snapshotmetadata: { nested: TYPES } } },
    { longs: Number, defaults: true },
  )['snapshotmetadata.SnapshotMetadata'];
  if (service === undefined || 'format' in service) throw new Error('the service is not defined');
  return service;
}

const response = z.object({ ranges: z.array(z.object({ offset: z.int().min(0), size: z.int().min(1) })) });

/** With more, a sequential read is faster, and needs less memory. */
const MAX_RANGES = 1_000_000;
const SILENCE_LIMIT = seconds(30);

/**
 * The blocks that differ from the base snapshot.
 * @throws if the service cannot be reached, refuses, or breaks the protocol
 */
export async function trackedRanges(
  { address, caCertificate, snapshot, base }: Tracking,
  token: string,
): Promise<readonly Range[]> {
  const call = metadataService()['GetMetadataDelta'];
  if (call === undefined) throw new Error('the call is not defined');
  const client = new Client(address, credentials.createSsl(Buffer.from(caCertificate, 'base64')), {
    'grpc.enable_http_proxy': 0,
    'grpc.service_config_disable_resolution': 1,
  });
  const stream = client.makeServerStreamRequest(call.path, call.requestSerialize, call.responseDeserialize, {
    token,
    namespace: MOVER_NAMESPACE,
    snapshot,
    base,
  });
  // The stream can end before its error arrives, and a list that was cut short must not count.
  const ended = new Promise<StatusObject>((resolve) => stream.once('status', resolve));
  stream.on('error', () => undefined);
  using silence = setTimeout(() => stream.cancel(), SILENCE_LIMIT);
  using _ = deferred(() => {
    stream.cancel();
    client.close();
  });
  const ranges: Range[] = [];
  let position = 0;
  for await (const part of stream) {
    silence.refresh();
    for (const { offset, size } of response.parse(part).ranges) {
      if (offset < position) throw new Error('its ranges are out of order');
      position = offset + size;
      extend(ranges, { start: Math.floor(offset / BLOCK), end: Math.ceil(position / BLOCK) });
    }
    if (ranges.length > MAX_RANGES) throw new Error(`it reported more than ${MAX_RANGES} ranges`);
  }
  const { code, details } = await ended;
  if (code !== status.OK) throw new Error(details);
  return ranges;
}
