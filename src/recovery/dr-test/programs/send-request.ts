/**
 * The program that sends a check's request from the helper Pod, and prints the status and the body in base64. Like
 * the API server's proxy, it does not verify certificates. Argument: HelperRequest as JSON.
 */
import { request as http, type IncomingMessage } from 'node:http';
import { request as https } from 'node:https';
import type { HelperRequest } from '../../../domain/executions/dr-test/program-contract.ts';

const { scheme, body, maxResponseBytes, ...options }: HelperRequest = JSON.parse(process.argv[1] ?? '');

async function print(response: IncomingMessage): Promise<void> {
  let content = Buffer.alloc(0);
  for await (const chunk of response) {
    content = Buffer.concat([content, chunk]).subarray(0, maxResponseBytes);
    if (content.length === maxResponseBytes) break;
  }
  process.stdout.write(`${response.statusCode} ${content.toString('base64')}`, () => process.exit(0));
}

function fail(error: Error): never {
  console.error(error.message);
  process.exit(1);
}

const request = scheme === 'https' ? https({ ...options, rejectUnauthorized: false }) : http(options);
request.on('response', (response) => void print(response).catch(fail));
request.on('timeout', () => request.destroy(new Error('no response in time')));
request.on('error', fail).end(body);
