/** An analysis and records for each refusal after approval. */
import type { Table } from "../trial/trying.ts";

export interface RefusalCase {
	readonly key: string;
	readonly table: Table;
	/** Without `kind`, a glm. */
	readonly analysis: object;
	/** What the remedy must have. Without it, the refusal ends with the command that shows the dataset. */
	readonly remedy?: object | undefined;
	/** Given if it takes noise, streamed records or extreme values to cause the refusal. The test then starts from these facts. */
	readonly facts?: object;
}

const noise = (row: number, seed: number) => Math.abs(1e4 * Math.sin(row * 12.9898 + seed * 78.233)) % 1;
const repeat = (count: number, size: number) => new Array<number>(count).fill(size);
type Cell = Table[string][number];

function makeTable(rows: number, more: Record<string, (row: number) => Cell> = {}): Table {
	const columns: Record<string, (row: number) => Cell> = {
		node: (row) => row % 3,
		x: (row) => 10 * noise(row, 1),
		z: (row) => 10 * noise(row, 2),
		y: (row) => 10 * noise(row, 3),
		arm: (row) => Number(noise(row, 4) < 0.5),
		died: (row) => Number(noise(row, 5) < 0.5),
		days: (row) => 1 + Math.floor(900 * noise(row, 6)),
		grade: (row) => ["low", "mid", "top"][Math.floor(3 * noise(row, 7))]!,
		...more,
	};
	const entries = Object.entries(columns).map(([name, cell]) => [
		name,
		Array.from({ length: rows }, (_, row) => cell(row)),
	]);
	return Object.fromEntries(entries);
}

/** Makes clusters of these sizes, in the column `clinic`, or in `id` for persons. */
function makeClusters(
	sizes: readonly number[],
	more: Record<string, (row: number, cluster: number) => Cell> = {},
	column = "clinic",
) {
	const clusters = sizes.flatMap((size, at) => repeat(size, at));
	const columns = {
		[column]: (_: number, at: number) => at,
		node: (_: number, at: number) => at % 3,
		y: (row: number, at: number) => noise(row, 3) + noise(at, 8),
		...more,
	};
	const byRow = Object.entries(columns).map(([name, cell]) => [
		name,
		(row: number) => cell(row, clusters[row]!),
	]);
	return makeTable(clusters.length, Object.fromEntries(byRow));
}

const TABLE = makeTable(360, {
	route: (row) => (row < 7 ? "rare" : ["a", "b", "c"][Math.floor(3 * noise(row, 9))]!),
	ward: (row) => (row < 4 ? "side" : "main"),
	row: (row) => row,
	twice: (row) => 20 * noise(row, 1),
	cured: (row) => Number(noise(row, 5) >= 0.5 && row % 2 === 0),
	early: (row) => Number(row < 4),
	heavy: (row) => (row < 2 ? 1e5 : 1),
	cause: (row) => (row < 4 ? "other" : ["alive", "dead"][row % 2]!),
});
const SMALL_SITE = { ...TABLE, node: TABLE.row!.map((row) => (Number(row) < 6 ? 2 : Number(row) % 2)) };
const CLINICS = makeClusters(repeat(12, 20));
const FEW_CLINICS = makeClusters([...repeat(7, 20), 5, 5]);
const SMALL_CLINIC_SITE = makeClusters([...repeat(12, 20), 9], { node: (_, at) => (at === 12 ? 2 : at % 2) });
const ONE_CLINIC = makeClusters([60]);
const makePersons = (sizes: readonly number[], more = {}) => makeClusters(sizes, more, "id");

const glm = (formula: string, keys = {}) => ({ formula, ...keys });
const cox = (terms: string, keys = {}) => ({ kind: "cox", formula: `Surv(days, died) ~ ${terms}`, ...keys });
const aft = (terms: string) => cox(terms, { kind: "aft" });
const EXCHANGEABLE = glm("y ~ x", { correlation: "exchangeable" });
const curves = (keys = {}) => ({ kind: "kaplan_meier", time: "days", event: "died", ...keys });
const tableOne = (keys = {}) => ({ kind: "table_one", columns: ["x"], ...keys });
const multinomial = (formula: string, keys = {}) => ({ kind: "multinomial", formula, ...keys });
const ordinal = (formula: string, order: string[], keys = {}) => ({
	kind: "ordinal",
	formula,
	order,
	...keys,
});
const firstRows = (count: number) => ({ where: `row < ${count}` });
const to = (formula: string) => ({ formula });
const MERGE = { smallLevels: "merge" };
const GRADES = ["low", "mid", "top"];
const CHANGED = {};

