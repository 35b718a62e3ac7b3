/** Derives the further models of an analysis from its formula. They depend on public facts only. */

import { refuseJob, reportUnder } from "../contract/addedKeys.ts";
import type { StudySetting } from "../contract/table.ts";
import { findColumn, refuseUnknown, SITE } from "../formula/columns.ts";
import { parseExpression } from "../formula/parse.ts";
import { isCall, quotedName, textOf } from "../formula/syntax.ts";
import type { Design, DesignTerm } from "../formula/types.ts";
import { type ComparedSpec, findComparisonKey } from "./keys.ts";
import { findLevels, type Levels } from "./levels.ts";

export type BuildDesign<Spec> = (spec: Spec, setting: StudySetting) => Design;

export interface FurtherModel<Spec> {
	readonly term: string;
	readonly spec: Spec;
	readonly design: Design;
}

export interface SubgroupModel<Spec> extends FurtherModel<Spec> {
	readonly levels: Levels;
	/** The labels of the effect, and of its interaction with `term`. */
	readonly effect: string;
	readonly interaction: string;
}

export interface FurtherModels<Spec> {
	readonly crude: readonly FurtherModel<Spec>[];
	readonly subgroups: readonly SubgroupModel<Spec>[];
}

/** The keys that add results to a fit and do not change it. The further models leave them out. */
const OUTPUT_KEYS = [
	"crude",
	"levelCounts",
	"subgroups",
	"proportionalHazardsTest",
	"standardize",
	"times",
	"clusterEffects",
];
/** Why each of these keys rules the comparisons out. */
const OBSTACLES = {
	impute: "the records in each level differ between the imputed copies",
	ridge: "the penalty would differ between the models",
	splitAt: "a term then has a separate effect in each period",
};

/** @throws AlthingError `job.invalid` for a key that does not fit the model */
export function planFurtherModels<Spec extends ComparedSpec>(
	spec: Spec,
	setting: StudySetting,
	buildDesign: BuildDesign<Spec>,
): FurtherModels<Spec> {
	const key = findComparisonKey(spec);
	if (key === undefined) return { crude: [], subgroups: [] };
	const design = buildDesign(spec, setting);
	checkModel(spec, key, design, setting);

	const own = Object.fromEntries(
		Object.entries(spec).filter(([name]) => !OUTPUT_KEYS.includes(name)),
	) as Spec;
	const build = (term: string, changes: Partial<ComparedSpec>): FurtherModel<Spec> => {
		const changed = { ...own, ...changes };
		return { term, spec: changed, design: buildDesign(changed, setting) };
	};
	return {
		crude: spec.crude
			? listMainTerms(design).map((term) => build(term, keepTerm(term, spec, design, setting)))
			: [],
		subgroups: planSubgroups(spec, design, setting, build),
	};
}

function checkModel(spec: ComparedSpec, key: string, design: Design, setting: StudySetting): void {
	for (const [other, reason] of Object.entries(OBSTACLES))
		if (Reflect.get(spec, other))
			throw refuseJob(
				`\`${key}\` cannot be used with \`${other}\`, because ${reason}. Remove one of the two.`,
			);
	if (!design.hasIntercept && design.time === undefined)
		throw refuseJob(
			`\`${key}\` needs a model with an intercept. Remove the \`0 +\` or \`- 1\` from the formula.`,
		);
	if (spec.crude && spec.weights !== undefined && findColumn(setting, spec.weights) === undefined)
		throw refuseJob(
			"`crude` cannot be combined with propensity weights, because the weights would adjust the single-term models too. Remove `crude`, and add an analysis without the weights.",
		);
}

function listLabels({ terms }: Design): string[] {
	return [...new Set(terms.flatMap(({ label }) => label || []))];
}

/** Returns the labels of a term's variables. An interaction has several. */
function splitLabel(label: string): string[] {
	const split = (node: ReturnType<typeof parseExpression>): string[] =>
		node.kind === "binary" && node.operator === ":" ? [node.left, node.right].flatMap(split) : [textOf(node)];
	return split(parseExpression(label, "formula"));
}

