/** The form's questions about one analysis of a study. Each place offers only the columns that fit it. */
import type { StudyColumn } from "#src/techniques/study/contract/table.ts";
import { formsGroups, groupingOf, hasTwoValues, SITE } from "#src/techniques/study/formula/columns.ts";
import { quotedName } from "#src/techniques/study/formula/syntax.ts";
import { MAX_CAUSES } from "#src/techniques/study/survival/cumulativeIncidence.ts";
import { optionsOf } from "../forms/fields.ts";
import { type Analysis, at, type Fits, fitting, inFormula, orNone, write } from "./analysisFields.ts";
import { columnOptions, oneColumnOf } from "./columns.ts";
import { askComparisons, askSmallLevels, askTests } from "./exactOptions.ts";

/** The left side of a formula, which is empty until its columns are chosen. */
interface Response {
	readonly text: string;
	readonly columns: readonly string[];
}

const isNumber: Fits = ({ kind }) => kind === "number";
const isAmount: Fits = (column) => column.kind === "number" && column.bounds[1] > 0;
const isTime: Fits = (column) => isAmount(column) && !hasTwoValues(column);
const isSummarized: Fits = (column) =>
	column.kind !== "category" || (column.levels.length > 0 && formsGroups(column));
const isTerm: Fits = (column) =>
	isSummarized(column) && !(column.kind === "category" && column.levels.length < 2);
const hasCauses: Fits = (column) =>
	formsGroups(column) && levelsOf(column).length >= 2 && levelsOf(column).length <= 1 + MAX_CAUSES;
const hasManyLevels: Fits = (column) =>
	column.kind !== "date" && formsGroups(column) && levelsOf(column).length >= 3;

/** The families of `glm`, with the columns that can be their outcome. */
const FAMILIES = {
	binomial: {
		title: "Logistic regression",
		fits: hasTwoValues,
		hint: "Choose a column with two possible values.",
	},
	gaussian: { title: "Linear regression", fits: isNumber, hint: "Choose a numeric column." },
	poisson: { title: "Poisson regression", fits: isAmount, hint: "Choose a column of counts." },
	quasipoisson: {
		title: "Quasi-Poisson regression (exact only)",
		fits: isAmount,
		hint: "Choose a column of counts.",
	},
	negative_binomial: {
		title: "Negative binomial regression (exact only)",
		fits: isAmount,
		hint: "Choose a column of counts.",
	},
	gamma: {
		title: "Gamma regression, log link (exact only)",
		fits: isAmount,
		hint: "Choose a column of positive numbers, such as costs.",
	},
};
type Family = keyof typeof FAMILIES;

const COUNT_FAMILIES: readonly Family[] = ["poisson", "quasipoisson", "negative_binomial"];
const MIXED_FAMILIES: readonly Family[] = ["binomial", "gaussian", "poisson"];

const COX = "Cox regression";
const KINDS: Readonly<Record<string, { readonly title: string; ask(analysis: Analysis): void }>> = {
	table_one: { title: "Table 1", ask: askTableOne },
	gaussian: { title: FAMILIES.gaussian.title, ask: (one) => askGlm(one, "gaussian") },
	binomial: { title: FAMILIES.binomial.title, ask: (one) => askGlm(one, "binomial") },
	poisson: { title: FAMILIES.poisson.title, ask: (one) => askGlm(one, "poisson") },
	kaplan_meier: { title: "Kaplan-Meier curves", ask: askKaplanMeier },
	cox: { title: COX, ask: askCox },
	quasipoisson: { title: FAMILIES.quasipoisson.title, ask: (one) => askGlm(one, "quasipoisson") },
	negative_binomial: {
		title: FAMILIES.negative_binomial.title,
		ask: (one) => askGlm(one, "negative_binomial"),
	},
	gamma: { title: FAMILIES.gamma.title, ask: (one) => askGlm(one, "gamma") },
	ordinal: { title: "Ordinal regression (exact only)", ask: (one) => askCategorical(one, true) },
	multinomial: { title: "Multinomial regression (exact only)", ask: (one) => askCategorical(one, false) },
	cumulative_incidence: { title: "Competing risks (exact only)", ask: askIncidence },
	propensity: { title: "Propensity weights (exact only)", ask: askPropensity },
	meta_analysis: { title: "Meta-analysis (exact only)", ask: askMetaAnalysis },
	validation: { title: "Model validation (exact only)", ask: askValidation },
};

