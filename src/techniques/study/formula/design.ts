import { AlthingError } from "#crypto/error.ts";
import type { RowWeights } from "../contract/analysis.ts";
import type { Expression } from "../contract/modelTerms.ts";
import type { Input } from "../contract/summed.ts";
import type { StudySetting, StudyTable } from "../contract/table.ts";
import { createRefusal } from "../findings/shared.ts";
import { combinations, type Part, productsOf } from "./contrasts.ts";
import { describeCode, type Factor, restoreOrder, withLevels } from "./factors.ts";
import { frameOf } from "./frame.ts";
import { productBounds } from "./intervals.ts";
import { type Model, modelOf } from "./model.ts";
import { isZeroOrOne } from "./numbers.ts";
import type { Computed } from "./response.ts";
import type { Bounds, Design, DesignOptions, DesignTerm, Frame } from "./types.ts";
import type { Variable } from "./variables.ts";

/**
 * Returns the design of a formula. It depends on public facts only.
 * @throws AlthingError `job.invalid` for a formula or an option that is malformed, unsupported or past a limit
 */
export function designOf(formula: string, setting: StudySetting, options: DesignOptions = {}): Design {
	const design = designFrom(modelOf(formula, setting, options));
	if (design.terms.length > 0) return design;
	throw new AlthingError("job.invalid", "The formula has no coefficient to estimate. Add a term.");
}

/**
 * Returns the design of a formula's right side, for code that serves every kind of outcome. Unless it is for survival,
 * its response is 0. It may have no columns.
 */
export function buildTermsDesign(
	formula: string,
	setting: StudySetting,
	options: DesignOptions = {},
): Design {
	const values = ({ rows }: StudyTable) => new Float64Array(rows);
	return designFrom(
		modelOf(formula, setting, { ...options, response: { name: "", bounds: [0, 0], values } }),
	);
}

function designFrom(model: Model): Design {
	const { formula, response, time, start, offset, weights, columns } = model;
	const products = productsOf(model);
	const factors = model.variables.filter((variable) => "levels" in variable);
	const strata = model.strata.map(({ name, levels }) => levels.map((level) => `${name}=${level}`));
	return {
		formula,
		terms: products.map((parts) => termOf(parts, model.variables, factors)),
		hasIntercept: products[0]?.length === 0,
		response: described(response),
		...(time && { time: described(time) }),
		...(start && { start: described(start) }),
		...(offset && { offset: described(offset) }),
		...(weights && { weights: described(weights) }),
		factors: factors.map(({ name, levels, column, code }) => ({
			name,
			levels,
			...(column && { column }),
			...(code !== undefined && { code }),
		})),
		references: factors
			.filter((factor) => hasReference(model.variables.indexOf(factor), products))
			.map(({ name, column, levels }) => ({ column: column?.name ?? name, level: levels[0]! })),
		strata: strata.length === 0 ? [] : combinations(strata).map((names) => names.join(", ")),
		strataFactors: model.strata.map((factor) => ({
			name: factor.name,
			levels: factor.levels,
			isSite: factor.isSite === true,
			indicators: factor.levels.map((_, level) => indicatorOf(factor, level)),
		})),
		strataColumns: model.strataColumns,
		grouping: model.grouping,
		errorClusters: model.errorClusters,
		usesSite: [...factors, ...model.strata].some(({ isSite }) => isSite),
		columns,
		inputs: listInputs(model),
		frame: cached((table, rowWeights) => frameOf(model, products, table, rowWeights)),
		withoutEmptyLevels(counts) {
			const variables = model.variables.map((variable) =>
				"levels" in variable ? occupied(variable, counts[factors.indexOf(variable)]!) : variable,
			);
			const isSame = variables.every((variable, index) => variable === model.variables[index]);
			return isSame ? this : designFrom({ ...model, variables });
		},
	};
}