/** Returns the labels of the terms that are not interactions. */
export function listMainTerms(design: Design): string[] {
	return listLabels(design).filter((label) => splitLabel(label).length === 1);
}

/** A removed term's missing values still drop records, so every crude model has the records of the whole one. */
function keepTerm(
	term: string,
	{ formula, reference = {} }: ComparedSpec,
	design: Design,
	setting: StudySetting,
): Partial<ComparedSpec> {
	const factor = design.factors.find(({ name }) => name === term);
	const column = factor?.code === undefined ? factor?.column?.name : findTerm(design, term).columns.join();
	const isOwn = (name: string) => column !== undefined && findColumn(setting, name)?.name === column;
	return {
		formula: [formula, ...listLabels(design).filter((label) => label !== term)].join(" - "),
		reference: Object.fromEntries(Object.entries(reference).filter(([name]) => isOwn(name))),
	};
}

function planSubgroups<Spec>(
	{ formula, subgroups }: ComparedSpec,
	design: Design,
	setting: StudySetting,
	build: (term: string, changes: Partial<ComparedSpec>) => FurtherModel<Spec>,
): SubgroupModel<Spec>[] {
	if (subgroups === undefined) return [];
	const effect = readTerm(subgroups.effect, setting);
	checkEffect(effect, design);

	const terms = subgroups.by.map((text) => readTerm(text, setting));
	if (new Set(terms).size < terms.length) throw refuseJob("List each entry of `subgroups.by` once.");
	return terms.map((term) => {
		const model = reportUnder(`subgroups: with ${term}`, () =>
			build(term, { formula: `${formula} + ${effect} * ${term}` }),
		);
		const levels = findLevels(model.design, term, setting);
		if (levels === undefined)
			throw refuseJob(
				`subgroups.by: ${term} does not divide the records into levels. Name a category or a yes-no column, or write a factor such as factor(grade) or I(age >= 65).`,
			);
		checkColumns(term, effect, model.design);
		const orders = [`${effect}:${term}`, `${term}:${effect}`];
		return {
			...model,
			levels,
			effect,
			interaction: listLabels(model.design).find((one) => orders.includes(one))!,
		};
	});
}

/** Returns the label of a column's name, or of a term as a formula has it. */
function readTerm(text: string, setting: StudySetting): string {
	const column = findColumn(setting, text);
	const term = column
		? quotedName(column.name)
		: reportUnder(`subgroups: with ${text}`, () => textOf(parseExpression(text, "formula")));
	if (term !== SITE) return term;
	throw refuseJob(
		"`subgroups` cannot use site(). To compare an effect between organizations, use `kind: meta_analysis`.",
	);
}

function checkEffect(effect: string, design: Design): void {
	const main = listMainTerms(design);
	if (!main.includes(effect))
		throw refuseUnknown(`subgroups.effect: the formula has no term ${effect}.`, effect, main);
	if (isCall(parseExpression(effect, "formula"), "ns"))
		throw refuseJob("subgroups.effect: a spline has no single effect. Name a factor or a linear term.");

	const columns = findTerm(design, effect).columns;
	const other = design.terms.find(
		(one) => one.label !== effect && one.columns.some((name) => columns.includes(name)),
	);
	if (other !== undefined)
		throw refuseJob(
			`subgroups.effect: ${effect} has no single effect, because the formula also has ${other.label}. Remove that term.`,
		);
}

function checkColumns(term: string, effect: string, design: Design): void {
	const { columns } = findTerm(design, term);
	if (columns.some((name) => findTerm(design, effect).columns.includes(name)))
		throw refuseJob(`subgroups.by: ${term} is computed from the effect ${effect}. Remove it.`);
	const grouped = columns.find((name) =>
		[...design.strataColumns, design.grouping, design.errorClusters].includes(name),
	);
	if (grouped !== undefined)
		throw refuseJob(
			`subgroups.by: the formula has strata or clusters of ${grouped}, so it cannot also be a term. Remove one of the two, or fit each subgroup with \`where\`.`,
		);
}

function findTerm({ terms }: Design, label: string): DesignTerm {
	return terms.find((one) => one.label === label)!;
}
