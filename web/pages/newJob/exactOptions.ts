/** The form's questions about the options that only the analyses of an exact study have. */
import { formsGroups, groupingOf } from "#src/techniques/study/formula/columns.ts";
import { quotedName } from "#src/techniques/study/formula/syntax.ts";
import { type Analysis, at, type Fits, fitting, orNone, write } from "./analysisFields.ts";
import { columnOptions } from "./columns.ts";

const isFactor: Fits = (column) =>
	(column.kind === "category" || column.kind === "yes-no") &&
	formsGroups(column) &&
	groupingOf(column).levels.length >= 2;

export function askSmallLevels(analysis: Analysis): void {
	if (!analysis.isExact) return;
	const choices = new Map([
		["", "Leave as they are"],
		["merge", "Merge with a neighbor"],
	]);
	const hint = "The analysis may be refused if a level has too few records.";
	analysis.form.choose(at(analysis, "smallLevels", "Rare levels", hint), choices);
}

/** @param summarized the columns of Table 1 */
export function askTests(analysis: Analysis, summarized: readonly string[]): void {
	if (!analysis.isExact) return;
	const askColumns = (key: string, label: string, hint: string, fits: Fits) => {
		const columns = fitting(analysis, (column) => fits(column) && summarized.includes(column.name));
		if (columns.length === 0) return;
		const question = at(analysis, key, label, hint);
		const chosen = analysis.form.pick({ ...question, partOf: question.key }, columnOptions(columns));
		if (chosen.length > 0) write(analysis, key, chosen);
	};
	askColumns(
		"skewed",
		"Skewed",
		"The selected columns are summarized by their median and quartiles, and compared with a rank test.",
		({ kind }) => kind === "number",
	);
	askColumns(
		"fisher",
		"Fisher’s exact test",
		"Categorical columns that you do not select use the chi-squared test.",
		isFactor,
	);
}

/**
 * Asks for the crude effects and the subgroups of a regression.
 * @param response the columns on the left side of its formula
 */
export function askComparisons(
	analysis: Analysis,
	response: readonly string[],
	predictors: readonly string[],
): void {
	if (!analysis.isExact || predictors.length === 0) return;
	const { form } = analysis;
	const crude = at(
		analysis,
		"crude",
		"Crude effects",
		"Also estimate each term’s unadjusted effect, in a model without the other terms.",
	);
	const choices = new Map([
		["", "No"],
		["yes", "Yes"],
	]);
	if (form.choose({ ...crude, partOf: crude.key }, choices)) write(analysis, "crude", true);

	const term = at(
		analysis,
		"subgroups.effect",
		"Forest plot of",
		"The effect of this predictor is estimated within each subgroup.",
	);
	const terms = fitting(analysis, ({ name }) => predictors.includes(name));
	const effect = form.choose({ ...term, partOf: term.key }, orNone(columnOptions(terms)));
	if (!effect) return;

	const divisions = at(
		analysis,
		"subgroups.by",
		"Divided by",
		"These columns define the subgroups. Each is tested for an interaction with the chosen predictor.",
	);
	const factors = fitting(analysis, isFactor, [...response, effect]);
	const by = form.pick({ ...divisions, partOf: divisions.key }, columnOptions(factors));
	write(analysis, "subgroups", { effect: quotedName(effect), by: by.map(quotedName) });
}
