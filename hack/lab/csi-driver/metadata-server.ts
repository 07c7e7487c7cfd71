/** Serves the Kubernetes SnapshotMetadata API. It stands for the upstream sidecar together with a driver's tracking. */
import { promisify } from 'node:util';
import { Server, ServerCredentials, type ServerWritableStream } from '@grpc/grpc-js';
import { metadataService } from '../../../src/mover-pod/blocks/snapshot-metadata.ts';
import { toStatus } from './errors.ts';

export interface MetadataRequest {
  readonly token: string;
  readonly namespace: string;
  readonly snapshot: string;
  /** Absent in a request for the allocated ranges. */
  readonly base?: string;
}

export interface ByteRange {
  readonly offset: number;
  readonly size: number;
}

interface Changes {
  readonly capacity: number;
  readonly ranges: Iterable<ByteRange>;
  /** If set, each block is reported as a range of its own. The ranges must consist of whole blocks. */
  readonly blockBytes?: number | undefined;
}

const FIXED_LENGTH = 1;
const VARIABLE_LENGTH = 2;
const RANGES_PER_MESSAGE = 256;

function* blocksOf(ranges: Iterable<ByteRange>, size: number): Generator<ByteRange> {
  for (const range of ranges)
    for (let offset = range.offset; offset < range.offset + range.size; offset += size)
      yield { offset, size };
}

export async function serveMetadata(
  address: string,
  tls: { readonly key: Buffer; readonly certificate: Buffer },
  answer: (request: MetadataRequest) => Promise<Changes>,
): Promise<{ readonly port: number; stop(): void }> {
  const stream = async (call: ServerWritableStream<MetadataRequest, object>): Promise<void> => {
    const { capacity, ranges, blockBytes } = await answer(call.request);
    const style = blockBytes === undefined ? VARIABLE_LENGTH : FIXED_LENGTH;
    const waiting: ByteRange[] = [];
    const send = (): Promise<unknown> =>
      new Promise((resolve) => call.write({ style, capacity, ranges: waiting.splice(0) }, resolve));
    for (const range of blockBytes === undefined ? ranges : blocksOf(ranges, blockBytes))
      if (waiting.push(range) === RANGES_PER_MESSAGE) await send();
    // Without changes, the upstream hostpath driver sends no message at all.
    if (waiting.length > 0) await send();
    call.end();
  };
  const handle = (call: ServerWritableStream<MetadataRequest, object>): void => {
    stream(call).catch((error: unknown) => call.emit('error', toStatus(error)));
  };
  const server = new Server();
  server.addService(metadataService(), { GetMetadataAllocated: handle, GetMetadataDelta: handle });
  const credentials = ServerCredentials.createSsl(null, [
    { private_key: tls.key, cert_chain: tls.certificate },
  ]);
  const port = await promisify(server.bindAsync.bind(server))(address, credentials);
  return { port, stop: () => server.forceShutdown() };
}
