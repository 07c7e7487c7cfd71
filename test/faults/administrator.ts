/** Acts as the engineer on call, who runs only the commands that notifications name. */
import { runCli } from '../../hack/harness/mover.ts';
import type { ReceivedEvent } from '../e2e/support/receiver.ts';
import { type Choices, commandsIn } from './advice.ts';
import { NAMESPACE } from './application.ts';
import { runningIn, servingProblems } from './check.ts';
import type { Sample } from './history.ts';
import { readStatus } from './observe-objective.ts';
import type { Site } from './site.ts';

export interface Administrator {
  /** Runs kubectl in the objective cluster. A refusal is a legitimate result, so it is logged and not thrown. */
  run(command: readonly string[]): Promise<void>;
  /** Runs the command in the newest notification that still applies. @returns false if there is none */
  followAdvice(sample: Sample): Promise<boolean>;
}

/** Flags that skip the confirmation and return at once. */
const UNATTENDED: Readonly<Record<string, readonly string[]>> = {
  failover: ['--yes', '--no-wait'],
  switchover: ['--yes', '--no-wait'],
  failback: ['--yes', '--no-wait'],
  open: ['--yes'],
  test: ['--no-wait'],
  restore: ['--no-wait'],
};

export function createAdministrator(
  site: Site,
  scenario: string,
  log: (line: string) => void,
): Administrator {
  const { lab, webhook } = site;
  const first = webhook.events.length;
  const followed = new Set<string>();
  const run = async (command: readonly string[]): Promise<void> => {
    const [program, verb = '', ...rest] = command;
    log(`$ kubectl ${command.join(' ')}`);
    try {
      await (program === 'dr'
        ? runCli(lab, verb, ...rest, ...(UNATTENDED[verb] ?? []))
        : lab.objective.kubectl(command));
    } catch (error) {
      log(`  failed: ${String(error).split('\n').slice(1).join(' ').trim()}`);
    }
  };
  const adviceIn = async (
    event: ReceivedEvent,
    choices: Choices,
  ): Promise<readonly (readonly string[])[]> => {
    const named = commandsIn(`${event.summary} ${event.action}`, choices);
    const status = named.find(([, verb]) => verb === 'status');
    // The status is more recent than the notification that refers to it.
    const current = status === undefined ? named : commandsIn(await runCli(lab, ...status.slice(1)), choices);
    return current.filter(([, verb]) => verb !== 'status');
  };
  return {
    run,
    followAdvice: async (sample) => {
      const { recoveryPoint, vanished } = await readStatus(site.api(lab.objective), scenario);
      const point = vanished?.point ?? recoveryPoint?.name ?? 'latest';
      const choices = { scenario, namespace: NAMESPACE, region: regionWithUsers(sample), point };
      const isServing = servingProblems(sample).length === 0;
      for (const event of webhook.events.slice(first).toReversed()) {
        // An administrator does not fail over an application that is serving again.
        if (isServing && event.type.includes('failover.waiting')) continue;
        const command = (await adviceIn(event, choices))
          // Confirming a deletion would give up an application that is down.
          .filter((words) => isServing || !words.includes('patch'))
          .find((words) => !followed.has(`${event.id} ${words.join(' ')}`));
        if (command === undefined) continue;
        followed.add(`${event.id} ${command.join(' ')}`);
        log(`following ${event.type}: ${event.summary}`);
        await run(command);
        return true;
      }
      return false;
    },
  };
}

/** Prefers the region that DNS resolves to, then any region that runs the application. */
function regionWithUsers(sample: Sample): string {
  const running = runningIn(sample);
  const resolved = running.find((region) => sample.dns.includes(sample.regions[region]?.address ?? ''));
  return resolved ?? running[0] ?? sample.claims?.activeRegion ?? '';
}
