/** Controls a lab that another process owns, through its control socket. */
import { existsSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';
import { z } from 'zod';
import { type ControlRequest, controlErrorSchema } from './control-server.ts';
import { ownerOf } from './directories.ts';
import { LabError } from './errors.ts';
import { type LabFacts, readFacts } from './facts.ts';
import { type Control, labHandle } from './handle.ts';
import { type ClusterStatus, clusterStatusSchema } from './processes/cluster.ts';
import { send } from './processes/http.ts';
import { isAlive } from './processes/process-identity.ts';
import type { Lab } from './types.ts';

/** Starting a cluster on a busy machine can be slow. */
const DEADLINE_MS = 180_000;
const STOP_DEADLINE_MS = 60_000;
const POLL_MS = 100;
const startedSchema = z.object({ pid: z.number().int().positive(), logFile: z.string() });

/** @throws LabError 'NotRunning' */
export async function attachTo(directory: string): Promise<Lab> {
  const facts = readLiveFacts(directory);
  return labHandle(facts, remoteControl(facts));
}

/** @throws LabError 'NotRunning' if the lab does not exist or its owner is dead */
export function readLiveFacts(directory: string): LabFacts {
  const owner = ownerOf(directory);
  if (owner === undefined || !isAlive(owner)) {
    throw new LabError('NotRunning', `no running lab in ${directory}`);
  }
  return readFacts(directory);
}

export async function fetchStatus(facts: LabFacts): Promise<readonly ClusterStatus[]> {
  return z.array(clusterStatusSchema).parse(await sendControlRequest(facts, { verb: 'status' }));
}

function remoteControl(facts: LabFacts): Control {
  const sendCommand = async (request: ControlRequest) => {
    await sendControlRequest(facts, request);
  };
  return {
    kill: (cluster) => sendCommand({ verb: 'kill', cluster }),
    stopControlPlane: (cluster) => sendCommand({ verb: 'stopControlPlane', cluster }),
    start: (cluster) => sendCommand({ verb: 'start', cluster }),
    failZone: (cluster, zone) => sendCommand({ verb: 'failZone', cluster, zone }),
    healZone: (cluster, zone) => sendCommand({ verb: 'healZone', cluster, zone }),
    run: async ({ name, command, environment }) =>
      startedSchema.parse(
        await sendControlRequest(facts, { verb: 'run', name, command: [...command], environment }),
      ),
    startProgram: async (name) =>
      startedSchema.parse(await sendControlRequest(facts, { verb: 'startProgram', name })),
    stopProgram: (name) => sendCommand({ verb: 'stopProgram', name }),
    killProgram: (name) => sendCommand({ verb: 'killProgram', name }),
    stop: async () => {
      await sendCommand({ verb: 'stop' });
      await waitForRemoval(facts.directory);
    },
  };
}

async function sendControlRequest(facts: LabFacts, request: ControlRequest): Promise<unknown> {
  const response = await send({
    url: 'http://lab/',
    socketPath: facts.socket,
    method: 'POST',
    body: request,
    deadline: DEADLINE_MS,
  }).catch((cause: unknown) => {
    throw new LabError('NotRunning', `the lab in ${facts.directory} is not responding`, { cause });
  });
  const body: unknown = JSON.parse(response.text);
  if (response.status === 200) return body;
  throw new LabError('SupervisorFailed', controlErrorSchema.parse(body).message);
}

/** The folder is the last thing that a lab removes. */
async function waitForRemoval(directory: string): Promise<void> {
  const end = performance.now() + STOP_DEADLINE_MS;
  while (existsSync(directory)) {
    if (performance.now() > end) {
      throw new LabError(
        'SupervisorFailed',
        `the lab did not remove ${directory} in ${STOP_DEADLINE_MS / 1000} s`,
      );
    }
    await pause(POLL_MS);
  }
}
