import { describe, expect, it } from 'vitest';
import { manualClock } from '../../test/support/manual-clock.ts';
import { seconds } from '../domain/time.ts';
import { orAborted } from '../kube/deadline.ts';
import { after, done, keyFromText } from '../kube/reconciler.ts';
import { type BackgroundJobsDeps, createBackgroundJobs } from './background-jobs.ts';

const signal = new AbortController().signal;
const key = keyFromText('dr/shop');

/** Work that answers `<request> after <cache>` once it is let go, and counts who was told. */
function running(more: Partial<BackgroundJobsDeps<string, string>> = {}) {
  const gate = new AbortController();
  const opened = new Promise<void>((resolve) => gate.signal.addEventListener('abort', () => resolve()));
  const queued: string[] = [];
  const told: string[] = [];
  const jobs = createBackgroundJobs<string, string>({
    queue: { add: (name) => void queued.push(name) },
    callers: { add: (name) => void told.push(name) },
    work: async (request, cache, stop) => {
      await orAborted(opened, stop);
      return `${request} after ${cache}`;
    },
    ...more,
  });
  return { jobs, queued, told, letGo: () => gate.abort() };
}

describe('work beside the reconciles', () => {
  it('is queued by a request, and its answer is there at the next one', async () => {
    const { jobs, queued, told, letGo } = running();
    letGo();
    expect(jobs.start(key, 'a')).toBeUndefined();
    expect(await jobs.reconcile(key, signal)).toBe(done);
    expect(told).toEqual(['dr/shop']);
    expect(jobs.start(key, 'b')).toBe('a after undefined');
    await jobs.reconcile(key, signal);
    expect(jobs.start(key, 'b')).toBe('b after a after undefined');
    expect(queued).toEqual(['dr/shop', 'dr/shop', 'dr/shop']);
  });

  it('tells nobody when there is nothing new', async () => {
    const { jobs, told } = running({ work: async (_, cache) => cache });
    jobs.start(key, 'a');
    await jobs.reconcile(key, signal);
    expect(told).toEqual([]);
  });

  it('reuses a recent result for the same input, and runs again when the input changes or the result expires', async () => {
    const clock = manualClock();
    const inputs: string[] = [];
    const { jobs } = running({
      work: async (request) => `run ${inputs.push(request)}`,
      cache: { clock, inputKey: (request) => request, refreshAfter: () => seconds(10) },
    });
    const run = async (request: string) => {
      jobs.start(key, request);
      await jobs.reconcile(key, signal);
    };
    await run('a');
    await clock.advance(seconds(9));
    await run('a');
    expect(inputs).toEqual(['a']);
    await run('b');
    await clock.advance(seconds(10));
    await run('b');
    expect(inputs).toEqual(['a', 'b', 'b']);
  });
  it('does nothing without a request', async () => {
    const { jobs, queued } = running();
    jobs.start(key, undefined);
    expect(await jobs.reconcile(key, signal)).toBe(done);
    expect(queued).toEqual([]);
  });

  it('is broken off when the request is withdrawn, and keeps what was known', async () => {
    const { jobs, told } = running();
    jobs.start(key, 'a');
    const run = jobs.reconcile(key, signal);
    jobs.start(key, undefined);
    expect(await run).toBe(done);
    expect(told).toEqual([]);
    expect(jobs.start(key, undefined)).toBeUndefined();
  });

  it('is broken off when the scenario is gone, and begins with nothing when one of its name comes', async () => {
    const { jobs, letGo } = running();
    jobs.start(key, 'a');
    const run = jobs.reconcile(key, signal);
    jobs.cancel(key);
    expect(await run).toBe(done);
    letGo();
    expect(jobs.start(key, 'b')).toBeUndefined();
    await jobs.reconcile(key, signal);
    expect(jobs.start(key, 'b')).toBe('b after undefined');
  });

  it('throws what the work throws, and the reason of an operator that stops', async () => {
    const broken = running({ work: () => Promise.reject(new Error('no such region')) });
    broken.jobs.start(key, 'a');
    await expect(broken.jobs.reconcile(key, signal)).rejects.toThrow('no such region');

    const { jobs } = running();
    const stop = new AbortController();
    jobs.start(key, 'a');
    const run = jobs.reconcile(key, stop.signal);
    stop.abort(new Error('stopping'));
    await expect(run).rejects.toThrow('stopping');
  });

  it('comes again when its answer says so, and joins a request with the one before', async () => {
    const { jobs, letGo } = running({
      next: (cache) => (cache === 'a+b after undefined' ? after(seconds(1)) : done),
      merged: (request, before) => (before === undefined ? request : `${before}+${request}`),
    });
    letGo();
    jobs.start(key, 'a');
    jobs.start(key, 'b');
    expect(await jobs.reconcile(key, signal)).toEqual(after(seconds(1)));
  });
});
