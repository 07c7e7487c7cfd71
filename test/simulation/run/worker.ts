/** The entry point of a worker process. It runs one job at a time. */
import { Socket } from 'node:net';
import { LIGHT_ABORT } from '../kernel/abort.ts';
import { NotModelled } from '../kernel/scheduler.ts';
import type { Job } from './job.ts';
import { runSequence } from './run-sequence.ts';

Object.assign(globalThis, LIGHT_ABORT);

Socket.prototype.connect = () => {
  // The product would catch an error that is thrown here.
  console.error(new NotModelled('the simulation opened a socket'));
  return process.exit(1);
};

process.on('message', (job: Job) => {
  // Recording stacks takes time, and only a reader of the details needs them.
  Error.stackTraceLimit = job.detail === 'requests' ? 10 : 1;
  void runSequence(job).then((result) => process.send?.({ result, memoryBytes: process.memoryUsage.rss() }));
});
process.on('disconnect', () => process.exit());
