/**
 * A function of independent uniform factors as a short sum of orthonormal polynomials, fitted by least squares: a sparse
 * polynomial chaos expansion. The square of a term's coefficient is the variance that it accounts for.
 */
import { dot } from "../../statistics/matrices.ts";

export interface Term {
	/** The degree in each factor; all 0 for the constant term. */
	readonly degrees: readonly number[];
	/** The term's value at each point. */
	readonly column: Float64Array;
}

/** Terms up to this degree are always fitted, so that a small effect gets an interval too. */
const KEPT_DEGREE = 2;
const MAX_DEGREE = 8;
const MAX_TERMS = 48;
const POINTS_PER_TERM = 5;
/** A residual below this fraction of the sum of squares is ignored. */
const NEGLIGIBLE = 1e-9;
/** Keeps the equations solvable where a resample has lost all points of some value. */
const RIDGE = 1e-9;

/** @param levels the number of values of each factor, or Infinity */
export function minPoints(levels: readonly number[]): number {
	return POINTS_PER_TERM * degreesUpTo(KEPT_DEGREE, levels).length;
}

/**
 * Selects terms, starting with the constant. Orthogonal matching pursuit adds terms while the extended
 * Bayesian information criterion improves.
 * @param points in the unit cube; a factor of n levels is constant on each n-th of its axis
 */
export function selectTerms(
	levels: readonly number[],
	points: readonly number[][],
	values: Float64Array,
): Term[] {
	const { length } = points;
	const tables = points.map((point) => point.map((place, factor) => polynomials(place, levels[factor]!)));
	const termOf = (degrees: number[]): Term => ({
		degrees,
		column: values.map((_, i) =>
			degrees.reduce((product, k, factor) => product * tables[i]![factor]![k]!, 1),
		),
	});
	const candidates = degreesUpTo(MAX_DEGREE, levels).map(termOf);
	const terms = degreesUpTo(KEPT_DEGREE, levels).map(termOf);
	const penalty = Math.log(length) + 2 * Math.log(candidates.length);
	while (terms.length + 1 <= Math.min(MAX_TERMS, length / POINTS_PER_TERM)) {
		const { residuals } = leastSquares(terms, values);
		const left = dot(residuals, residuals);
		const gains = candidates.map(({ column }) => dot(column, residuals) ** 2 / dot(column, column));
		const gain = Math.max(...gains);
		if (!(gain > (penalty * left) / length) || left <= NEGLIGIBLE * dot(values, values)) break;
		terms.push(candidates[gains.indexOf(gain)]!);
	}
	return terms;
}

/**
 * Solves least squares by the normal equations. They are close to the identity here, so elimination needs no
 * pivoting.
 * @param counts the weight of each point; 1 by default
 */
export function leastSquares(
	terms: readonly Term[],
	values: Float64Array,
	counts?: Float64Array,
): { coefficients: number[]; residuals: Float64Array } {
	const weighted = new Float64Array(values.length);
	const equations = terms.map(({ column }, row) => {
		for (let i = 0; i < weighted.length; i++) weighted[i] = column[i]! * (counts?.[i] ?? 1);
		return [
			...terms.map((other, k) => dot(weighted, other.column) + (k === row ? RIDGE : 0)),
			dot(weighted, values),
		];
	});
	for (const [k, pivot] of equations.entries())
		for (const equation of equations) {
			const factor = equation === pivot ? 0 : equation[k]! / pivot[k]!;
			for (let i = k; i < pivot.length; i++) equation[i]! -= factor * pivot[i]!;
		}
	const coefficients = equations.map((equation, k) => equation.at(-1)! / equation[k]!);
	const residuals = values.slice();
	for (const [k, { column }] of terms.entries())
		for (let i = 0; i < residuals.length; i++) residuals[i]! -= coefficients[k]! * column[i]!;
	return { coefficients, residuals };
}

/** A factor with n values only supports polynomials of degree below n. */
function degreesUpTo(total: number, [own, ...others]: readonly number[]): number[][] {
	if (own === undefined) return [[]];
	return [...Array(Math.min(total + 1, own)).keys()].flatMap((degree) =>
		degreesUpTo(total - degree, others).map((rest) => [degree, ...rest]),
	);
}

/** Returns the values of Gram's polynomials by degree. With infinitely many levels they are Legendre's. */
function polynomials(place: number, levels: number): number[] {
	const x = 2 * (Number.isFinite(levels) ? (Math.floor(place * levels) + 0.5) / levels : place) - 1;
	const link = (k: number) => Math.sqrt((k * k * (1 - (k / levels) ** 2)) / (4 * k * k - 1));
	const values = [1, x / link(1)];
	for (let k = 2; k <= MAX_DEGREE && k < levels; k++)
		values.push((x * values[k - 1]! - link(k - 1) * values[k - 2]!) / link(k));
	return values;
}
