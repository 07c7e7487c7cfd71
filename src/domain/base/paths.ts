/** Whether a path is one of the others, or is below one. */
export const isWithin = (path: string, others: readonly string[]): boolean =>
  others.some((other) => `${path}/`.startsWith(`${other}/`));
