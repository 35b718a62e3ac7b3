/** Lets a test try fewer cases in `npm run test:quick` than in `npm test`. */

const IS_QUICK = process.env.ALTHING_TEST_QUICK === "1";

/**
 * Returns the number of runs, seeds or trials that a test should try. Its assertions must hold for both sizes, so
 * derive any statistical tolerance from the result. A test that cannot shrink takes `{ tags: "slow" }` instead,
 * which leaves it out of the quick run.
 * @param full the size in `npm test`
 * @param quick the size in the quick run
 */
export function sampleSize(full: number, quick = Math.ceil(full / 5)): number {
	return IS_QUICK ? quick : full;
}
