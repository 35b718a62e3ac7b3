/** What a formula with an outcome of three or more levels means under the public schema. */
import { refuseJob } from "../contract/addedKeys.ts";
import type { StudySetting } from "../contract/table.ts";
import { findColumn } from "../formula/columns.ts";
import { designOf } from "../formula/design.ts";
import type { Factor } from "../formula/factors.ts";
import { parseFormula } from "../formula/parse.ts";
import { invalid, textOf } from "../formula/syntax.ts";
import { MAX_PARAMETERS } from "../formula/terms.ts";
import type { Design, DesignOptions } from "../formula/types.ts";
import { factorOf } from "../formula/variables.ts";
import type { CategoricalKeys } from "./keys.ts";

export const MIN_LEVELS = 3;

export interface Outcome extends Factor {
	/** The number of its last levels that the job's order leaves out. No complete record may have one. */
	readonly unordered?: number;
}

export interface CategoricalDesign {
	readonly outcome: Outcome;
	/** Its values are indices into the outcome's levels. */
	readonly response: NonNullable<DesignOptions["response"]>;
	/** Its first term is the intercept. */
	readonly design: Design;
	/** Returns the parameters of a model with so many levels of the outcome and columns of the design. */
	countParameters(levels: number, columns: number): number;
	/** The number of parameters if every level has records. */
	readonly maxParameters: number;
	readonly errors: CategoricalKeys["errors"];
	/**
	 * Returns whether the sums give further values of a few of a group's records, given its units and all records in each
	 * occupied level. It is absent if the sums depend on the outcomes only through each level's totals of the columns.
	 */
	exposesGroup?(units: readonly number[], levelRecords: readonly number[], smallestCell: number): boolean;
}

/**
 * Compiles the left side of a formula, with its levels in the schema's order.
 * @throws AlthingError `job.invalid`
 */
export function compileOutcome(formula: string, setting: StudySetting): Factor {
	const { response } = parseFormula(formula);
	const factor = factorOf(response, setting);
	const name = factor.column?.name ?? textOf(response);
	if (factor.levels.length >= MIN_LEVELS) return { ...factor, name };
	throw invalid(
		response,
		`"${name}" has fewer than three levels. For two, use a glm analysis with the binomial family.`,
	);
}

/** Returns the level that the key `reference` gives for the outcome's column, if any. */
export function findOutcomeReference(
	{ column }: Factor,
	{ reference = {} }: CategoricalKeys,
	setting: StudySetting,
) {
	return Object.entries(reference).find(([name]) => column && findColumn(setting, name) === column)?.[1];
}

/** @throws AlthingError `job.invalid` for a bad formula or column, an offset, no intercept or too many parameters */
export function buildDesign(
	{ formula, reference, weights, errors }: CategoricalKeys,
	setting: StudySetting,
	outcome: Outcome,
	countParameters: CategoricalDesign["countParameters"],
): CategoricalDesign {
	const { name, levels, values, unordered = 0 } = outcome;
	const response = { name, bounds: [0, levels.length - 1], values } as const;
	const column = weights === undefined ? undefined : findColumn(setting, weights);
	const design = designOf(formula, setting, { response, reference, weights: column?.name });
	if (design.offset)
		throw refuseJob("This model does not support an offset. Remove offset() from the formula.");
	if (!design.hasIntercept)
		throw refuseJob("This model requires intercepts. Remove 0 or - 1 from the formula.");

	const maxParameters = countParameters(levels.length - unordered, design.terms.length);
	if (maxParameters > MAX_PARAMETERS)
		throw refuseJob(
			`With ${levels.length - unordered} levels of "${name}", the model has ${maxParameters} parameters, and the limit is ${MAX_PARAMETERS}. Remove terms or merge levels. If the outcome is a number, list the values that occur under \`levels\`.`,
		);
	return { outcome, response, design, countParameters, maxParameters, errors };
}