type Row = readonly [key: string, analysis: object, remedy: object | undefined, table?: Table];

const CAUSED: readonly Row[] = [
	["disclosive/few_units", glm("y ~ x", firstRows(5)), CHANGED],
	["disclosive/few_units", glm("y ~ x"), undefined, makeTable(6)],
	["disclosive/few_events", cox("x", { horizon: 20 }), CHANGED],
	[
		"disclosive/few_degrees",
		glm("days ~ x + z", { family: "quasipoisson", ...firstRows(12) }),
		to("days ~ x"),
	],
	["disclosive/many_parameters", glm("y ~ x * z * days", firstRows(18)), to("y ~ x + z + days")],
	["disclosive/outcome_parameters", multinomial("grade ~ x * z * y", firstRows(54)), to("grade ~ x + z + y")],
	["disclosive/table_cohort", tableOne(firstRows(5)), CHANGED],
	["disclosive/curve_cohort", curves({ by: "grade", ...firstRows(15) }), CHANGED],
	["disclosive/no_site", { kind: "validation", formula: "died ~ x", ...firstRows(45) }, { kind: "glm" }],
	[
		"disclosive/few_scored",
		{ kind: "model_performance", score: "x", outcome: "y", ...firstRows(5) },
		CHANGED,
	],

	["disclosive/rare_levels", glm("died ~ x + route", { reference: { route: "b" } }), MERGE],
	["disclosive/rare_levels", cox("x * ward", { reference: { ward: "main" } }), to("Surv(days, died) ~ x")],
	["disclosive/rare_levels", ordinal("grade ~ route", GRADES), MERGE],
	["disclosive/curve_groups", curves({ by: "route" }), MERGE],
	["disclosive/curve_groups", curves({ by: "ward" }), CHANGED],
	["disclosive/curve_strata", curves({ by: "grade", strata: "route" }), CHANGED],
	[
		"disclosive/curve_persons",
		curves(),
		{ onePerPerson: { first: "days" } },
		makePersons(repeat(40, 6), { died: (_: number, at: number) => Number(at < 3) }),
	],
	["disclosive/table_group", tableOne({ by: "route" }), MERGE],
	["disclosive/curve_sites", curves({ by: "site()" }), CHANGED, SMALL_SITE],
	["disclosive/rare_combination", glm("y ~ grade * I(x > 9.5)"), to("y ~ grade + I(x > 9.5)")],
	["disclosive/near_copy", glm("y ~ I(row > 99) + I(row > 100)"), to("y ~ I(row > 99)")],
	["disclosive/rare_value", glm("y ~ x + I(z * early)"), to("y ~ x")],
	["disclosive/polynomial", glm("y ~ poly(pmax(x, 9.9), 2)"), to("y ~ pmax(x, 9.9)")],
	["disclosive/knots", glm("y ~ ns(x, 3)", firstRows(20)), to("y ~ x")],
	["empty_level/one_level", glm("y ~ x + ward", { where: "ward = 'main'" }), to("y ~ x")],
	[
		"empty_level/reference",
		glm("y ~ route", { reference: { route: "rare" }, where: "route <> 'rare'" }),
		CHANGED,
	],

	["disclosive/rare_outcome", glm("early ~ x"), undefined],
	["disclosive/rare_outcome", glm("died ~ x", firstRows(15)), CHANGED],
	[
		"disclosive/outcome_levels",
		ordinal("route ~ x", ["a", "b", "rare", "c"]),
		{ order: ["a", "b + rare", "c"] },
	],
	[
		"disclosive/outcome_levels",
		multinomial("route ~ x"),
		to('fct_collapse(route, `c + rare` = c("c", "rare")) ~ x'),
	],
	["disclosive/outcome_levels", multinomial("cause ~ x"), { kind: "glm", family: "binomial" }],
	[
		"disclosive/outcome_cells",
		multinomial("grade ~ arm + I(x > 9.5)", { errors: "robust" }),
		to("grade ~ arm"),
	],
	["outcome/constant", glm("died ~ x", { where: "died" }), CHANGED],
	["outcome/few_levels", multinomial("grade ~ x", { where: "grade <> 'top'" }), CHANGED],
	[
		"outcome/unordered_levels",
		ordinal("route ~ x", ["a", "b", "c"]),
		{ kind: "multinomial" },
		{ ...TABLE, route: TABLE.row!.map((row) => "abcd"[Number(row) % 4]!) },
	],
	["outcome/fractional", glm("y ~ x", { family: "poisson" }), { errors: "robust" }],
	["outcome/out_of_range", glm("y ~ x", { family: "binomial" }), { family: "gaussian" }],
	[
		"outcome/not_binary",
		{ kind: "validation", formula: "I(y / 10) ~ x", family: "binomial" },
		{ family: "gaussian" },
	],

	["disclosive/weights", glm("y ~ x", { weights: "heavy" }), CHANGED],
	["disclosive/curve_weights", curves({ weights: "heavy" }), CHANGED],

	["disclosive/grid_interval", cox("x", { baseline: "common", step: 10 }), { baseline: "common" }],
	[
		"disclosive/few_competing",
		{ ...cox("x"), formula: 'Surv(days, cause == "dead") ~ x', competing: ["other"] },
		CHANGED,
	],
	["disclosive/few_in_period", cox("x", { splitAt: [400, 410] }), { splitAt: [400] }],

	["disclosive/site_term", glm("y ~ x + site()"), to("y ~ x + strata(site())"), SMALL_SITE],
	[
		"disclosive/cluster_strata",
		glm("y ~ x + strata(clinic)"),
		to("y ~ x"),
		makeClusters([4, ...repeat(40, 1)]),
	],
	["disclosive/errors_small_cluster", glm("y ~ x + cluster(clinic)"), CHANGED, FEW_CLINICS],
	[
		"disclosive/errors_small_site",
		glm("y ~ arm + cluster(site())"),
		CHANGED,
		makeTable(180, { arm: (row) => Number(row < 9 || (row % 3 > 0 && row % 2 === 0)) }),
	],
	[
		"too_few_records/error_clusters",
		glm("y ~ x + cluster(clinic)"),
		to("y ~ x + strata(clinic)"),
		ONE_CLINIC,
	],

	["disclosive/random_sites", glm("y ~ x + (1 | site)"), CHANGED, SMALL_SITE],
	[
		"disclosive/random_persons",
		glm("y ~ x + (1 | id)"),
		to("y ~ x"),
		makePersons([...repeat(5, 2), ...repeat(40, 1)]),
	],
	["disclosive/random_small_site", glm("y ~ x + (1 | clinic)"), CHANGED, SMALL_CLINIC_SITE],
	["disclosive/random_small_cluster", glm("y ~ x + (1 | clinic)"), CHANGED, FEW_CLINICS],
	[
		"disclosive/random_small_clusters",
		glm("y ~ x + (1 | clinic)"),
		CHANGED,
		makeClusters([...repeat(12, 20), 4]),
	],
	["disclosive/level_small_site", glm("y ~ x + (x | clinic)"), to("y ~ x"), SMALL_CLINIC_SITE],
	["disclosive/level_small_clusters", glm("y ~ x + (x | clinic)"), to("y ~ x"), FEW_CLINICS],
	[
		"disclosive/slope_small_cells",
		glm("y ~ (arm | clinic)"),
		to("y ~ 1 + (1 | clinic)"),
		makeClusters(repeat(12, 24), { arm: (row) => (row < 24 ? Number(row < 9) : row % 2) }),
	],
	[
		"disclosive/slope_few_persons",
		glm("y ~ x + (x | id)"),
		to("y ~ x + (1 | id)"),
		makePersons(repeat(30, 4), { x: (row: number, id: number) => noise(id < 9 ? row : id, 1) }),
	],
	[
		"disclosive/levels_nearly_equal",
		glm("y ~ (1 | id/eye)"),
		CHANGED,
		makePersons(repeat(30, 4), { eye: (row: number, id: number) => (id < 9 && row % 2 ? "left" : "right") }),
	],
	[
		"too_few_records/random_sites",
		glm("y ~ x + (1 | site)"),
		to("y ~ x"),
		{
			...TABLE,
			node: TABLE.row!.map((row) => Number(Number(row) >= 300) + Number(Number(row) >= 330)),
			y: TABLE.y!.map((y, row) => (row < 300 ? y : null)),
		},
	],
	["too_few_records/random_persons", glm("y ~ x + (1 | id)"), to("y ~ x"), makePersons(repeat(45, 1))],
	["too_few_records/random_clusters", glm("y ~ x + (1 | clinic)"), to("y ~ x"), ONE_CLINIC],
	["too_few_records/level", glm("y ~ x + (x | clinic)"), to("y ~ x"), ONE_CLINIC],
	[
		"too_few_records/level_residuals",
		glm("y ~ x + (x | id)"),
		to("y ~ x + (1 | id)"),
		makePersons(repeat(40, 2)),
	],
	[
		"not_nested",
		glm("y ~ (1 | clinic) + (1 | region)"),
		CHANGED,
		makeClusters(repeat(12, 20), { region: (row, at) => (row < 10 ? 3 : at % 6) }),
	],
	["outcome/random_perfect_fit", glm("twice ~ x + (1 | site)"), to("twice ~ x")],
	[
		"collinear/random",
		glm("y ~ grade + (1 | clinic)"),
		to("y ~ grade"),
		makeClusters(repeat(3, 40), { grade: (_, at) => GRADES[at]! }),
	],
	[
		"collinear/components",
		glm("y ~ (arm | clinic)"),
		to("y ~ 1"),
		makeClusters(repeat(12, 20), { arm: (_, at) => at % 2 }),
	],
	[
		"collinear/levels",
		glm("y ~ (1 | region/clinic)"),
		CHANGED,
		makeClusters(repeat(12, 20), { region: (_, at) => at }),
	],
	[
		"not_converged/random",
		glm("y ~ x + (1 | clinic)"),
		to("y ~ x"),
		makeClusters(repeat(12, 20), { y: (_, at) => 10 * noise(at, 1) }),
	],
	[
		"not_converged/components",
		glm("y ~ x + (x | clinic)"),
		to("y ~ x"),
		makeClusters(repeat(12, 20), { y: (row, at) => noise(at, 2) * noise(row, 1) + noise(at, 3) }),
	],

	["outcome/not_counts", { kind: "event_rates", formula: "x ~ arm", personTime: "days" }, undefined],
	[
		"outcome/negative_person_time",
		{ kind: "event_rates", formula: "died ~ arm", personTime: "x - 1" },
		{ where: ["I(x - 1 >= 0)"] },
	],
	[
		"disclosive/few_followed",
		{ kind: "event_rates", formula: "died ~ arm", personTime: "days * (arm | row < 8)" },
		{ formula: "died ~ 1" },
	],
	[
		"disclosive/small_stratum",
		{ kind: "two_by_two", formula: "died ~ arm + strata(I(x < 0.4))" },
		{ kind: "glm", formula: "died ~ factor(arm) + I(x < 0.4)" },
	],

	["disclosive/few_censored", aft("x"), { kind: "cox" }, makeTable(90, { died: (row) => Number(row > 3) })],
	["outcome/zero_times", aft("x"), { where: ["I(days > 0)"] }, makeTable(90, { days: (row) => row % 45 })],
	["collinear/aft", aft("x + twice"), to("Surv(days, died) ~ x")],
	["separation/aft", aft("x + cured"), to("Surv(days, died) ~ x")],
	["disclosive/gee", EXCHANGEABLE, CHANGED, makePersons([...repeat(5, 2), ...repeat(40, 1)])],
	["too_few_records/gee", EXCHANGEABLE, CHANGED, makePersons(repeat(45, 1))],
	[
		"not_converged/gee_correlation",
		EXCHANGEABLE,
		CHANGED,
		makePersons([...repeat(30, 1), ...repeat(12, 3)], {
			y: (_: number, id: number) => (id < 30 ? noise(id, 3) : 20 * (id % 2) - 10),
		}),
	],
	["collinear/terms", glm("y ~ x + twice"), to("y ~ x")],
	["collinear/cox", cox("x + twice"), to("Surv(days, died) ~ x")],
	["collinear/outcome_levels", multinomial("grade ~ x + twice"), to("grade ~ x")],
	["collinear/knots", glm("y ~ ns(pmax(x, 9.5), 3)"), to("y ~ pmax(x, 9.5)")],
	["separation/terms", glm("died ~ x + cured"), to("died ~ x")],
	[
		"separation/sites",
		glm("died ~ x + site()"),
		to("died ~ x + strata(site())"),
		makeTable(180, { died: (row) => Number(row % 3 < 2 && noise(row, 5) < 0.5) }),
	],
	["separation/cox", cox("x + cured"), to("Surv(days, died) ~ x")],
	[
		"separation/outcome_levels",
		{ kind: "ordinal", formula: "cut(x, c(0, 3, 6, 10)) ~ z + twice" },
		to("cut(x, c(0, 3, 6, 10)) ~ z"),
	],
	["not_converged/inverse_link", glm("days ~ arm + offset(x / 10)", { family: "gamma" }), { link: "log" }],
];

