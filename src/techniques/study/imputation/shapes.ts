/** The last sum of a chain, which shows the warnings where a linear imputation model is a poor one. */
import type { ExactSum, Steps } from "../contract/analysis.ts";
import type { StudyTable } from "../contract/table.ts";
import type { Copies } from "./copies.ts";
import type { Survey, Variable } from "./survey.ts";

const SHAPE_SUMS = 4;

/** An imputed number, on the scale of its imputation. */
export interface Shape {
	readonly variable: Variable;
	/** That of the known values. It is NaN if they are all the same. */
	readonly skewness: number;
	/** The imputed values' mean minus the known ones', in the known ones' standard deviations. */
	readonly shift: number;
}

export function* measureShapes(
	{ variables, pool }: Survey,
	copiesOf: (table: StudyTable) => Copies,
): Steps<ExactSum, Shape[]> {
	const numbers = [...variables.entries()].filter(([, { missing, levels }]) => missing > 0 && !levels);
	if (numbers.length === 0) return [];

	const totals = yield {
		name: "shapes",
		length: SHAPE_SUMS * numbers.length,
		span: 64 * pool.records,
		local: (table) => Float64Array.from(numbers.flatMap(([at]) => copiesOf(table).shapeSums(at))),
	};
	return numbers.map(([, variable], at): Shape => {
		const [sum = 0, squares = 0, cubes = 0, imputed = 0] = totals.subarray(SHAPE_SUMS * at);
		const { observed, missing } = variable;
		const mean = sum / observed;
		const variance = squares / observed - mean * mean;
		const deviation = Math.sqrt(variance);
		return {
			variable,
			skewness: (cubes / observed - mean * (3 * variance + mean * mean)) / (variance * deviation),
			shift: (imputed / missing - mean) / deviation,
		};
	});
}
