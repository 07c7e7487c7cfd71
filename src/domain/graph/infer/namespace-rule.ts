/**
 * The rule that links every object to its Namespace. It has its own file so that renderers need not import the
 * rules.
 */
export const NAMESPACE_RULE = 'namespace';
