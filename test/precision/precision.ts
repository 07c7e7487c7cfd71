/**
 * `node test/precision/precision.ts` measures the precision and recall of the inferred edges on widely used
 * applications, against the expected edges in test/fixtures/charts. It exits with 1 if the goal is not met.
 */
import { loadFixtures } from './fixture.ts';
import { measure } from './measure.ts';
import { report } from './report.ts';

const { lines, isMet } = report(loadFixtures().map(measure));
for (const line of lines) console.log(line);
if (!isMet) process.exitCode = 1;
