/** npm runs this before it builds the package. It imports no package, because none may be installed yet. */
import { execSync } from 'node:child_process';
import { existsSync } from 'node:fs';

const { npm_config_global, npm_config_install_links, _PACOTE_NO_PREPARE_: gitUrl } = process.env;

// npm would report success, and leave a link to its temporary clone.
if (gitUrl !== undefined && npm_config_global === 'true' && npm_config_install_links !== 'true') {
  console.error('To install Antipode from Git, run: npm install --global --install-links URL');
  process.exit(1);
}

// A global installation passes its options on, and `npm pack` prints the file name to standard output.
if (!existsSync('node_modules/esbuild'))
  execSync('npm ci --no-global --include=dev --ignore-scripts --no-dry-run --no-audit --no-fund', {
    stdio: ['ignore', process.stderr, process.stderr],
  });
