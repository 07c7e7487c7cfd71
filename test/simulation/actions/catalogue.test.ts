import type { Command } from 'commander';
import { expect, it } from 'vitest';
import { defineProgram } from '../../../hack/generate/cli-definition.ts';
import { drExecutionSpec } from '../../../src/api/v1alpha1/dr-execution.ts';
import { ACTIONS } from './catalogue.ts';

/** Any other command counts as one that writes, so a new one needs an action or an entry here. */
const WITHOUT_OWN_WRITES = [
  'completion',
  'console',
  'doctor',
  'export',
  'graph',
  'plan',
  'points',
  'region audit',
  'region status',
  'report verify',
  'restic',
  'scan',
  'status',
];
/** The simulator cannot run Helm. test/e2e/cli/install.test.ts interrupts and repeats an installation instead. */
const NEEDS_HELM = ['install', 'uninstall', 'region connect'];

const commandsOf = (parent: Command): string[] =>
  parent.commands.flatMap((command) =>
    command.commands.length === 0
      ? command.name()
      : commandsOf(command).map((name) => `${command.name()} ${name}`),
  );

const actions = Object.values(ACTIONS);

it('has an action for every kind of execution', () => {
  expect(new Set(actions.flatMap(({ kind }) => kind ?? []))).toEqual(
    new Set(drExecutionSpec.shape.kind.options),
  );
});

it('has an action for every command that writes', () => {
  const covered = new Set([
    ...actions.flatMap(({ command }) => command ?? []),
    ...WITHOUT_OWN_WRITES,
    ...NEEDS_HELM,
  ]);

  expect(covered).toEqual(new Set(commandsOf(defineProgram())));
});

it('names only existing actions as prerequisites', () => {
  expect(
    actions
      .flatMap(({ needs = [], precedes = [] }) => [...needs, ...precedes])
      .filter((name) => !(name in ACTIONS)),
  ).toEqual([]);
});
