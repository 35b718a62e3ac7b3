/** The analysis `ordinal`. */
import { listRevealed, shareKind } from "../categorical/sharedKind.ts";
import type { AnalysisKind } from "../contract/kind.ts";
import { type OrdinalSpec, ordinalKeys } from "./keys.ts";
import { buildOrdinalModel, exactOrdinal, type OrdinalFit } from "./ordinal.ts";
import { ordinalPresentation } from "./section.ts";

declare module "../contract/answer.ts" {
	interface ResultsByKind {
		ordinal: OrdinalFit;
	}
}

const STEPS =
	"and weighted sums of each term and of the products of any two terms. The weights depend on the outcome, so the steps together can be solved for these sums within each of its levels";
const TEST =
	"for the test of proportional odds, unless the errors are robust, weighted sums of each term within every two neighboring levels of the outcome, and for each threshold weighted sums of the products of any two terms";

export const ordinalKind: AnalysisKind<OrdinalSpec, OrdinalFit> = {
	...shareKind(buildOrdinalModel),
	keys: ordinalKeys,
	exact: exactOrdinal,
	reveals: (spec, setting) => [
		...listRevealed(spec, setting, STEPS),
		...(spec.proportionalOddsTest === false ? [] : [TEST]),
	],
	presentation: ordinalPresentation,
	loadReport: async () => (await import("./report.ts")).ordinalReport,
};
