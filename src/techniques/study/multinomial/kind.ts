/** The analysis `multinomial`. */
import { z } from "zod";
import { categoricalKeys } from "../categorical/keys.ts";
import { listRevealed, shareKind } from "../categorical/sharedKind.ts";
import type { AnalysisKind } from "../contract/kind.ts";
import { referenceKey } from "../regression/keys.ts";
import {
	buildMultinomialModel,
	exactMultinomial,
	type MultinomialFit,
	type MultinomialSpec,
} from "./multinomial.ts";
import { multinomialPresentation } from "./section.ts";

declare module "../contract/answer.ts" {
	interface ResultsByKind {
		multinomial: MultinomialFit;
	}
}

const keys = z.strictObject({
	kind: z
		.literal("multinomial")
		.describe("A multinomial logistic model of an outcome with unordered levels."),
	...categoricalKeys.shape,
	reference: referenceKey
		.describe(
			"The reference level of the outcome or of a factor, by column. The default is the first level that has records.",
		)
		.optional(),
});

const STEPS =
	"the sum of each term within each level of the outcome, and for every two levels weighted sums of the products of any two terms";

export const multinomialKind: AnalysisKind<MultinomialSpec, MultinomialFit> = {
	...shareKind(buildMultinomialModel),
	keys,
	exact: exactMultinomial,
	reveals: (spec, setting) => listRevealed(spec, setting, STEPS),
	presentation: multinomialPresentation,
	loadReport: async () => (await import("./report.ts")).multinomialReport,
};
