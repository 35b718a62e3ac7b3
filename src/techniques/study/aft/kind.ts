/** The analysis `aft`. */
import { needsOf } from "../cohort/needs.ts";
import type { AnalysisKind } from "../contract/kind.ts";
import type { StudySetting } from "../contract/table.ts";
import { listModelEvents } from "../presentation/groupCounts.ts";
import { guardsReveal, usesSite } from "../regression/fitDisclosures.ts";
import { discloseAsModel } from "../terms/modelSums.ts";
import { type AftFit, exactAft } from "./aft.ts";
import { buildDesign, describeSums } from "./design.ts";
import { aftFindings } from "./findings.ts";
import { type AftSpec, aftKeys } from "./keys.ts";
import { aftPresentation } from "./section.ts";

declare module "../contract/answer.ts" {
	interface ResultsByKind {
		aft: AftFit;
	}
}

export const aftKind: AnalysisKind<AftSpec, AftFit> = {
	keys: aftKeys,
	budgetWeight: 1,
	columns: (spec, setting) => buildDesign(spec, setting).columns,
	needs: (spec, setting) => needsOf(buildDesign(spec, setting), setting),
	exact: exactAft,
	findings: aftFindings,
	disclosedAs: discloseAsModel(
		"for a parametric survival model, sums whose weights depend on each record's time, so that the longest or shortest time can dominate them",
	),
	reveals: listRevealed,
	summed: (spec, setting) => [describeSums(buildDesign(spec, setting), spec)],
	clusters: "errors",
	smallCells: { listCounts: (fit) => ({ groups: [], events: listModelEvents(fit) }), hideFields: () => ({}) },
	presentation: aftPresentation,
	loadReport: async () => (await import("./report.ts")).aftReport,
};

function listRevealed(spec: AftSpec, setting: StudySetting): string[] {
	return [
		...guardsReveal(spec, setting),
		"the same statistics for the logarithm of the time, whose zeros are the records with a time of 1",
		"the number of events, and the numbers of records or persons with an event and with a censored time, even a small one that stops the fit",
		"the numbers of times that are 0, negative or above their bound",
		"at every step of the fit, how well it fits (the log likelihood) and weighted sums of the terms, of the log time and of the products of any two. These give the events' totals of every term, and so the number of events in each level, however small. They can give the count of every pair of levels",
		"with model-based errors, the same sums for the model without terms. The weights depend on each record's time, so the steps together describe the distribution of the times",
		"with robust errors, the same products weighted by the records' or persons' residuals",
		"possibly the values of a single record that dominates these sums, such as one whose time is far longer or shorter than its terms predict, an extreme outlier, or the only event in some level",
		...(usesSite(spec.formula)
			? [
					"because of site(), each organization's own numbers of records and of events and its own totals of the log time and of every term, and how many organizations fail a disclosure guard on each term",
				]
			: []),
	];
}
