import { gunzipSync } from "node:zlib";
import { describe, expect, it } from "vitest";
import type { CoxFit, Fit, GlmFit } from "#src/techniques/study/contract/answer.ts";
import { Draws } from "#src/techniques/study/imputation/draws.ts";
import { pooledTable } from "#src/techniques/study/imputation/rubin.ts";
import { KINDS } from "#src/techniques/study/job/kinds.ts";
import { waldTable } from "#src/techniques/study/regression/wald.ts";
import { type ExactRun, type FilledColumn, runExact, type Split, splitStudy } from "../harness.ts";
import { vector } from "../pooledTable.ts";
import { codesOf, type Reference } from "../regression/fitting.ts";
import { category, numeric, sequence } from "../survival/tables.ts";

const MICE = JSON.parse(String(vector("imputation.json")));
const [HEADER, ...ROWS] = String(gunzipSync(vector("imputation-pbc.csv.gz")))
	.trim()
	.split("\n")
	.map((line) => line.split(","));
const cells = (name: string) => ROWS.map((row) => row[HEADER!.indexOf(name)]!);
const numbers = (name: string) => cells(name).map((cell) => (cell === "" ? Number.NaN : Number(cell)));
const BOUNDS = { time: 5000, died: 1, age: 110, bili: 50, albumin: 10, chol: 2000, copper: 1000, stage: 4 };
const BANDS = ["low", "middle", "high"];
/** An empty cell is missing. As an unlisted value, it would form the level "other". */
const encodeBand = (cell: string) => (cell === "" ? Number.NaN : BANDS.indexOf(cell));
const PBC: FilledColumn[] = [
	...Object.entries(BOUNDS).map(([name, upper]) => numeric(name, upper, numbers(name))),
	{ name: "hepato", kind: "yes-no", values: numbers("hepato") },
	{ name: "band", kind: "category", levels: BANDS, values: cells("band").map(encodeBand) },
];
const LINEAR = { kind: "glm", family: "gaussian", formula: "albumin ~ age + chol + hepato" };

function fitted(spec: object, columns = PBC, options: Split & ExactRun = {}) {
	const { setting, tables } = splitStudy(columns, options);
	const stated = { impute: true, ...spec } as unknown as { kind: "glm" | "cox" };
	return runExact(KINDS[stated.kind].exact(stated, setting), tables, options) as GlmFit | CoxFit;
}

function expectNear({ coefficients }: Fit, { estimates, errors }: Reference) {
	expect(coefficients).toHaveLength(estimates.length);
	for (const [j, { term, estimate, standardError }] of coefficients.entries()) {
		expect(Math.abs(estimate! - estimates[j]!) / errors[j]!, term).toBeLessThan(0.35);
		expect(Math.abs(standardError! / errors[j]! - 1), term).toBeLessThan(0.15);
	}
}