export function askAnalysis(analysis: Analysis): void {
	const { form, index } = analysis;
	form.group(`Analysis ${index + 1}`, { analysis: index });
	const kinds = optionsOf(Object.keys(KINDS), (kind) => KINDS[kind]!.title);
	KINDS[form.choose({ ...at(analysis, "kind", "Kind"), isWide: true }, kinds)]!.ask(analysis);
	askSmallLevels(analysis);
	form.ask(
		"text",
		at(analysis, "where", "Subgroup", "An SQL condition that selects the rows for this analysis."),
	);
}

function askTableOne(analysis: Analysis): void {
	const by = askGroups(analysis, []);
	const columns = analysis.form.pick(
		at(analysis, "columns", "Columns"),
		columnOptions(fitting(analysis, isSummarized, [by])),
	);
	if (by) askTests(analysis, columns);
}

function askGlm(analysis: Analysis, family: Family): void {
	write(analysis, "kind", "glm");
	const response = askOutcome(analysis, family);
	const { form, person } = analysis;
	const intercepts = new Map([
		["", "None"],
		[`strata(${SITE})`, "Fixed intercepts"],
	]);
	if (MIXED_FAMILIES.includes(family)) {
		intercepts.set(`(1 | ${SITE})`, "Random intercepts");
		if (person !== undefined) intercepts.set(`(1 | ${quotedName(person)})`, "Random intercepts by person");
	}
	if (family === "gamma") write(analysis, "link", "log");
	// The node refuses these terms in a private study. Hiding the field would drop the adjustment unnoticed.
	const question = at(
		analysis,
		"intercepts",
		"Adjustment for site",
		"This is available only in an exact study.",
	);
	const term = form.choose({ ...question, partOf: question.key }, intercepts);
	askWeights(analysis);
	askComparisons(analysis, response.columns, askFormula(analysis, response, term));
}

function askCategorical(analysis: Analysis, isOrdered: boolean): void {
	const { form, columns } = analysis;
	const outcome = form.choose(
		inFormula(analysis, "outcome", "Outcome", "Choose a column with three or more levels."),
		oneColumnOf(fitting(analysis, hasManyLevels)),
	);
	const column = columns.find(({ name }) => name === outcome);
	// A schema lists categories in no particular order, so none is suggested.
	if (isOrdered && column?.kind === "category")
		form.pick(
			at(analysis, "order", "Order", "Select every level, from the lowest to the highest."),
			optionsOf(column.levels, String),
		);
	askWeights(analysis);
	askFormula(analysis, { text: outcome && quotedName(outcome), columns: [outcome] });
}

function askKaplanMeier(analysis: Analysis): void {
	const time = askTime(analysis);
	const event = askEvent(analysis, time);
	askCurves(analysis, [time, event]);
}

function askIncidence(analysis: Analysis): void {
	const { form, columns } = analysis;
	const time = askTime(analysis);
	const event = form.choose(
		at(analysis, "event", "Event", "Choose a column with one level for censoring and one for each cause."),
		oneColumnOf(fitting(analysis, hasCauses, [time])),
	);
	const levels = columns.filter(({ name }) => name === event).flatMap(levelsOf);
	form.choose(
		at(analysis, "censored", "Level without an event"),
		optionsOf(["", ...levels], (level) => level || "Detect from the level names"),
	);
	askCurves(analysis, [time, event]);
}

function askCurves(analysis: Analysis, used: readonly string[]): void {
	askGroups(analysis, used);
	analysis.form.ask(
		"numbers",
		at(
			analysis,
			"times",
			"Report at",
			"Optional. The times at which to report estimates, separated by commas.",
		),
	);
	askWeights(analysis);
}

function askCox(analysis: Analysis): void {
	const response = askSurvival(analysis);
	const baselines = new Map([
		...(analysis.isExact ? [["per_site", "Stratified"] as const] : []),
		[analysis.isExact ? "common" : "", "None"],
	]);
	const hint = analysis.isExact
		? "A stratified model gives each organization its own baseline hazard."
		: "This is available only in an exact study.";
	analysis.form.choose(at(analysis, "baseline", "Adjustment for site", hint), baselines);
	askWeights(analysis);
	askComparisons(analysis, response.columns, askFormula(analysis, response));
}

function askPropensity(analysis: Analysis): void {
	const { form } = analysis;
	const treatment = form.choose(
		inFormula(analysis, "treatment", "Treatment", FAMILIES.binomial.hint),
		oneColumnOf(fitting(analysis, hasTwoValues)),
	);
	const estimands = new Map([
		["ate", "All records"],
		["att", "The treated"],
		["overlap", "The overlap population"],
	]);
	form.choose(
		at(analysis, "estimand", "Population", "The target population that the weighted sample represents."),
		estimands,
	);
	form.ask(
		"text",
		at(analysis, "name", "Name of the weights", "Later analyses can select the weights by this name."),
		"ipw",
	);
	askFormula(analysis, { text: treatment && quotedName(treatment), columns: [treatment] });
}

