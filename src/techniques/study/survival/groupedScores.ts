/**
 * The scores of the log-rank test and of Gray's test, without a sum that lists times. Each participant adds up its own
 * records' residuals from the grouped curves. The total is unbiased if either those curves' pooled hazard or their groups'
 * shares of the risk set are right, so only the product of two small errors remains.
 */
import { sumOf } from "#src/statistics/sumOf.ts";
import type { GroupExits } from "./exitCounts.ts";
import { totalsAtRisk } from "./jackknife.ts";

type Stratum = readonly Pick<GroupExits, "weights">[];

/** Returns each group's observed minus expected events of a cause, among one participant's `own` records. */
export function computeScores(
	own: readonly Stratum[],
	pooled: readonly Stratum[],
	cause: number,
): Float64Array {
	const scores = new Float64Array(own[0]!.length);
	for (const [at, stratum] of own.entries()) addScores(scores, [stratum, pooled[at]!], cause);
	return scores;
}

function addScores(scores: Float64Array, strata: readonly Stratum[], cause: number): void {
	const [own = [], pooled = []] = strata.map((groups) => groups.map(({ weights }) => weights));
	const [ownAtRisk, atRisk] = [own.map(totalsAtRisk), pooled.map(totalsAtRisk)];
	// Gray's risk set also holds those with a competing event, for as long as they would have been followed.
	const enlarged = pooled.map(() => 1);
	for (const cell of own[0]![0]!.keys()) {
		const risks = enlarged.map((factor, g) => factor * atRisk[g]![cell]!);
		const total = sumOf(risks);
		if (!(total > 0)) break;

		const hazard = sumOf(pooled.map((exits) => exits[cause]![cell]!)) / total;
		const residuals = own.map(
			(exits, g) => exits[cause]![cell]! - hazard * enlarged[g]! * ownAtRisk[g]![cell]!,
		);
		const pooledResidual = sumOf(residuals);
		for (const [g, exits] of pooled.entries()) {
			scores[g]! += residuals[g]! - (pooledResidual * risks[g]!) / total;
			const survivors = atRisk[g]![cell + 1]! + exits.at(-1)![cell]!;
			if (survivors > 0) enlarged[g] = (risks[g]! - exits[cause]![cell]!) / survivors;
		}
	}
}
