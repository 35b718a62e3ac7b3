/** Reads a term as a change of unit or origin. */
import type { Expression } from "../contract/modelTerms.ts";

/** The value `shift + slope × variable`. A constant has no variable. */
interface Line {
	readonly variable?: Exclude<Expression, number> | undefined;
	readonly slope: number;
	readonly shift: number;
}

/** The variable is a column, or whatever else is not linear, such as `pmin(age, 90)` in `pmin(age, 90) / 10`. */
export function readLine(expression: Expression): Line {
	if (typeof expression === "number") return { slope: 0, shift: expression };
	const whole = { variable: expression, slope: 1, shift: 0 };
	if (!("call" in expression) || expression.of.length !== 2) return whole;

	const [left, right] = expression.of.map(readLine) as [Line, Line];
	if (left.variable && right.variable) return whole;
	const variable = left.variable ?? right.variable;
	switch (expression.call) {
		case "+":
			return { variable, slope: left.slope + right.slope, shift: left.shift + right.shift };
		case "-":
			return { variable, slope: left.slope - right.slope, shift: left.shift - right.shift };
		case "*":
			return {
				variable,
				slope: left.slope * right.shift + right.slope * left.shift,
				shift: left.shift * right.shift,
			};
		case "/":
			if (right.variable) return whole;
			return { variable, slope: left.slope / right.shift, shift: left.shift / right.shift };
		default:
			return whole;
	}
}
