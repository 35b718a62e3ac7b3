/**
 * Evaluates an expression column-wise. Every step runs for every row, and no loop here depends on a value.
 * The processor's arithmetic and the math library are not constant-time, but each call is bounded.
 * A row's result depends on that row alone.
 */
import { AlthingError } from "#crypto/error.ts";
import type { Expression, Operator, Step } from "./expression.ts";

/** Each step holds this many values at a time, so working memory does not grow with the number of rows. */
const BLOCK_ROWS = 512;

/** `%` loops over the bits of the quotient, so larger quotients give null. */
export const QUOTIENT_LIMIT = 2 ** 53;

/**
 * Computes an expression for each row. No value can make it fail: an undefined or infinite result is null.
 * @param columns at least `rows` codes for each of `expression.columns`, as in features/featureEncoder.ts.
 *   NaN is null, and so is an infinite code.
 * @returns one code per row, finite or NaN. A condition holds where the code is 1.
 * @throws AlthingError `expression.missing_column` if the caller omits a column or passes a short one
 */
export function evaluate(
	expression: Pick<Expression, "steps">,
	columns: ReadonlyMap<string, ArrayLike<number>>,
	rows: number,
): Float64Array {
	const { steps } = expression;
	for (const step of steps)
		if (step.op === "column" && (columns.get(step.name)?.length ?? -1) < rows)
			throw new AlthingError("expression.missing_column", `Pass every row of the column ${step.name}.`);
	const result = new Float64Array(rows);
	const values = steps.map(() => new Float64Array(Math.min(rows, BLOCK_ROWS)));
	for (let first = 0; first < rows; first += BLOCK_ROWS) {
		const block = { columns, values, first, rows: Math.min(BLOCK_ROWS, rows - first) };
		for (let at = 0; at < steps.length; at++) runStep(steps[at]!, block, values[at]!);
		result.set(values.at(-1)!.subarray(0, block.rows), first);
	}
	return result;
}

interface Block {
	readonly columns: ReadonlyMap<string, ArrayLike<number>>;
	/** The block's values of each step. */
	readonly values: readonly Float64Array[];
	readonly first: number;
	readonly rows: number;
}

function runStep(step: Step, { columns, values, first, rows }: Block, into: Float64Array): void {
	if (step.op === "constant") {
		into.fill(step.value ?? Number.NaN);
	} else if (step.op === "column") {
		const codes = columns.get(step.name)!;
		for (let row = 0; row < rows; row++) into[row] = finite(codes[first + row]!);
	} else if (step.op === "lookup") {
		const codes = values[step.args[0]]!;
		for (let row = 0; row < rows; row++) into[row] = step.table[codes[row]! + 1] ?? Number.NaN;
	} else {
		const [a = into, b = a, c = a] = step.args.map((at) => values[at]);
		for (let row = 0; row < rows; row++) into[row] = finite(compute(step.op, a[row]!, b[row]!, c[row]!));
	}
}

/**
 * Applies an operator to operands that are finite or NaN. A table of functions would box every number, and
 * this can be inlined.
 */
function compute(op: Operator, a: number, b: number, c: number): number {
	switch (op) {
		case "add":
			return a + b;
		case "subtract":
			return a - b;
		case "multiply":
			return a * b;
		case "divide":
			return a / b;
		case "floor":
			return Math.floor(a);
		case "less":
			return Number.isNaN(a - b) ? Number.NaN : +(a < b);
		case "equal":
			return Number.isNaN(a - b) ? Number.NaN : +(a === b);
		case "if":
			return a === 1 ? b : c;
		case "and":
			return a === 0 || b === 0 ? 0 : a * b;
		case "or":
			return a === 1 || b === 1 ? 1 : a + b;
		case "isNull":
			return +Number.isNaN(a);
		default:
			return computeFunction(op, a, b);
	}
}

function computeFunction(
	op: "remainder" | "power" | "abs" | "sqrt" | "exp" | "ln" | "log10" | "log2",
	a: number,
	b: number,
): number {
	if (op === "remainder") return (Math.abs(a / b) < QUOTIENT_LIMIT ? a : Number.NaN) % b;
	// NaN ** 0 is 1, so the second term brings the null back.
	if (op === "power") return a ** b + 0 * a;
	return Math[op === "ln" ? "log" : op](a);
}

/** Replaces an infinity by NaN, and -0 by 0. */
function finite(value: number): number {
	return value + (value - value);
}