function askMetaAnalysis(analysis: Analysis): void {
	const model = askModel(analysis, ["binomial", "gaussian", "poisson"]);
	const response = model === "cox" ? askSurvival(analysis) : askOutcome(analysis, model);
	askWeights(analysis);
	askFormula(analysis, response);
}

function askValidation(analysis: Analysis): void {
	const model = askModel(analysis, ["binomial", "gaussian"]);
	const response = model === "cox" ? askSurvival(analysis) : askOutcome(analysis, model);
	if (model === "cox")
		analysis.form.ask(
			"number",
			at(analysis, "horizon", "Horizon", "The time horizon of the predicted risk."),
		);
	askFormula(analysis, response);
}

function askModel(analysis: Analysis, families: readonly Family[]): Family | "cox" {
	const models = new Map([...families.map((one) => [one, FAMILIES[one].title] as const), ["cox", COX]]);
	return analysis.form.choose(inFormula(analysis, "model", "Model"), models) as Family | "cox";
}

function askOutcome(analysis: Analysis, family: Family): Response {
	const { form } = analysis;
	const { fits, hint } = FAMILIES[family];
	write(analysis, "family", family);
	const outcome = form.choose(
		inFormula(analysis, "outcome", "Outcome", hint),
		oneColumnOf(fitting(analysis, fits)),
	);
	const text = outcome && quotedName(outcome);
	if (!COUNT_FAMILIES.includes(family)) return { text, columns: [outcome] };

	const question = at(
		analysis,
		"offset",
		"Exposure",
		"A column such as the time at risk. Its logarithm is used as the offset.",
	);
	const exposure = form.choose(question, orNone(columnOptions(fitting(analysis, isTime, [outcome]))));
	if (exposure) write(analysis, "offset", `log(${quotedName(exposure)})`);
	return { text, columns: [outcome, exposure] };
}

function askSurvival(analysis: Analysis): Response {
	const time = askTime(analysis, inFormula);
	const event = askEvent(analysis, time, inFormula);
	return { text: time && event && `Surv(${quotedName(time)}, ${quotedName(event)})`, columns: [time, event] };
}

function askTime(analysis: Analysis, place = at): string {
	const question = place(analysis, "time", "Time", "The column with the time until the event or censoring.");
	return analysis.form.choose(question, oneColumnOf(fitting(analysis, isTime)));
}

function askEvent(analysis: Analysis, time: string, place = at): string {
	const question = place(analysis, "event", "Event", "The column that indicates whether the event occurred.");
	return analysis.form.choose(question, oneColumnOf(fitting(analysis, hasTwoValues, [time])));
}

function askGroups(analysis: Analysis, used: readonly string[]): string {
	const groups = new Map(columnOptions(fitting(analysis, formsGroups, used)));
	groups.set(SITE, "The organizations");
	return analysis.form.choose(at(analysis, "by", "Groups"), orNone(groups));
}

/** Offers the weights of the earlier propensity analyses, if there are any. */
function askWeights(analysis: Analysis): void {
	const { form, index } = analysis;
	const names = Array.from({ length: index }, (_, earlier) => form.values.get(`analyses.${earlier}.name`));
	const weights = optionsOf(
		names.filter((name) => typeof name === "string"),
		String,
	);
	if (weights.size > 0) form.choose(at(analysis, "weights", "Weights"), orNone(weights));
}

/** Returns the chosen predictors. @param last a term that follows them */
function askFormula(analysis: Analysis, response: Response, last = ""): readonly string[] {
	const { form } = analysis;
	const predictors = form.pick(
		inFormula(
			analysis,
			"predictors",
			"Predictors",
			"A categorical column uses its first level as the reference. A numeric column enters the model as a linear term.",
		),
		columnOptions(fitting(analysis, isTerm, response.columns)),
	);
	const hint = "Use R formula syntax, such as arm:age + log(dose).";
	const more = form.ask("text", inFormula(analysis, "terms", "More terms", hint));

	const terms = [...predictors.map(quotedName), more.trim(), last].filter(Boolean);
	if (response.text) write(analysis, "formula", `${response.text} ~ ${terms.join(" + ") || 1}`);
	return predictors;
}

function levelsOf(column: StudyColumn): readonly string[] {
	return groupingOf(column).levels;
}
