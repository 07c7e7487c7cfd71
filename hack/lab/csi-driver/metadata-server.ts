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

const VARIABLE_LENGTH = 2;
const RANGES_PER_MESSAGE = 256;

export async function serveMetadata(
  address: string,
  tls: { readonly key: Buffer; readonly certificate: Buffer },
  answer: (
    request: MetadataRequest,
  ) => Promise<{ readonly capacity: number; readonly ranges: Iterable<ByteRange> }>,
): Promise<{ readonly port: number; stop(): void }> {
  const stream = async (call: ServerWritableStream<MetadataRequest, object>): Promise<void> => {
    const { capacity, ranges } = await answer(call.request);
    const waiting: ByteRange[] = [];
    const send = (): Promise<unknown> =>
      new Promise((resolve) =>
        call.write({ style: VARIABLE_LENGTH, capacity, ranges: waiting.splice(0) }, resolve),
      );
    for (const range of ranges) if (waiting.push(range) === RANGES_PER_MESSAGE) await send();
    await send();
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
