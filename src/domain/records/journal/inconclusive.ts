/** The reasons of a DR test that has not passed, although no step failed. They are also reasons of `Proven`. */
export const INCONCLUSIVE = ['NothingRan', 'DataNotVerified'] as const;

export const inconclusiveReason = (reason: string | undefined) => INCONCLUSIVE.find((one) => one === reason);
