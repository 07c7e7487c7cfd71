/** Embeds the script that every block copy stores, because the mover is bundled into one file. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

const SOURCE = 'src/mover-pod/blocks/assemble.pl';

export const assemblyScriptModule = (root: string): string =>
  `// Generated from ${SOURCE} by \`make crds\`. Do not edit.
// biome-ignore-all format: generated

export const ASSEMBLY_SCRIPT: string = ${JSON.stringify(readFileSync(join(root, SOURCE), 'utf8'))};
`;
