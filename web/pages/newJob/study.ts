/** The form's questions about a study: its mode, and its list of analyses. */

import type { Form, Typed } from "../forms/fields.ts";
import { askAnalysis } from "./analysis.ts";
import { columnsOf, type Dataset, isPlain } from "./columns.ts";
import { askBudget, askRowsPerPerson } from "./privacy.ts";

const MODES = new Map([
	["distributed_gaussian", "Differentially private"],
	["none", "Exact"],
]);

export function askStudy(form: Form, dataset: Dataset): void {
	const { person } = dataset.schema;
	form.group("Privacy");
	const hint =
		"Exact results can reveal individual records. Differentially private results usually need thousands of records.";
	const isExact =
		form.choose({ key: "privacy.mechanism", label: "Results", hint, isWide: true }, MODES) === "none";
	if (!isExact) askBudget(form, "privacy", dataset);
	if (!isExact && person !== undefined)
		askRowsPerPerson(
			form,
			"privacy",
			1,
			"If a person has more rows than this, their rows are down-weighted.",
		);

	const columns = columnsOf(dataset).filter(isPlain);
	for (let index = 0; index < analysisCount(form.typed); index++)
		askAnalysis({ form, index, columns, isExact, person });
}

export function analysisCount({ analyses = "1" }: Typed): number {
	return Number(analyses);
}

export function withAnotherAnalysis(typed: Typed): Typed {
	return { ...typed, analyses: String(analysisCount(typed) + 1) };
}

/** Removes an analysis, and moves what was entered for the later ones up. */
export function withoutAnalysis(typed: Typed, removed: number): Typed {
	const kept = Object.entries(typed).flatMap(([key, value]) => {
		const [, index, rest] = /^analyses\.(\d+)(\..+)$/.exec(key) ?? [];
		if (Number(index) === removed) return [];
		return [[Number(index) > removed ? `analyses.${Number(index) - 1}${rest}` : key, value]];
	});
	return { ...Object.fromEntries(kept), analyses: String(analysisCount(typed) - 1) };
}
