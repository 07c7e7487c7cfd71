/** A rule for `.oxlintrc.outside.json` that oxlint lacks. It is JavaScript, because oxlint loads it without tsx. */
const noCurrentDate = {
  create: (context) => ({
    'NewExpression[callee.name="Date"][arguments.length=0], CallExpression[callee.name="Date"]': (node) =>
      context.report({ node, message: 'Use the Clock that is passed in.' }),
  }),
};

// oxlint-disable-next-line import/no-default-export -- oxlint loads the default export.
export default { meta: { name: 'antipode' }, rules: { 'no-current-date': noCurrentDate } };
