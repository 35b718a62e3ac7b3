/** The tables and results of test/vectors/study/terms.R. */
import { readFileSync } from "node:fs";
import { gunzipSync } from "node:zlib";
import { expect } from "vitest";
import type { CoxFit, Fit } from "#src/techniques/study/contract/answer.ts";
import { KINDS } from "#src/techniques/study/job/kinds.ts";
import { type ExactRun, runExact, splitStudy } from "../harness.ts";
import { numeric } from "../survival/tables.ts";

const read = (name: string) => readFileSync(new URL(`../../../../vectors/study/${name}`, import.meta.url));

type Numbers = "estimates" | "errors" | "identity" | "log" | "logLikelihoods" | "concordance";
type InR = Record<Numbers | "nonlinearity" | "curve", number[]> & { names: string[]; joint: number[][] };

export const inR: {
	bases: { knots: number[]; x: number[]; basis: number[][] }[];
	fits: Record<string, InR>;
} = JSON.parse(read("terms.json").toString());

type Bounds = Record<string, readonly [number, number]>;
export type Columns = Record<string, number[]>;

const BOUNDS = {
	heart: { start: [0, 2000], stop: [0, 2000], age: [-50, 50], year: [-1, 10] },
	cgd: { tstart: [0, 500], tstop: [0, 500], age: [0, 100], "hos.cat": [0, 3], share: [0, 2] },
	lung: {
		time: [0, 2000],
		status: [1, 2],
		age: [0, 120],
		sex: [1, 2],
		"wt.loss": [-99, 99],
		"ph.karno": [0, 100],
	},
} satisfies Record<string, Bounds>;

interface Changes {
	readonly hasPersons?: boolean;
	/** A column without bounds has the bounds 0 and 1. */
	readonly bounds?: Bounds;
	/** Returns columns that replace or join the table's own. */
	change?(columns: Columns): Columns;
}

export function tableOf(name: keyof typeof BOUNDS, { hasPersons, bounds, change }: Changes = {}) {
	const lines = gunzipSync(read(`terms.${name}.csv.gz`))
		.toString()
		.trim()
		.split("\n");
	const [header, ...rows] = lines.map((line) => line.split(","));
	const stored = Object.fromEntries(
		header!.map((column, at) => [column, rows.map((row) => Number(row[at]))]),
	);
	const ids = stored.id!;
	const columns = { ...stored, share: ids.map((id) => 0.5 + (id % 4) / 2), ...change?.(stored) };

	const filled = Object.entries(columns).map(([column, values]) => {
		const [low, high] = ({ ...BOUNDS[name], ...bounds } as Bounds)[column] ?? [0, 1];
		return numeric(column, high, values, low);
	});
	return splitStudy(filled, { siteOf: (row) => ids[row]! % 3, ...(hasPersons && { persons: ids }) });
}

type Study = ReturnType<typeof splitStudy>;

/** Fits a Cox model if the formula has `Surv`, and otherwise a GLM. */
export function fitOf({ setting, tables }: Study, formula: string, keys: object = {}, run: ExactRun = {}) {
	const name = formula.startsWith("Surv") ? "cox" : "glm";
	const spec = KINDS[name].keys.parse({ kind: name, formula, ...keys });
	return runExact(KINDS[name].exact(spec, setting), tables, run) as CoxFit;
}

export function expectAsInR({ coefficients }: Fit, name: string): void {
	const { estimates, errors } = inR.fits[name]!;
	expect(coefficients).toHaveLength(estimates.length);
	for (const [j, { estimate, standardError }] of coefficients.entries()) {
		expect(Math.abs(estimate! - estimates[j]!) / errors[j]!).toBeLessThan(1e-6);
		expect(standardError! / errors[j]!).toBeCloseTo(1, 5);
	}
}

export type Case = [name: string, table: Study, formula: string, keys: object];

/** The models of terms.R with start times. */
export const START_STOP: Case[] = [
	["heart", tableOf("heart"), "Surv(start, stop, event) ~ age + year + surgery + transplant", {}],
	[
		"heartClustered",
		tableOf("heart", { hasPersons: true }),
		"Surv(start, stop, event) ~ age * transplant + year",
		{},
	],
	["heartHorizon", tableOf("heart"), "Surv(start, stop, event) ~ age + transplant", { horizon: 60 }],
	[
		"cgd",
		tableOf("cgd", { hasPersons: true }),
		"Surv(tstart, tstop, status) ~ treat + age + factor(hos.cat)",
		{},
	],
	[
		"cgdWeighted",
		tableOf("cgd", { hasPersons: true }),
		"Surv(tstart, tstop, status) ~ treat + age + strata(inherit)",
		{ weights: "share" },
	],
];
