/** The strata of a survival design without `site()`. A baseline hazard that leaves the study joins the organizations. */
import { combinations } from "./contrasts.ts";
import type { Design, StratumFactor } from "./types.ts";

interface SharedStrata {
	readonly factors: readonly StratumFactor[];
	/** Such as `stage=II, sex=f`. The first factor's level changes fastest. Empty if there is no factor. */
	readonly names: readonly string[];
	/** Maps an index into `Design.strata` to one into `names`, or to 0 if there are none. */
	findStratum(designStratum: number): number;
}

export function listSharedStrata({ strataFactors }: Pick<Design, "strataFactors">): SharedStrata {
	const factors = strataFactors.filter(({ isSite }) => !isSite);
	const levels = factors.map(({ name, levels }) => levels.map((level) => `${name}=${level}`));
	return {
		factors,
		names: factors.length === 0 ? [] : combinations(levels).map((names) => names.join(", ")),
		findStratum(designStratum) {
			let [rest, index, stride] = [designStratum, 0, 1];
			for (const { levels, isSite } of strataFactors) {
				if (!isSite) [index, stride] = [index + stride * (rest % levels.length), stride * levels.length];
				rest = Math.floor(rest / levels.length);
			}
			return index;
		},
	};
}
