/** Decides which analyses of a flagged study must wait. */

import { findWeightSource } from "../job/kinds.ts";
import type { ResolvedStudyJob } from "../job/studyJob.ts";

/**
 * Admits the analyses in their order, as long as the admitted ones together have no finding, and returns the indices of
 * the rest. It tries them by halves, so one flagged analysis among 32 takes at most ten trials.
 * @param isClear tries the analyses with these indices alone
 */
export async function findWaiting(
	study: ResolvedStudyJob,
	isClear: (analyses: readonly number[]) => Promise<boolean>,
): Promise<number[]> {
	const all = [...study.analyses.keys()];
	const admitted: number[] = [];

	const admit = async (candidates: readonly number[]): Promise<void> => {
		const tried = [...admitted];
		for (const index of candidates) {
			const source = findWeightSource(study.analyses[index]!, study.analyses);
			if (source === undefined || tried.includes(source)) tried.push(index);
		}
		const added = tried.slice(admitted.length);
		if (added.length === 0) return;

		if (tried.length < all.length && (await isClear(tried))) admitted.push(...added);
		else if (added.length > 1) {
			const half = Math.ceil(added.length / 2);
			await admit(added.slice(0, half));
			await admit(added.slice(half));
		}
	};
	await admit(all);
	return all.filter((index) => !admitted.includes(index));
}