describe("an imputed fit of pbc", () => {
	it("agrees with mice in a Cox model", { tags: "slow" }, () => {
		const formula = "Surv(time, died) ~ age + log(bili) + log(copper) + chol + hepato";
		const fit = fitted({ kind: "cox", formula, impute: { copies: 40 } });
		expectNear(fit, MICE.cox);
		expect(fit).toMatchObject({ records: 418, dropped: 0, events: 161 });
		expect(fit.imputation!.columns).toEqual([
			{ column: "copper", missing: 108 },
			{ column: "chol", missing: 134 },
			{ column: "hepato", missing: 106 },
		]);
		expect(fit.logLikelihood).toBeUndefined();
	});

	it("agrees with mice with a category and an auxiliary column", { tags: "slow" }, () => {
		const impute = { auxiliary: ["bili"], copies: 100 };
		expectNear(fitted({ kind: "glm", formula: "died ~ age + copper + band", impute }), MICE.logistic);
	});

	it.each([undefined, 100])("agrees with mice in a linear model, in blocks of %s", (blockUnits) => {
		expectNear(fitted({ ...LINEAR, impute: { copies: 50 } }, PBC, { blockUnits }), MICE.linear);
	});

	it("is the same every time", () => {
		const spec = { ...LINEAR, impute: { copies: 2 } };
		expect(fitted(spec)).toEqual(fitted(spec));
	});

	it("drops the few records that lack a column", () => {
		const fit = fitted({ ...LINEAR, formula: "albumin ~ chol + stage", impute: { copies: 2 } });
		expect(fit).toMatchObject({ records: 412, dropped: 6, imputation: { columns: [{ column: "chol" }] } });
		expect(codesOf(fit)).toContain("study.not_imputed");
	});

	it.each([
		[14, 418 - 14, []],
		[15, 418 - 5, ["a"]],
	])("counts %i gaps again after it drops five of their records", (gaps, records, imputed) => {
		const lacking = (name: string, source: string, count: number) =>
			numeric(name, 110, numbers(source).fill(Number.NaN, 0, count));
		const columns = [...PBC, lacking("a", "age", gaps), lacking("b", "bili", 5)];
		const fit = fitted({ ...LINEAR, formula: "albumin ~ a + b", impute: { copies: 2 } }, columns);
		expect(fit.records).toBe(records);
		expect(fit.imputation?.columns.map(({ column }) => column) ?? []).toEqual(imputed);
	});

	it.each([
		["chol + hepato", false],
		["log(chol) + I(copper / 10)", false],
		["chol + log(age)", false],
		["chol + age * bili", true],
		["chol + age + I(age^2)", true],
		["chol * age", true],
		["hepato * age", true],
		["chol + I(chol^2)", true],
		["I(log(chol) > 6)", true],
	])("warns that it lacks a term of %s: %s", (terms, isWarned) => {
		const fit = fitted({ ...LINEAR, formula: `albumin ~ ${terms}`, impute: { copies: 2, maxSweeps: 5 } });
		expect(codesOf(fit).includes("study.imputed_curve")).toBe(isWarned);
	});

	it("imputes a number with two values as a yes-no column", () => {
		const spec = { ...LINEAR, formula: "albumin ~ hepato", impute: { copies: 2 } };
		const asNumber = PBC.map((one) =>
			one.name === "hepato" ? numeric("hepato", 5, numbers("hepato")) : one,
		);
		const sums: string[] = [];
		const fit = fitted(spec, asNumber, { onSum: (name) => sums.push(name) });
		expect(sums).toContain("sweep 1, column 0, step 2");
		expect(fit.imputation).toMatchObject({ sweeps: 1, hasSettled: true });
		expect(fit.coefficients[1]!.estimate).toBeCloseTo(fitted(spec).coefficients[1]!.estimate!, 1);
	});

	it("never imputes the outcome", () => {
		const fit = fitted({ ...LINEAR, formula: "I(chol - copper) ~ copper + age", impute: { copies: 2 } });
		expect(fit.dropped).toBe(136);
	});

	it("is the plain fit if nothing is missing", () => {
		const spec = { ...LINEAR, formula: "albumin ~ age" };
		expect(fitted(spec).coefficients).toEqual(fitted({ ...spec, impute: false }).coefficients);
	});

	it("refuses a rare level before it sums any products", () => {
		const rare = category(
			"band",
			["a", "b"],
			sequence(418, Number).map((row) => (row < 9 ? "a" : "b")),
		);
		const sums: string[] = [];
		const spec = { ...LINEAR, impute: { auxiliary: ["band"] } };
		expect(() => fitted(spec, [...PBC.slice(0, -1), rare], { onSum: (name) => sums.push(name) })).toThrow(
			/level "a" of "band"/,
		);
		expect(sums.join()).not.toContain("sweep");
	});

	it("takes persons in memory only", () => {
		const spec = { ...LINEAR, impute: { copies: 2 } };
		const persons = sequence(418, (row) => Math.floor(row / 2));
		expect(fitted(spec, PBC, { persons }).errors).toBe("clustered");
		expect(() => fitted(spec, PBC, { persons, blockUnits: 50 })).toThrow(/streams this dataset/);
	});

	it.each([
		[{ impute: { auxiliary: ["age"] } }, /already has "age"/],
		[{ weights: "ipw" }, /Propensity weights/],
		[{ formula: "albumin ~ 1" }, /no column to impute/],
	])("refuses %j", (keys, message) => {
		expect(() => fitted({ ...LINEAR, ...keys })).toThrow(message);
	});

	it("is refused in a private study", () => {
		const spec = { ...LINEAR, impute: true } as { kind: "glm" };
		expect(() => KINDS.glm.private!(spec, splitStudy(PBC).setting, undefined)).toThrow(/cannot impute/);
	});
});

it("removes the bias of gaps that depend on the outcome, also where a site lacks the column", () => {
	const draws = new Draws(new Uint8Array(32));
	const x = sequence(3000, () => draws.normal());
	const y = x.map((value) => value + draws.normal());
	const gappy = x.map((value, row) =>
		row % 3 === 0 || (y[row]! > 0 && draws.uniform() < 0.6) ? Number.NaN : value,
	);
	const columns = [numeric("x", 9, gappy, -9), numeric("y", 9, y, -9)];
	const errorOf = (impute: boolean) => {
		const { estimate, standardError } = fitted({ ...LINEAR, formula: "y ~ x", impute }, columns)
			.coefficients[0]!;
		return Math.abs(estimate! / standardError!);
	};
	expect(errorOf(false)).toBeGreaterThan(8);
	expect(errorOf(true)).toBeLessThan(2.5);
});

