/** Lets a test try fewer cases in `npm run test:quick` than in `npm test`, and more in `npm run test:release`. */

/**
 * Whether this is `npm run test:release`. A test that belongs only there takes `{ tags: "release" }`, unless it has
 * `runIf` or `skipIf`, which override the tag.
 */
export const IS_RELEASE_RUN = process.env.ALTHING_TEST_RELEASE === "1";
const IS_QUICK = process.env.ALTHING_TEST_QUICK === "1";

/**
 * Returns the number of runs, seeds or trials that a test should try. Its assertions must hold for both sizes, so
 * derive any statistical tolerance from the result. A test that cannot shrink takes `{ tags: "slow" }` instead,
 * which leaves it to `npm test`.
 * @param full the size in `npm test`
 * @param quick the size in the quick run
 */
export function sampleSize(full: number, quick = Math.ceil(full / 5)): number {
	return IS_QUICK ? quick : full;
}
