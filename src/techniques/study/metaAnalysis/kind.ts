/** The analysis `meta_analysis`. */

import type { MetaAnalysis } from "../contract/answer.ts";
import type { AnalysisKind } from "../contract/kind.ts";
import type { StudySetting } from "../contract/table.ts";
import { countDispersionSums } from "../regression/dispersion.ts";
import { describeDispersionSum } from "../regression/fitDisclosures.ts";
import { EXCLUDED_RECORDS } from "../siteFits/exclusions.ts";
import { modelNeeds, siteModelOf, withModelFamily } from "../siteFits/siteModel.ts";
import { listModelSets } from "../summedSets.ts";
import { discloseAsModel } from "../terms/modelSums.ts";
import { type MetaAnalysisSpec, metaAnalysisKeys } from "./keys.ts";
import { exactMetaAnalysis } from "./metaAnalysis.ts";
import { metaAnalysisCells, metaAnalysisPresentation } from "./section.ts";

declare module "../contract/answer.ts" {
	interface ResultsByKind {
		meta_analysis: MetaAnalysis;
	}
}

export const metaAnalysisKind: AnalysisKind<MetaAnalysisSpec, MetaAnalysis> = {
	keys: metaAnalysisKeys,
	budgetWeight: 4,
	resolved: withModelFamily,
	columns: (spec, setting) => siteModelOf(spec, setting).design.columns,
	needs: modelNeeds,
	exact: exactMetaAnalysis,
	reveals: listRevealed,
	disclosedAs: {
		...discloseAsModel(
			"in a meta-analysis, each organization's own counts, estimates and standard errors, by name",
		),
		showsOwnTotals: () => true,
	},
	summed: (spec, setting) => listModelSets(siteModelOf(spec, setting).design, spec, setting),
	excludesSites: true,
	smallCells: metaAnalysisCells,
	presentation: metaAnalysisPresentation,
	loadReport: async () => (await import("./report.ts")).metaAnalysisReport,
};

function listRevealed(spec: MetaAnalysisSpec, setting: StudySetting): string[] {
	const { smallestCell } = setting;
	const { type, design } = siteModelOf(spec, setting);
	return [
		`how many organizations have at least ${smallestCell} records or persons with each level, how many have values outside the schema in each column, and a Cox model's numbers of negative times and of times above their bound`,
		"for each organization by name, whether its own fit passes the disclosure guards and has an estimate, and if not, why and for which term",
		"for each organization that passes, its numbers of complete and dropped records, of persons and of a Cox model's events, which levels it lacks, and its own coefficients and standard errors with all digits",
		"what follows from those, such as an organization's table of a yes-no outcome by a factor, however small its cells, or the values of a record that dominates its fit",
		`for each organization by name, every term that it omits in order to pass, and so that the term is constant there or has a level or value with fewer than ${smallestCell} records or persons, but not which level or how many. Its coefficients are then those of the model without these terms`,
		...(countDispersionSums(type, design) > 0
			? [
					`for each organization that passes, by name, its residual degrees of freedom, the variance that the family gives its mean outcome at its mean weight, and ${describeDispersionSum(setting)}`,
				]
			: []),
		EXCLUDED_RECORDS,
	];
}
