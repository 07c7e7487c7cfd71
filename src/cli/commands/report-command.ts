/** `antipode report`: shows the outcome of an execution, downloads its signed report, or verifies a report file. */

import type { Command } from 'commander';
import type { Cluster } from '../../system/kube/cluster.ts';
import {
  type AddCommand,
  type AnswerOptions,
  withAnswerOptions,
  withObjective,
} from '../connection/with-objective.ts';
import { done, type Outcome } from '../output/outcome.ts';
import { describeEnd, downloadReport, readEnded, verifyReport } from './verify-report.ts';

export const addReportCommand: AddCommand = (program, around, ended) => {
  const report: Command = withAnswerOptions(
    program
      .command('report')
      .option(
        '--download <directory>',
        'verify the signed report, and save it as EXECUTION.json and EXECUTION.html in an existing directory',
      )
      .option(
        '--key <file>',
        'with --download: PEM file with the public key that must have signed the report',
      ),
  )
    .description('Show the outcome of an execution, or download its signed report')
    .argument('<execution>', 'name of the DRExecution')
    .action(async (name: string, options: AnswerOptions & { download?: string; key?: string }) => {
      const { download: directory, key: keyFile, output } = options;
      if (keyFile !== undefined && directory === undefined) report.error('error: --key needs --download');
      const use = async (objective: Cluster, namespace: string): Promise<Outcome> => {
        if (directory !== undefined)
          return downloadReport(objective, { namespace, name }, { directory, keyFile, output }, around);
        const execution = await readEnded(objective, { namespace, name }, around.signal);
        return execution.kind === 'problem' ? execution : done(describeEnd(execution, output));
      };
      ended(await withObjective(options, around, use));
    });
  report
    .command('verify')
    .description('Verify the signature of a report file and show its summary')
    .argument('<file>', 'the signed JSON report, or - for stdin')
    .option('--key <file>', 'PEM file with the public key that must have signed the report')
    .action(async (file: string) => {
      // The parent command has the same option, so commander stores the value there.
      const { key } = report.opts<{ key?: string }>();
      ended(await verifyReport(file, key, around.read));
    });
};
