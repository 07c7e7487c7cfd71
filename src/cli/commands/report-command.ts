/** `antipode report`: shows the outcome of an execution, downloads its signed report, or verifies a report file. */

import {
  type AddCommand,
  type AnswerOptions,
  withAnswerOptions,
  withObjective,
} from '../connection/with-objective.ts';
import { downloadReport } from './download-report.ts';
import { showReport } from './execution-report.ts';
import { verifyReport } from './verify-report.ts';

export const addReportCommand: AddCommand = (program, around, ended) => {
  const report = withAnswerOptions(
    program
      .command('report')
      .description('Show the outcome of an execution, or download its signed report')
      .argument('<execution>', 'name of the DRExecution')
      .option(
        '--download <directory>',
        'verify the signed report, and save it as EXECUTION.json and EXECUTION.html in an existing directory',
      )
      .option(
        '--key <file>',
        'with --download: PEM file with the public key that must have signed the report',
      ),
  ).action(
    async (name: string, options: AnswerOptions & { readonly download?: string; readonly key?: string }) => {
      const { download: directory, key: keyFile, output } = options;
      if (keyFile !== undefined && directory === undefined) report.error('error: --key needs --download');
      ended(
        await withObjective(options, around, (objective, namespace) =>
          directory === undefined
            ? showReport(objective, { namespace, name }, output, around.signal)
            : downloadReport(objective, { namespace, name }, { directory, keyFile, output }, around),
        ),
      );
    },
  );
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
