/** The analysis `two_by_two`. */
import { z } from "zod";
import { buildCellDesign, describeDesignedKind, readCellFormula } from "../cells/design.ts";
import { cellFindings } from "../cells/findings.ts";
import { type AnalysisKind, analysisName } from "../contract/kind.ts";
import type { StudySetting } from "../contract/table.ts";
import { invalid } from "../formula/syntax.ts";
import type { Design } from "../formula/types.ts";
import { guardsReveal, usesSite } from "../regression/fitDisclosures.ts";
import { formulaKey, referenceKey } from "../regression/keys.ts";
import { discloseAsModel } from "../terms/modelSums.ts";
import { twoByTwoCells, twoByTwoPresentation } from "./section.ts";
import { type TwoByTwo, tabulate } from "./twoByTwo.ts";

declare module "../contract/answer.ts" {
	interface ResultsByKind {
		two_by_two: TwoByTwo;
	}
}

const USAGE = "Write the outcome, the exposure and any strata, as in died ~ smoker + strata(sex, stage).";

const keys = z
	.strictObject({
		kind: z
			.literal("two_by_two")
			.describe(
				"Risk differences, risk ratios and odds ratios, and the Mantel-Haenszel odds ratio over strata.",
			),
		name: analysisName.optional(),
		formula: formulaKey.describe(
			"A formula with a binary outcome, the exposure and any strata, such as `died ~ smoker + strata(sex, site())`. Each level of the exposure is compared with the reference.",
		),
		reference: referenceKey.optional(),
	})
	.describe("Two-by-two tables, crude and stratified. Only for exact studies.");

type TwoByTwoSpec = z.infer<typeof keys>;

export const twoByTwoKind: AnalysisKind<TwoByTwoSpec, TwoByTwo> = {
	...describeDesignedKind(buildDesign),
	keys,
	exact: (spec, setting) => tabulate(spec.formula, buildDesign(spec, setting), setting),
	findings: cellFindings,
	disclosedAs: discloseAsModel("for two-by-two tables, the count in every cell of every stratum"),
	reveals: (spec, setting) => [
		...guardsReveal(spec, setting),
		"the numbers of records with and without the event for each level of the exposure in each stratum, and of persons for each level, however small (the answer has no stratum's counts, and hides small totals)",
		...(usesSite(spec.formula)
			? [
					"because of site(), each organization's own tables, and how many organizations fail a disclosure guard",
				]
			: []),
	],
	smallCells: twoByTwoCells,
	presentation: twoByTwoPresentation,
	loadReport: async () => (await import("./report.ts")).twoByTwoReport,
};

function buildDesign({ formula, reference }: TwoByTwoSpec, setting: StudySetting): Design {
	const parts = readCellFormula(formula, USAGE);
	if (parts.group === undefined) throw invalid(parts.response, `The formula has no exposure. ${USAGE}`);
	return buildCellDesign(parts, setting, { binary: true, reference });
}
