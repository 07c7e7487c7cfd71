/**
 * Generates docs/reference: a page for each kind, the pages of commands, reasons, metrics and readiness, and the JSON schema
 * of reports. It also embeds the database profiles. With --check, it writes nothing and exits with 1 if a committed page is stale.
 */

import { readFileSync } from 'node:fs';
import path from 'node:path';
import { z } from 'zod';
import { replicatorContract } from '../src/api/replicator-contract.ts';
import { drScenarioKind } from '../src/api/v1alpha1/dr-scenario.ts';
import type { KindDefinition } from '../src/api/v1alpha1/kind-definition.ts';
import { kinds } from '../src/api/v1alpha1/kinds.ts';
import { kindReadiness } from '../src/domain/graph/readiness/rules.ts';
import { executionReport, REPORT_FORMAT } from '../src/reporting/report/report.ts';
import { manualClock } from '../test/support/manual-clock.ts';
import { sampleMetrics } from '../test/support/metrics/sample-metrics.ts';
import { builtInProfilesModule } from './generate/built-in-profiles.ts';
import { catalogues } from './generate/catalogues.ts';
import { commonOptions, defineProgram } from './generate/cli-definition.ts';
import { commandsPage } from './generate/commands-page.ts';
import { schemasOf } from './generate/crd.ts';
import { type GeneratedFile, writeOrCheck } from './generate/generated-files.ts';
import { monitoringPage } from './generate/monitoring-page.ts';
import { readinessPage } from './generate/readiness-page.ts';
import { reasonsPage } from './generate/reasons-page.ts';
import { referencePages, type Schemas } from './generate/reference-page.ts';

const ROOT = path.join(import.meta.dirname, '..');
const PAGES = 'docs/reference';

function structuralSchemas(kind: KindDefinition): Schemas {
  const schemas = schemasOf(kind);
  // generate-crds.ts reports the details of a rejected schema.
  if (schemas.kind === 'refused') throw new Error(`${kind.kind} is not structural: run \`make crds\``);
  return schemas;
}

const kindPages = (): readonly GeneratedFile[] =>
  kinds
    .flatMap((kind) =>
      referencePages(kind, structuralSchemas(kind), {
        scenarioSpec: kind.kind === 'DRPolicy' ? structuralSchemas(drScenarioKind).spec : undefined,
        splitsStatus: kind.kind === 'DRScenario',
      }),
    )
    .map((page) => ({ ...page, path: `${PAGES}/${page.path}` }));

process.exitCode = await writeOrCheck(
  process.argv.includes('--check'),
  ROOT,
  [
    ...kindPages(),
    {
      path: 'src/domain/data/databases/built-in.ts',
      text: builtInProfilesModule(path.join(ROOT, 'profiles')),
    },
    { path: `${PAGES}/commands.md`, text: commandsPage(defineProgram(), commonOptions) },
    { path: `${PAGES}/reasons.md`, text: reasonsPage(catalogues) },
    {
      path: `${PAGES}/alerts-and-metrics.md`,
      text: monitoringPage(
        readFileSync(path.join(ROOT, 'charts/antipode/files/alerts.yaml'), 'utf8'),
        (await sampleMetrics(manualClock()).render()).body,
      ),
    },
    {
      path: `${PAGES}/readiness.md`,
      text: readinessPage(kindReadiness),
    },
    {
      path: `${PAGES}/replicator.v1.schema.json`,
      text: `${JSON.stringify(z.toJSONSchema(replicatorContract, { io: 'input' }), undefined, 2)}\n`,
    },
    {
      path: `${PAGES}/report.v${REPORT_FORMAT}.schema.json`,
      // Use the input schema, because a later release may add fields to the same format.
      text: `${JSON.stringify(z.toJSONSchema(executionReport, { io: 'input' }), undefined, 2)}\n`,
    },
  ],
  // The folder also has pages that are not generated.
  [{ path: PAGES, ending: '.schema.json' }],
  'make crds',
);
