/** The names under which R's packages and Python's write the same functions and constants. */

export const CUT_FUNCTIONS = ["cut", "pd.cut"] as const;
export const BRANCH_FUNCTIONS = ["ifelse", "if_else", "np.where", "case_when"] as const;
export const FACTOR_FUNCTIONS = ["factor", "as.factor", "C"] as const;
export const FORCATS_FUNCTIONS = ["fct_collapse", "fct_recode", "fct_other", "fct_relevel"] as const;

/** The parser replaces these with R's names. */
export const NUMPY_FUNCTIONS: ReadonlyMap<string, string> = new Map([
	...["log", "log2", "log10", "log1p", "sqrt", "exp", "abs"].map((name) => [`np.${name}`, name] as const),
	["np.minimum", "pmin"],
	["np.maximum", "pmax"],
	["np.isnan", "is.na"],
	["pd.isna", "is.na"],
]);

/** They are constants only in the arguments of a function that recodes, because a column can be called NA. */
export const CONSTANTS: ReadonlyMap<string, number | boolean> = new Map<string, number | boolean>([
	...["NA", "NA_character_", "NA_real_", "NA_integer_", "np.nan", "None"].map(
		(name) => [name, Number.NaN] as const,
	),
	...["Inf", "np.inf", "math.inf"].map((name) => [name, Number.POSITIVE_INFINITY] as const),
	["True", true],
	["False", false],
]);