describe("a confounder is in the imputation model", () => {
	const ROWS = 1800;
	const draws = new Draws(new Uint8Array(32));
	// The organization is the row's remainder. The middle level or organization differs, so a linear term would not do.
	const bySite = sequence(ROWS, (row) => row % 3);
	const byLevel = sequence(ROWS, (row) => Math.floor(row / 3) % 3);

	it.each([
		["glm", "y ~ x + factor(z)", byLevel, "number"],
		["glm", "y ~ x + site()", bySite, "yes-no"],
		["cox", "Surv(t, e) ~ x + strata(z)", byLevel, "number"],
		["cox", "Surv(t, e) ~ x", bySite, "number"],
	] as const)("%s %s", (kind, formula, z, type) => {
		const latent = z.map((level) => draws.normal() - 1.5 * Number(level === 1) + 0.5);
		const x = type === "number" ? latent : latent.map((value) => Number(value > 0));
		const linear = x.map((value, row) => 0.3 * value + 2 * Number(z[row] === 1) - 1);
		const times = linear.map((value) => -Math.log(draws.uniform()) / Math.exp(value));
		const others = [
			numeric(
				"y",
				20,
				linear.map((value) => value + draws.normal()),
				-20,
			),
			numeric(
				"t",
				2,
				times.map((time) => Math.min(time, 2)),
			),
			numeric(
				"e",
				1,
				times.map((time) => Number(time < 2)),
			),
			numeric("z", 2, z),
		];
		const effectOf = (values: number[]) => {
			const column: FilledColumn =
				type === "number" ? numeric("x", 9, values, -9) : { name: "x", kind: type, values };
			const { coefficients } = fitted({ kind, formula, impute: { copies: 5 } }, [...others, column]);
			return coefficients.find(({ term }) => term === "x")!;
		};
		const { estimate, standardError } = effectOf(x.map((value, row) => (row % 5 < 2 ? Number.NaN : value)));
		expect(Math.abs(estimate! - effectOf(x).estimate!) / standardError!).toBeLessThan(1.5);
	});
});

it("imputes only a factor's levels, also at an organization with few values", () => {
	const dose = sequence(300, (row) => (row % 4 === 0 ? Number.NaN : [0, 0.1, 0.5][row % 3]!));
	const columns = [
		{ ...numeric("dose", 1, dose), listed: [0, 0.1, 0.5] },
		numeric(
			"y",
			10,
			sequence(300, (row) => row % 11),
		),
	];
	const spec = { ...LINEAR, formula: "y ~ factor(dose)", impute: { copies: 2 } };
	expect(fitted(spec, columns, { siteOf: (row) => (row < 20 ? 2 : row % 2) }).records).toBe(300);
});

it("imputes from the follow-up before the horizon", () => {
	const [time, died] = [numbers("time"), numbers("died")];
	const cut = [
		numeric(
			"time",
			5000,
			time.map((days) => Math.min(days, 1000)),
		),
		numeric(
			"died",
			1,
			died.map((event, row) => (time[row]! > 1000 ? 0 : event)),
		),
		...PBC.slice(2),
	];
	const spec = { kind: "cox", formula: "Surv(time, died) ~ chol", impute: { copies: 2 } };
	expect(fitted({ ...spec, horizon: 1000 }).coefficients).toEqual(fitted(spec, cut).coefficients);
});

it("says that a common baseline's intervals were chosen", () => {
	const spec = { kind: "cox", formula: "Surv(time, died) ~ chol", baseline: "common", impute: { copies: 2 } };
	expect((fitted(spec) as CoxFit).intervals).toBeGreaterThan(5);
});

it("pools as mice does", () => {
	const { estimates, covariances, completeDegrees, expected } = MICE.pooling;
	const fits = estimates.map((beta: number[], copy: number) =>
		waldTable(["a", "b", "c", "d"], beta, covariances[copy].flat()),
	);
	for (const [j, coefficient] of pooledTable(fits, completeDegrees).coefficients.entries())
		for (const [key, value] of Object.entries<number>(expected[j]).filter(
			([key]) => key !== "pValue" || j > 0,
		))
			expect((coefficient[key as "estimate"] as number) / value, key).toBeCloseTo(1, 6);
});
