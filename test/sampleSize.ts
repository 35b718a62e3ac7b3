/** Lets a test try more cases in `npm run release` than on every change. */

const IS_FULL = process.env.ALTHING_TEST_FULL === "1";

/**
 * Returns the number of runs, seeds or trials that a test should try. Its assertions must hold for both sizes, so
 * derive any statistical tolerance from the result.
 * @param full the size with `ALTHING_TEST_FULL=1`, which a release sets
 * @param usual the size otherwise
 */
export function sampleSize(full: number, usual = Math.ceil(full / 5)): number {
	return IS_FULL ? full : usual;
}
