/** What to write instead of a function that formulas do not have, or not in that place. */
import { CUT_FUNCTIONS, FACTOR_FUNCTIONS, FORCATS_FUNCTIONS } from "./spellings.ts";
import { invalid, type SyntaxOf } from "./syntax.ts";

const ADVICE: readonly (readonly [readonly string[], string])[] = [
	[["bs", "s", "te", "rcs", "pspline"], "Write a natural spline, as in ns(age, df = 3)."],
	[["ns", "poly"], "It produces several columns, so use it as a term, outside any calculation."],
	[["cbind"], "It is the response of a glm analysis with the binomial family."],
	[["scale"], "Write the constants explicitly, as in I((age - 60) / 10)."],
	[
		["quantile", "ntile", "cut_number", "pd.qcut", "median", "mean"],
		"Its result would depend on all records together. Look up the values in a Table 1, and write them as numbers, as in cut(age, c(0, 50, 70, Inf)).",
	],
	[
		["fct_lump", "fct_lump_min", "fct_lump_n", "fct_lump_prop"],
		'Name the levels, as in fct_other(x, keep = c("a", "b")), or give the analysis `smallLevels: merge`.',
	],
	[["recode", "case_match"], 'Write fct_collapse(x, new = c("a", "b")).'],
	[["as.integer"], "Write as.numeric(), or group the values with cut()."],
	[["interaction"], "Write a * b, or in a cox analysis strata(a, b)."],
	[["ordered", "as.ordered"], "Write factor(), which has treatment contrasts."],
	[["frailty"], "Write strata(g), which gives each group its own baseline hazard."],
	[["Q"], "Put the column's name in `backticks`."],
	[["Surv"], "It is the response of a cox analysis."],
	[["offset", "strata", "cluster"], "Add it to the right side as a term of its own."],
	[
		[...FACTOR_FUNCTIONS, ...CUT_FUNCTIONS, ...FORCATS_FUNCTIONS, "relevel", "site"],
		"It produces a factor, so use it as a term, outside any calculation.",
	],
];

export function unsupported(call: SyntaxOf<"call">): Error {
	const advice =
		ADVICE.find(([names]) => names.includes(call.name))?.[1] ??
		"Use I(), log(), log2(), log10(), log1p(), sqrt(), exp(), abs(), cut(), ifelse() or a derived column.";
	return invalid(call, `${call.name}() is not supported here. ${advice}`);
}
