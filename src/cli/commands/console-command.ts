/** `antipode console`: serves the web console on loopback with the user's own credentials until interrupted. */
import { InvalidArgumentError } from 'commander';
import { textAt } from '../../api/fields.ts';
import { createSession, loopbackGuard } from '../../console-server/guard.ts';
import { createHandler, type Handler } from '../../console-server/handler.ts';
import type { Outside } from '../../outside/outside.ts';
import { onAbort } from '../../system/runtime/deadline.ts';
import { closing } from '../../system/runtime/disposal.ts';
import { chooseConnection } from '../connection/objective.ts';
import { type AddCommand, type CommonOptions, withCommonOptions } from '../connection/with-objective.ts';
import type { CliContext } from '../context.ts';
import { done, type Outcome, problem } from '../output/outcome.ts';

export interface ConsoleOptions extends CommonOptions {
  readonly port?: number;
  readonly open: boolean;
}

interface ConsoleSurroundings
  extends Pick<CliContext, 'environment' | 'read' | 'console' | 'stdout' | 'stderr' | 'clock' | 'signal'> {
  readonly outside: Pick<Outside, 'getLocal'>;
}

export const addConsoleCommand: AddCommand = (program, cli, ended) => {
  withCommonOptions(
    program.command('console').description('Serve the web console on this machine, using your kubeconfig'),
  )
    .option('--port <number>', 'port to listen on (default: any free port)', portOf)
    .option('--no-open', 'print the address without opening a browser')
    .action(async (options: ConsoleOptions) => ended(await runConsole(options, cli)));
};

/** @throws InvalidArgumentError */
export function portOf(text: string): number {
  if (/^\d{1,5}$/.test(text) && Number(text) <= 65_535) return Number(text);
  throw new InvalidArgumentError('It must be a number from 0 to 65535.');
}

/** Resolves when the signal aborts, or immediately if the console cannot start. */
export async function runConsole(options: ConsoleOptions, cli: ConsoleSurroundings): Promise<Outcome> {
  const { environment, read, clock, console: consoleDeps } = cli;
  const { port = 0 } = options;
  const chosen = await chooseConnection({ ...options, environment, read }, clock.now());
  if (chosen.kind === 'problem') return problem(chosen.message);
  if ((await consoleDeps.readPage('index.html')) === undefined)
    return problem("the console's files are not installed: build them with npm run build");
  const session = createSession(consoleDeps.randomBytes);
  await using transport = closing(consoleDeps.openTransport(chosen.connection));
  const facts = { context: chosen.context, namespace: options.namespace ?? chosen.namespace };
  const handlerFor = (boundPort: number): Handler =>
    createHandler({
      clock,
      getLocal: cli.outside.getLocal,
      guard: loopbackGuard(boundPort, session),
      connectionOf: () => transport,
      sessionOf: async () => facts,
      readPage: consoleDeps.readPage,
    });
  const running = await consoleDeps.serve({ host: '127.0.0.1', port }, handlerFor).catch(whyPortUnavailable);
  if (typeof running === 'string') return problem(`port ${port} ${running}: pass another --port, or none`);
  const urlWith = (token: string): string => `http://127.0.0.1:${running.port}/?token=${token}`;
  cli.stdout(`${urlWith(session.token)}\n`);
  cli.stderr(
    'The console runs until you press Ctrl-C. Anyone with this URL can act with your permissions.\n',
  );
  if (options.open) consoleDeps.openBrowser(urlWith(session.createOneTimeToken()));
  await new Promise<void>((resolve) => onAbort(cli.signal, resolve));
  await running.close();
  return done('');
}

/** @throws the error, unless it is about the port */
function whyPortUnavailable(error: unknown): string {
  const reason = { EADDRINUSE: 'is in use', EACCES: 'requires privileges' }[textAt(error, 'code') ?? ''];
  if (reason === undefined) throw error;
  return reason;
}
