/** How an evaluation reads records: one pass tallies the models' predictions on the test set. */
import type { Passes } from "../../jobs/passes.ts";
import type { Evaluated } from "../../jobs/traits.ts";
import type { TallyShape } from "../../learning/measures/tally.ts";
import type { Dimension } from "../queries/spec.ts";

export interface TallyPasses extends Evaluated {
	readonly kind: "tally";
	readonly shape: TallyShape;
	readonly by: Dimension | undefined;
	/** Present if the unit of privacy is the person. */
	readonly rowsPerPerson?: number | undefined;
	/** Terms are rounded down to multiples of this many steps (queries/grain.ts). */
	readonly grain: number;
}

export function tallyPasses(tally: Omit<TallyPasses, "kind">): TallyPasses {
	return { kind: "tally", ...tally };
}

export function isTallyPasses(passes: Passes): passes is TallyPasses {
	return passes.kind === "tally";
}
