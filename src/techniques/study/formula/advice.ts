/** What to write instead of a function that formulas do not have, or not in that place. */
import { invalid, type SyntaxOf } from "./syntax.ts";

const ADVICE: readonly (readonly [readonly string[], string])[] = [
	[["poly", "polym"], "Write powers, as in age + I(age^2), or a spline, as in ns(age, df = 3)."],
	[["bs", "s", "te", "rcs", "pspline"], "Write a natural spline, as in ns(age, df = 3)."],
	[["ns"], "It makes several columns, so use it as a term, outside any calculation."],
	[["cbind"], "Give each trial its own row, or use a 0/1 response with a column of counts as `weights`."],
	[["scale"], "Write the constants, as in I((age - 60) / 10)."],
	[["cut"], "Write comparisons, as in I(age >= 50), or group the values in a derived column."],
	[["ifelse", "pmin", "pmax"], "Multiply by a comparison, as in I(x * (x > 0)), or use a derived column."],
	[["as.numeric", "as.integer"], "Write arithmetic inside I(), as in I(1 * (age > 50))."],
	[["interaction"], "Write a:b."],
	[["ordered", "as.ordered"], "Write factor(), which has treatment contrasts."],
	[["frailty"], "Write strata(), cluster() or a fixed effect."],
	[["Q"], "Put the column's name in `backticks`."],
	[["Surv"], "It is the response of a cox analysis."],
	[["offset", "strata", "cluster"], "Add it to the right side as a term of its own."],
	[
		["factor", "as.factor", "C", "relevel", "site"],
		"It makes a factor, so use it as a term, outside any calculation.",
	],
];

export function unsupported(call: SyntaxOf<"call">): Error {
	const advice =
		ADVICE.find(([names]) => names.includes(call.name))?.[1] ??
		"Use I(), log(), log2(), log10(), log1p(), sqrt(), exp(), abs() or a derived column.";
	return invalid(call, `${call.name}() is not supported here. ${advice}`);
}
