/** The restore concurrency. It is shared with the RTO forecast so that the estimate matches the execution. */

/**
 * The number of units restored concurrently. It is enough to saturate the recovery cluster even with single-object
 * units. The engine separately limits the number of concurrent requests.
 */
export const MAX_CONCURRENT_UNITS = 48;
