/**
 * Translates a design's expressions into the steps of derived columns (src/data/expressions), which both the node and an
 * ONNX graph can compute. A step's result is null if an operand is missing, or if the result would be infinite.
 */
import type { Step } from "#src/data/expressions/expression.ts";
import { ListedValues } from "#src/data/expressions/limits.ts";
import { StepList, type Term } from "#src/data/expressions/stepList.ts";
import type { Expression } from "../contract/modelTerms.ts";
import type { StudyColumn, StudySetting } from "../contract/table.ts";
import { findColumn, SITE } from "../formula/columns.ts";

/** A spline with 12 degrees of freedom takes about 1,400. */
const MAX_STEPS = 25_000;

const OPERATORS = {
	"+": "add",
	"-": "subtract",
	"*": "multiply",
	"/": "divide",
	"^": "power",
	"==": "equal",
	"<": "less",
	log: "ln",
	log2: "log2",
	log10: "log10",
	sqrt: "sqrt",
	exp: "exp",
	abs: "abs",
} as const;

/**
 * Returns the steps of `constant` plus the sum of each weight times its expression.
 * @param organization the peer id that `site()` stands for
 * @throws AlthingError `expression.too_large`
 */
export function compileSum(
	parts: readonly (readonly [weight: number, expression: Expression])[],
	constant: number,
	setting: StudySetting,
	organization: string,
): Step[] {
	const compiler = new Compiler(setting, organization);
	const { list } = compiler;
	const products = parts.map(([weight, part]) => list.apply("multiply", weight, compiler.compile(part)));
	return list.finish(list.sum(constant, ...products));
}

class Compiler {
	readonly list = new StepList(new ListedValues(), MAX_STEPS);
	readonly #setting: StudySetting;
	readonly #organization: string;

	constructor(setting: StudySetting, organization: string) {
		this.#setting = setting;
		this.#organization = organization;
	}

	compile(expression: Expression): Term {
		if (typeof expression === "number") return expression;
		if ("spline" in expression) return this.#spline(this.compile(expression.spline), expression);
		if ("call" in expression)
			return this.#call(
				expression.call,
				expression.of.map((one) => this.compile(one)),
			);

		const { column: name, levels } = expression;
		if (name === SITE && levels !== undefined) return levels.indexOf(this.#organization);
		const column = findColumn(this.#setting, name)!;
		const value = this.#read(column);
		return levels === undefined || column.kind === "yes-no" ? value : this.#findLevel(value, column, levels);
	}

	/** Reads a column as ../rounds/studyTable.ts does. */
	#read(column: StudyColumn): Term {
		const { list } = this;
		const code = list.column(column.name);
		const other = column.kind === "category" ? column.other : undefined;
		if (!("bounds" in column)) return list.apply("if", list.apply("less", code, 0), other ?? null, code);

		const value = "parts" in column ? list.apply("floor", code) : code;
		return column.isUnclamped ? value : this.#clamp(value, ...column.bounds);
	}

