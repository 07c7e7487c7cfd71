/** The Antipode version, which reports and the console show. */
import about from '../../package.json' with { type: 'json' };

export const ANTIPODE_VERSION = about.version;

/** The versions that differ only in their last number share their CRDs and journals: `0.6` for 0.6.1. */
export const RELEASE_SERIES = ANTIPODE_VERSION.split('.', 2).join('.');
