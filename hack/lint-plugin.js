/** Rules that oxlint lacks. */
import { dirname, join, relative } from 'node:path';
import { ENTRY_FILES, LAYERS } from './layers.js';

const noCurrentDate = {
  create: (context) => ({
    'NewExpression[callee.name="Date"][arguments.length=0], CallExpression[callee.name="Date"]': (node) =>
      context.report({ node, message: 'Use the Clock that is passed in.' }),
  }),
};

const entryOf = (path, folder) =>
  path.startsWith(`${folder}/`) ? path.slice(folder.length + 1).split('/')[0] : undefined;

/** Why the file `from` must not import the file `to`, if so. */
function layerProblem(from, to) {
  for (const [folder, order] of Object.entries(LAYERS)) {
    const [importer, imported] = [entryOf(from, folder), entryOf(to, folder)];
    const placeOf = (entry) => order.indexOf(entry === undefined || order.includes(entry) ? entry : '*');
    const unlisted = [importer, imported].find((entry) => entry !== undefined && placeOf(entry) < 0);
    if (unlisted !== undefined) return `Give ${folder}/${unlisted} a place in hack/layers.js.`;
    if (importer !== undefined && placeOf(importer) < placeOf(imported))
      return `${folder}/${importer} must not import ${imported}, which comes after it in hack/layers.js.`;
  }
  for (const [folder, files] of Object.entries(ENTRY_FILES))
    if (entryOf(from, folder) === undefined && entryOf(to, folder) !== undefined && !files.includes(relative(folder, to)))
      return `Reach ${folder} only through ${files.join(', ')}.`;
  return undefined;
}

const layers = {
  create: (context) => {
    const from = relative(context.cwd, context.filename);
    const check = ({ source }) => {
      if (!from.startsWith('src/') || !source?.value?.startsWith('.')) return;
      const message = layerProblem(from, join(dirname(from), source.value));
      if (message !== undefined) context.report({ node: source, message });
    };
    return { 'ImportDeclaration, ImportExpression, ExportNamedDeclaration, ExportAllDeclaration': check };
  },
};

// oxlint-disable-next-line import/no-default-export -- oxlint loads the default export.
export default { meta: { name: 'antipode' }, rules: { 'no-current-date': noCurrentDate, layers } };