const cell = { smallestCell: 10 };
const COMMON_BASELINE = cox("x", { baseline: "common" });
const IMPUTING = glm("y ~ x", { impute: true });

const ASSUMED: readonly (readonly [...Row, facts: object])[] = [
	["too_few_records/noise", glm("y ~ x", firstRows(5)), CHANGED, TABLE, {}],
	["too_noisy/few_scored", glm("y ~ x", firstRows(5)), CHANGED, TABLE, {}],
	["disclosive/far_values", glm("y ~ x + z"), to("y ~ x"), TABLE, { subject: "z", ...cell }],
	[
		"disclosive/treatment_weights",
		{ kind: "propensity", name: "ipw", formula: "arm ~ x" },
		{ estimand: "overlap" },
		TABLE,
		cell,
	],
	["disclosive/table_site", tableOne({ by: "site()" }), CHANGED, TABLE, { subject: "site()", ...cell }],
	["disclosive/chosen_interval", COMMON_BASELINE, CHANGED, TABLE, cell],
	["disclosive/few_at_risk", COMMON_BASELINE, CHANGED, TABLE, cell],
	["overflow/hazards", COMMON_BASELINE, CHANGED, TABLE, {}],
	["too_many_times/events", cox("x"), { baseline: "common" }, TABLE, { limit: 1 }],
	["too_many_times/strata", cox("x + strata(grade)"), to("Surv(days, died) ~ x"), TABLE, { limit: 1 }],
	["too_many_clusters", glm("y ~ x + (1 | clinic)"), to("y ~ x"), CLINICS, { column: "clinic", limit: 1 }],
	["not_converged/aft", aft("x"), { kind: "cox" }, TABLE, {}],
	["not_converged/gee", EXCHANGEABLE, CHANGED, makePersons(repeat(30, 3)), {}],
	["not_converged/fit", glm("died ~ x"), { ridge: 1 }, TABLE, {}],
	["not_converged/outcome_levels", ordinal("grade ~ x * z", GRADES), to("grade ~ x + z"), TABLE, {}],
	[
		"not_converged/theta",
		glm("days ~ x", { family: "negative_binomial" }),
		{ family: "quasipoisson" },
		TABLE,
		{},
	],
	["too_many_sums", glm("y ~ x + z"), to("y ~ x"), TABLE, { maxSums: 1 }],
	["failed/totals", glm("y ~ x + z"), to("y ~ x"), TABLE, {}],
	["imputed_outside", IMPUTING, CHANGED, TABLE, {}],
	["unsupported/streamed_persons", IMPUTING, CHANGED, TABLE, {}],
	...[
		"no_weights",
		"overflow/sum",
		"overflow/not_finite",
		"overflow/knots",
		"underflow/values",
		"underflow/weights",
		"underflow/times",
	].map((key) => [key, glm("y ~ x"), undefined, TABLE, {}] as const),
];

export const CASES: readonly RefusalCase[] = [...CAUSED, ...ASSUMED].map(
	([key, analysis, remedy, table = TABLE, facts]) => ({
		key: `study.${key}`,
		table,
		analysis,
		remedy,
		...(facts && { facts }),
	}),
);
