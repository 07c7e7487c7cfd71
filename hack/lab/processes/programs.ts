/**
 * Runs named programs alongside the clusters, such as operators and add-on servers. Unlike with the lab's
 * own servers, checking readiness is the caller's job.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { LabError } from '../errors.ts';
import type { StartedProgram } from '../types.ts';
import type { Component, ComponentSpec, Launcher } from './component.ts';

/** How long the process may take to start. This does not cover readiness. */
const START_DEADLINE_MS = 60_000;
/** Program names are used in file names. */
const NAME = /^[a-z0-9][a-z0-9-]*$/;

export interface ProgramRequest {
  readonly name: string;
  /** Absolute path of the program and its arguments. */
  readonly command: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
}

/** Implements the contracts of `Lab.run` and `LabProgram`. */
export interface Programs {
  run(request: ProgramRequest): Promise<StartedProgram>;
  start(name: string): Promise<StartedProgram>;
  stop(name: string): Promise<void>;
  kill(name: string): Promise<void>;
  /** Restarts the running programs whose `--kubeconfig=` is this file. */
  restartClientsOf(kubeconfig: string): Promise<void>;
}

interface Program {
  readonly spec: ComponentSpec & { readonly pidFile: string };
  readonly component: Component;
}

/** @param directory an existing directory for their logs */
export function createPrograms(launcher: Launcher, directory: string): Programs {
  const programs = new Map<string, Program>();
  const find = (name: string): Program => {
    const program = programs.get(name);
    if (program !== undefined) return program;
    const known = programs.size === 0 ? 'none was run yet' : `only ${[...programs.keys()].join(', ')}`;
    throw new LabError('UnknownName', `there is no program ${name}: ${known}`);
  };
  const launch = (spec: Program['spec']): Promise<StartedProgram> => {
    const component = launcher.launch(spec);
    programs.set(spec.name, { spec, component });
    return started(component, spec.pidFile);
  };
  return {
    run: async (request) => {
      if (programs.get(request.name)?.component.running === true) {
        throw new LabError('AlreadyRunning', `a program called ${request.name} is running already`);
      }
      return launch(specOf(request, directory));
    },
    start: async (name) => {
      const { spec, component } = find(name);
      return component.running ? started(component, spec.pidFile) : launch(spec);
    },
    stop: async (name) => find(name).component.stop(),
    kill: async (name) => find(name).component.kill(),
    restartClientsOf: async (kubeconfig) => {
      const clients = [...programs.values()].filter(
        ({ spec, component }) => component.running && spec.arguments.includes(`--kubeconfig=${kubeconfig}`),
      );
      await Promise.all(clients.map(({ spec, component }) => component.kill().then(() => launch(spec))));
    },
  };
}

function specOf({ name, command, environment }: ProgramRequest, directory: string): Program['spec'] {
  if (!NAME.test(name)) {
    throw new LabError('UnknownName', `a program cannot be called "${name}", only lower-case words with -`);
  }
  const [executable = '', ...args] = command;
  return {
    name,
    executable,
    arguments: args,
    environment,
    directory,
    logPath: join(directory, `${name}.log`),
    pidFile: join(directory, `${name}.pid`),
  };
}

async function started(component: Component, pidFile: string): Promise<StartedProgram> {
  const pid = await component.until('started', START_DEADLINE_MS, async () => {
    const text = readFileSync(pidFile, 'utf8');
    // The file is incomplete until it ends with a newline.
    return text.endsWith('\n') ? Number(text) : undefined;
  });
  return { pid, logFile: component.logPath };
}