function listInputs({ variables, strata, strataColumns, otherColumns }: Model): Input[] {
	const ofTerms = variables.map((variable): Input => {
		const { name, columns } = variable;
		if (!("levels" in variable))
			return { name, columns, values: variable.values, role: isZeroOrOne(variable) ? "counted" : undefined };
		const { values, levels, base } = restoreOrder(variable);
		return { name, columns, values, levels, base, role: "counted" };
	});
	const ofStrata = strata.flatMap(({ name, base, values }) =>
		base ? { name, columns: [base], values } : [],
	);
	const isComputed = strata.some(({ base, isSite }) => base === undefined && !isSite);
	const others = [...otherColumns, ...(isComputed ? strataColumns : [])];
	return [...ofTerms, ...ofStrata, ...others.map((name) => ({ name, columns: [name] }))];
}

function described<Described>({
	values: _,
	...rest
}: Computed<Described>): Omit<Computed<Described>, "values"> {
	return rest;
}

/** A factor has no reference if every term has a column for each of its levels. */
function hasReference(variable: number, products: readonly (readonly Part[])[]): boolean {
	const countOf = (level: number) =>
		products.flat().filter((part) => part.variable === variable && part.level === level).length;
	return countOf(0) < countOf(1);
}

function termOf(
	parts: readonly Part[],
	variables: readonly Variable[],
	factors: readonly Variable[],
): DesignTerm {
	const pieces = parts.map((part) => pieceOf(variables[part.variable]!, part, factors));
	const [first = 1, ...others] = pieces.map(({ expression }) => expression);
	return {
		name: parts.length === 0 ? "(Intercept)" : pieces.map(({ name }) => name).join(":"),
		bounds: pieces.reduce<Bounds>((product, { bounds }) => productBounds(product, bounds), [1, 1]),
		isIndicator: parts.length > 0 && pieces.every(({ isIndicator }) => isIndicator),
		levels: pieces.flatMap(({ levels }) => levels),
		columns: [...new Set(pieces.flatMap(({ columns }) => columns))],
		label: pieces.map(({ label }) => label).join(":"),
		expression: others.reduce((product, one) => ({ call: "*", of: [product, one] }), first),
	};
}

function pieceOf(variable: Variable, { level = 0, basis }: Part, factors: readonly Variable[]): DesignTerm {
	const { name, columns } = variable;
	const piece = { name, label: name, columns, levels: [], isIndicator: false };
	if ("levels" in variable)
		return {
			...piece,
			name: name + variable.levels[level],
			bounds: [0, 1],
			isIndicator: true,
			levels: [{ factor: factors.indexOf(variable), level }],
			expression: indicatorOf(variable, level),
		};

	const { bounds, expression, bases = [] } = variable;
	if (basis === undefined) return { ...piece, bounds, expression, isIndicator: isZeroOrOne(variable) };

	// R does not number the only column of a matrix.
	return {
		...piece,
		name: bases.length === 1 ? name : name + (bases.indexOf(basis) + 1),
		bounds: basis.boundsWithin(bounds),
		expression: basis.describe(expression),
	};
}

function indicatorOf(factor: Factor, level: number): Expression {
	const { levels, expression } = factor;
	if (expression === undefined) return { call: "==", of: [describeCode(factor), level] };
	return { call: "==", of: [expression, Number(["1", "TRUE"].includes(levels[level]!))] };
}

function occupied(factor: Variable & Factor, counts: ArrayLike<number>): Variable {
	const kept = [...factor.levels.keys()].filter((level) => counts[level]! > 0);
	if (kept.length === factor.levels.length) return factor;
	if (kept.length < 2) throw createRefusal("study.empty_level/one_level", { factor: factor.name });
	if (factor.isChosen && kept[0] !== 0)
		throw createRefusal("study.empty_level/reference", { factor: factor.name, level: factor.levels[0]! });
	return withLevels(factor, kept);
}

function cached(compute: Design["frame"]): Design["frame"] {
	const frames = new WeakMap<StudyTable, { weights: RowWeights | undefined; frame: Frame }[]>();
	return (table, weights) => {
		const known = frames.get(table) ?? [];
		const frame = known.find((one) => one.weights === weights)?.frame;
		if (frame !== undefined) return frame;
		// Keeping two bounds the memory, even for a caller that passes a new function each time.
		const computed = { weights, frame: compute(table, weights) };
		frames.set(table, [computed, ...known.slice(0, 1)]);
		return computed.frame;
	};
}
