/** Shorthands for the analyses of the pinned studies. */

export const model =
	(kind: string) =>
	(formula: string, keys: object = {}) => ({ kind, formula, ...keys });
export const [glm, cox, meta, validation] = [
	model("glm"),
	model("cox"),
	model("meta_analysis"),
	model("validation"),
];
export const propensity = (name: string, formula: string, keys: object = {}) =>
	model("propensity")(formula, { name, ...keys });
export const tableOne = (columns: string[], keys: object = {}) => ({ kind: "table_one", columns, ...keys });
export const curves = (keys: object = {}) => ({ kind: "kaplan_meier", time: "days", event: "died", ...keys });
export const incidence = (keys: object = {}) =>
	curves({ kind: "cumulative_incidence", event: "cause", ...keys });

export const SURVIVAL = "Surv(days, died)";
export const POISSON = { family: "poisson" };
export const IMPUTE = { impute: { copies: 2, maxSweeps: 5 } };