	#clamp(value: Term, low: number, high: number): Term {
		const { list } = this;
		const raised = list.apply("if", list.apply("less", value, low), low, value);
		return list.apply("if", list.apply("less", high, value), high, raised);
	}

	/** Returns the index among a factor's fitted levels. Any other value is missing, and never the reference level. */
	#findLevel(value: Term, column: StudyColumn, levels: readonly string[]): Term {
		const { list } = this;
		if (column.kind !== "category")
			return levels.reduceRight<Term>(
				(later, level, index) => list.apply("if", list.apply("equal", value, Number(level)), index, later),
				null,
			);

		if (levels === column.levels) return value;
		const indices = column.levels.map((level) => (levels.includes(level) ? levels.indexOf(level) : null));
		return list.lookup(value, [null, ...indices]);
	}

	#call(name: string, operands: readonly Term[]): Term {
		const { list } = this;
		const [a = null, b = null] = operands;
		const isTrue = (value: Term) => list.not(list.apply("equal", value, 0));
		switch (name) {
			case "!=":
				return list.not(list.apply("equal", a, b));
			case ">":
				return list.apply("less", b, a);
			case "<=":
				return list.not(list.apply("less", b, a));
			case ">=":
				return list.not(list.apply("less", a, b));
			case "&":
				return list.apply("and", isTrue(a), isTrue(b));
			case "|":
				return list.apply("or", isTrue(a), isTrue(b));
			case "is.na":
				return list.apply("isNull", a);
			case "ifelse":
				return list.apply("if", list.apply("isNull", a), null, list.apply("if", a, b, operands[2] ?? null));
			case "pmin":
			case "pmax": {
				const isFirst = name === "pmin" ? list.apply("less", a, b) : list.apply("less", b, a);
				return this.#call("ifelse", [isFirst, a, b]);
			}
			case "lookup":
				return list.lookup(a, [
					null,
					...(operands.slice(1) as number[]).map((one) => (one < 0 ? null : one)),
				]);
			case "cut":
				return this.#cut(a, operands.slice(1) as number[]);
			case "log1p":
				return list.apply("ln", list.apply("add", 1, a));
			// As in R and in the fit, a missing value is in no list.
			case "%in%":
				return operands
					.slice(1)
					.reduce<Term>((found, item) => list.apply("if", list.apply("equal", a, item), 1, found), 0);
			default:
				return list.apply(OPERATORS[name as keyof typeof OPERATORS], ...operands);
		}
	}

	/** The greatest double stands for an infinite break, which is left out because an ONNX graph may not hold it. */
	#cut(x: Term, [isRightClosed, includesEnd, ...breaks]: readonly number[]): Term {
		const passed = breaks.map((end, at): Term => {
			if (Math.abs(end) === Number.MAX_VALUE) return Number(end < 0);
			const isOuter = at === (isRightClosed ? 0 : breaks.length - 1);
			return this.#call(Boolean(isRightClosed) === Boolean(includesEnd && isOuter) ? ">=" : ">", [x, end]);
		});
		const { list } = this;
		const count = list.apply("if", list.apply("isNull", x), 0, list.sum(...passed));
		return list.lookup(count, [null, null, ...breaks.slice(1).keys(), null]);
	}

	/** Adds up what each piece has risen by x, which stays precise however unevenly the knots lie. */
	#spline(
		x: Term,
		{ knots, values }: { readonly knots: readonly number[]; readonly values: readonly number[] },
	): Term {
		const { list } = this;
		const widths = knots.slice(1).map((knot, piece) => knot - knots[piece]!);
		const slopes = widths.map((width, piece) => (values[piece + 1]! - values[piece]!) / width);
		const bends = solveBends(widths, slopes);

		const rises = widths.map((width, piece) => {
			const share = this.#clamp(list.apply("divide", list.apply("subtract", x, knots[piece]!), width), 0, 1);
			const [left, right] = [(bends[piece]! * width * width) / 6, (bends[piece + 1]! * width * width) / 6];
			const coefficients = [right - left, 3 * left, slopes[piece]! * width - 2 * left - right];
			return coefficients.reduce<Term>(
				(sum, next) => list.apply("multiply", share, sum === 0 ? next : list.sum(sum, next)),
				0,
			);
		});

		const [below, above] = [knots[0]!, knots.at(-1)!].map((knot) => list.apply("subtract", x, knot)) as [
			Term,
			Term,
		];
		const firstSlope = slopes[0]! - (widths[0]! * bends[1]!) / 6;
		const lastSlope = slopes.at(-1)! + (widths.at(-1)! * bends.at(-2)!) / 6;
		return list.sum(
			values[0]!,
			...rises,
			list.apply("multiply", firstSlope, list.apply("if", list.apply("less", below, 0), below, 0)),
			list.apply("multiply", lastSlope, list.apply("if", list.apply("less", 0, above), above, 0)),
		);
	}
}

/** Returns a natural cubic spline's second derivative at each knot, by the Thomas algorithm. */
function solveBends(widths: readonly number[], slopes: readonly number[]): number[] {
	const [factors, bends] = [[0], [0]];
	for (let knot = 1; knot < widths.length; knot++) {
		const [before, after] = [widths[knot - 1]!, widths[knot]!];
		const pivot = 2 * (before + after) - before * factors[knot - 1]!;
		factors.push(after / pivot);
		bends.push((6 * (slopes[knot]! - slopes[knot - 1]!) - before * bends[knot - 1]!) / pivot);
	}

	bends.push(0);
	for (let knot = widths.length - 1; knot > 0; knot--) bends[knot]! -= factors[knot]! * bends[knot + 1]!;
	return bends;
}
