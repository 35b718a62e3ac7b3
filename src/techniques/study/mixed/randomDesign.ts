/** The designs of a linear mixed model. All have the same rows: those with every value that the model needs. */

import { needsOf, valueIn } from "../cohort/needs.ts";
import { refuseJob } from "../contract/addedKeys.ts";
import type { RowWeights } from "../contract/analysis.ts";
import type { Need } from "../contract/kind.ts";
import { distinctBy } from "../contract/lists.ts";
import type { Input, Summed } from "../contract/summed.ts";
import type { StudySetting, StudyTable } from "../contract/table.ts";
import { callsIn } from "../formula/clusterCalls.ts";
import { findClusterColumn, findColumn } from "../formula/columns.ts";
import { designOf } from "../formula/design.ts";
import { parseFormula } from "../formula/parse.ts";
import { invalid, isCall, quotedName, textOf } from "../formula/syntax.ts";
import type { Design, DesignTerm } from "../formula/types.ts";
import { glmDesign } from "../regression/glm.ts";
import type { StatedGlm } from "../regression/keys.ts";
import { sharedFormula } from "./clusterTerm.ts";
import { countParameters } from "./componentCoordinates.ts";
import type { Grouping } from "./groupings.ts";
import { type RandomTerm, readLevels } from "./randomTerms.ts";

/** Variances and covariances. A sum's length grows with their square. */
const MAX_PARAMETERS = 21;

export interface TermDesign extends RandomTerm {
	readonly design: Design;
}

export interface LevelDesign {
	readonly grouping: Grouping;
	readonly terms: readonly TermDesign[];
}

export interface MixedDesign {
	/** Its `columns` include those of the random terms. */
	readonly fixed: Design;
	/** As in {@link readLevels}. */
	readonly levels: readonly LevelDesign[];
	readonly parameters: number;
	listNeeds(): Need[];
	/** @param describe returns the sums of one design, for the local trial */
	describeSums(describe: (design: Design) => Summed): Summed;
}

/** @throws AlthingError `job.invalid` */
export function buildMixedDesign(spec: StatedGlm, setting: StudySetting): MixedDesign {
	const fixed = glmDesign({ ...spec, formula: sharedFormula(spec.formula) }, setting);
	const levels = readLevels(spec.formula, setting).map(({ grouping, terms }) => ({
		grouping,
		terms: terms.map((term) => ({ ...term, design: designEffects(term, spec, setting) })),
	}));
	for (const level of levels) refuseRepeatedEffects(level);
	const parameters = countParameters(
		levels.map(({ terms }) => ({ blocks: terms.flatMap((term) => splitBlocks(term, term.design.terms)) })),
	);
	if (parameters > MAX_PARAMETERS)
		throw refuseJob(
			`The random terms have ${parameters} variances and covariances, and the limit is ${MAX_PARAMETERS}. Remove slopes, or make them uncorrelated with ||.`,
		);

	const grouped = [...new Set(levels.flatMap(({ grouping }) => grouping.columns.map(({ name }) => name)))];
	const labeled = grouped.filter((name) => findClusterColumn(setting, name) !== undefined);
	const response = textOf(parseFormula(spec.formula).response);
	const effects = levels.flatMap(({ terms }) => terms.map(({ design }) => design));
	const others = [
		...effects,
		...grouped
			.filter((name) => !labeled.includes(name))
			.map((name) => designOf(`${response} ~ factor(${quotedName(name)})`, setting)),
	];
	const isComplete = markCompleteRows([fixed, ...others], labeled);
	const columns = [...new Set([fixed, ...others].flatMap((design) => design.columns).concat(labeled))];
	const whole = { ...restrictRows(fixed, isComplete), columns };
	return {
		fixed: whole,
		levels: levels.map(({ grouping, terms }) => ({
			grouping,
			terms: terms.map((term) => ({ ...term, design: restrictRows(term.design, isComplete) })),
		})),
		parameters,
		listNeeds: () =>
			distinctBy(
				[
					...needsOf(fixed, setting, spec.offset),
					...others.flatMap((design) => needsOf(design, setting)),
					...labeled.map(valueIn),
				],
				({ subject, cause }) => `${cause} ${subject}`,
			),
		describeSums(describe) {
			const designs = [whole, ...others.map((design) => restrictRows(design, isComplete))];
			const sets = designs.map(describe);
			// No guard counts the levels of a column that only divides clusters, so it is an input without values.
			const inputs = [
				...sets.slice(0, 1 + effects.length).flatMap((set) => set.inputs ?? []),
				...grouped.map((name) => ({ name, columns: [name] })),
			];
			return {
				columns,
				quantities: distinctBy(
					sets.flatMap(({ quantities }) => quantities),
					({ name }) => name,
				),
				inputs: distinctBy<Input>(inputs, ({ name, values }) => `${values === undefined} ${name}`),
			};
		},
	};
}

/** Groups a term's columns into those whose effects are correlated. */
export function splitBlocks<Column extends Pick<DesignTerm, "label">>(
	{ bar }: RandomTerm,
	columns: readonly Column[],
): (readonly Column[])[] {
	return bar.operator === "|" ? [columns] : [...Map.groupBy(columns, ({ label }) => label).values()];
}

function designEffects(
	{ bar, formula }: RandomTerm,
	{ reference = {} }: StatedGlm,
	setting: StudySetting,
): Design {
	const call = callsIn(bar.left).find((node) => isCall(node, "offset", "strata", "cluster", "site"));
	if (call !== undefined)
		throw invalid(call, `${textOf(call)} cannot have a random effect. Move it out of the term.`);
	if (textOf(bar.left) === "0" || textOf(bar.left) === "-1")
		throw invalid(bar.left, "The term has no random effect. Write 1 for an intercept, or name a slope.");

	const { factors } = designOf(formula, setting);
	if (bar.operator === "||" && factors.length > 0)
		throw invalid(
			bar,
			`Uncorrelated slopes (||) support only numbers and yes-no columns, and ${factors[0]!.name} is a factor. Write | instead, or derive a yes-no column.`,
		);
	const own = Object.entries(reference).filter(([name]) =>
		factors.some(({ column }) => column !== undefined && column === findColumn(setting, name)),
	);
	return designOf(formula, setting, { reference: Object.fromEntries(own) });
}

function refuseRepeatedEffects({ grouping, terms }: LevelDesign): void {
	const seen = new Set<string>();
	for (const { bar, design } of terms)
		for (const { name } of design.terms) {
			if (seen.has(name))
				throw invalid(
					bar,
					`${grouping.name} gets the random effect ${name} twice. A term has an intercept unless it starts with 0, as in (0 + x | ${grouping.name}).`,
				);
			seen.add(name);
		}
}

/** Returns 1 for the rows that all designs keep and that have all labels, and NaN for the others. */
function markCompleteRows(designs: readonly Design[], labeled: readonly string[]): RowWeights {
	return (table: StudyTable) => {
		const counts = new Float64Array(table.rows);
		for (const design of designs) for (const row of design.frame(table).sourceRows) counts[row]!++;
		const labels = labeled.map((name) => table.values(name));
		return counts.map((count, row) =>
			count === designs.length && labels.every((codes) => Number.isFinite(codes[row])) ? 1 : Number.NaN,
		);
	};
}

/** A mixed model takes no propensity weights, so the marks take their place. */
function restrictRows(design: Design, isComplete: RowWeights): Design {
	return {
		...design,
		frame: (table) => design.frame(table, isComplete),
		withoutEmptyLevels: (counts) => restrictRows(design.withoutEmptyLevels(counts), isComplete),
	};
}
