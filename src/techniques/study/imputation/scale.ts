/**
 * The scale on which a number is imputed. It is the one on which the analysis uses it, because a model of x does not
 * preserve an effect of log(x) (von Hippel, 2009, "How to impute interactions, squares, and other transformed variables").
 */
import { exp, log } from "#src/statistics/elementary.ts";
import type { Expression } from "../contract/modelTerms.ts";
import type { Design } from "../formula/types.ts";

export interface Scale {
	to(value: number): number;
	/** Returns NaN if no value has this place on the scale. */
	from(scaled: number): number;
	/** Whether the model is linear in the column on this scale, without interactions. */
	readonly isLinear: boolean;
}

/** One place where a term reads the column. The number `shift` is added to the column before the function is taken. */
interface Use {
	readonly kind: "plain" | "log" | "sqrt";
	readonly shift: number;
	readonly isLinear: boolean;
}

const PLAIN: Use = { kind: "plain", shift: 0, isLinear: true };
const LOGARITHMS = ["log", "log2", "log10", "log1p"];

/** Returns the column's own scale, unless the model reads it only through one logarithm or square root. */
export function scaleOf(column: string, { terms, offset, weights, strataColumns }: Design): Scale {
	const uses = terms.flatMap(({ expression, columns }) => {
		const found = usesIn(expression, column);
		return found.length === 0 && columns.includes(column) ? [curved(PLAIN)] : found;
	});
	if (offset) uses.push(...usesIn(offset.expression, column));
	if (weights?.name === column || strataColumns.includes(column)) uses.push(curved(PLAIN));

	const first = uses[0] ?? PLAIN;
	const isShared = uses.every(({ kind, shift }) => kind === first.kind && shift === first.shift);

	const { kind, shift } = isShared ? first : PLAIN;
	const isLinear = isShared && uses.every((use) => use.isLinear);
	if (kind === "plain") return { to: (value) => value, from: (scaled) => scaled, isLinear };
	if (kind === "log")
		return { to: (value) => log(value + shift), from: (scaled) => exp(scaled) - shift, isLinear };
	return {
		to: (value) => Math.sqrt(value + shift),
		from: (scaled) => (scaled < 0 ? Number.NaN : scaled * scaled - shift),
		isLinear,
	};
}

function usesIn(expression: Expression, column: string): Use[] {
	if (typeof expression === "number") return [];
	if ("column" in expression) return expression.column === column ? [PLAIN] : [];
	if ("spline" in expression) return usesIn(expression.spline, column).map(curved);

	const { call, of } = expression;
	const shift = LOGARITHMS.includes(call) || call === "sqrt" ? shiftOf(of[0]!, column) : undefined;
	if (shift !== undefined)
		return [
			{ kind: call === "sqrt" ? "sqrt" : "log", shift: shift + Number(call === "log1p"), isLinear: true },
		];

	const uses = of.flatMap((operand) => usesIn(operand, column));
	const isLinear =
		["+", "-"].includes(call) ||
		(call === "*" && of.some(isConstant)) ||
		(call === "/" && isConstant(of[1]!));
	if (isLinear) return uses;
	// Other calls, such as comparisons, can keep a row whose logarithm is infinite.
	const keepsScale = call === "*" || (call === "^" && typeof of[1] === "number" && of[1] > 0);
	return uses.map((use) => curved(keepsScale ? use : PLAIN));
}

function curved(use: Use): Use {
	return { ...use, isLinear: false };
}

function isConstant(expression: Expression): boolean {
	return typeof expression === "number" || ("call" in expression && expression.of.every(isConstant));
}

/** Returns c if the expression is a positive multiple of the column plus c. */
function shiftOf(expression: Expression, column: string): number | undefined {
	if (typeof expression === "number" || "spline" in expression) return undefined;
	if ("column" in expression) return expression.column === column ? 0 : undefined;

	const { call, of } = expression;
	const [operand, constant] = ["+", "*"].includes(call) && typeof of[0] === "number" ? of.toReversed() : of;
	if (typeof constant !== "number" || shiftOf(operand!, column) !== 0) return undefined;
	if (["*", "/"].includes(call)) return constant > 0 ? 0 : undefined;
	const isColumn = typeof operand === "object" && "column" in operand;
	return isColumn && ["+", "-"].includes(call) ? (call === "+" ? constant : -constant) : undefined;
}
