import { describe, expect, it } from "vitest";
import type { GlmFit } from "#src/techniques/study/contract/answer.ts";
import { codesOf } from "../regression/fitting.ts";
import type { Table } from "../trial/trying.ts";
import { cases, fitMixed, logisticModes, type Reference, tables } from "./components.ts";

/** Some of the public tables have fewer than ten persons, or clusters of two records. */
const UNGUARDED = { smallestCell: 1 };

function findCase(table: string, formula: string): Reference {
	return cases.find((one) => one.table === table && one.spec.formula.includes(formula))!;
}

function expectLme4(fit: GlmFit, reference: Reference): void {
	const { estimates, errors, dispersion } = reference;
	expect(fit.records).toBe(reference.records);
	expect(fit.coefficients).toHaveLength(estimates.length);
	for (const [j, { term, estimate, standardError }] of fit.coefficients.entries()) {
		expect(Math.abs(estimate! - estimates[j]!) / errors[j]!, term).toBeLessThan(1e-4);
		expect(standardError! / errors[j]!, term).toBeCloseTo(1, 3);
	}
	expect(fit.logLikelihood).toBeCloseTo(reference.logLikelihood, 6);
	expect(fit.aic).toBeCloseTo(reference.aic, 5);
	expect(fit.dispersion! / dispersion).toBeCloseTo(1, 4);
	if (fit.randomIntercepts) return;

	const { components, isSingular } = fit.varianceComponents!;
	expect(isSingular).toBe(reference.isSingular);
	expect(codesOf(fit).includes("study.singular")).toBe(isSingular);
	expect(components).toHaveLength(reference.components.length);
	// lme4 orders the terms of one group in its own way.
	const unmatched = [...reference.components];
	for (const { terms, standardDeviations, correlations } of components) {
		const [{ covariance }] = unmatched.splice(
			unmatched.findIndex((one) => one.terms.join() === terms.join()),
			1,
		) as [Reference["components"][number]];
		for (const [i, one] of standardDeviations.entries())
			for (const [j, other] of standardDeviations.entries())
				expect(Math.abs(one * other * (correlations[i]![j] ?? 0) - covariance[i]![j]!)).toBeLessThan(
					1e-3 * one * other + 1e-8 * dispersion,
				);
	}
}

describe("a linear mixed model agrees with lme4", { tags: "slow" }, () => {
	it.each(cases)("$table: $spec.formula, REML $spec.reml", (reference) => {
		const steps: string[] = [];
		const onSum = (name: string) => steps.push(name);
		expectLme4(fitMixed(tables[reference.table]!, reference.spec, { ...UNGUARDED, onSum }), reference);
		expect(steps.filter((name) => name.startsWith("variances")).length).toBeLessThanOrEqual(10);
	});

	it.each([
		["pixel", "(day | id)"],
		["clinics", "(x | region) + (x | clinic)"],
		["clinics", "(1 | clinic:arm)"],
		["visits", "(1 | clinic) + (time | id)"],
	])("when %s is streamed, in 32 bits: %s", (table, formula) => {
		const reference = findCase(table, formula);
		expectLme4(fitMixed(tables[table]!, reference.spec, { ...UNGUARDED, blockUnits: 37 }), reference);
	});

	it("if a slope's column is a date in seconds", () => {
		const { sleepstudy } = tables;
		const reference = findCase("sleepstudy", "(Days | id)");
		const shifted = { ...sleepstudy!, Days: sleepstudy!.Days!.map((day) => 1.7e9 + 86400 * Number(day)) };
		const { coefficients, varianceComponents } = fitMixed(shifted, reference.spec);
		expect(86400 * coefficients[1]!.standardError!).toBeCloseTo(reference.errors[1]!, 4);
		expect(86400 * varianceComponents!.components[0]!.standardDeviations[1]!).toBeCloseTo(5.9221, 3);
	});

	it("if the clusters vary ten thousand times as much as the residuals", () => {
		const { id, Reaction, ...others } = tables.sleepstudy!;
		const spread = Reaction!.map((value, row) => Number(value) + 3e5 * Math.sin(Number(id![row]) ** 2));
		const fit = fitMixed(
			{ ...others, id: id!, Reaction: spread },
			{ formula: "Reaction ~ Days + (Days | id)" },
		);
		// In a balanced design, these do not depend on the intercepts.
		expect(Math.sqrt(fit.dispersion!)).toBeCloseTo(25.5918, 3);
		expect(fit.varianceComponents!.components[0]!.standardDeviations[1]).toBeCloseTo(5.9221, 3);
	});
});

describe("the clusters' own effects", { tags: "slow" }, () => {
	const listModes = (fit: GlmFit, group: string) =>
		fit.clusterEffects!.find((one) => one.group === group)!.clusters!;
	const expectModes = (actual: readonly (readonly number[])[], expected: number[][]) =>
		expect(actual).toEqual(expected.map((row) => row.map((mode) => expect.closeTo(mode, 4))));

	it.each(["(1 | site)", "(x | site)", "(1 | site) + (treated | clinic)"])(
		"are lme4's for organizations: %s",
		(terms) => {
			const { spec, modes } = cases.find((one) => one.spec.formula === `y ~ x + ${terms}`)!;
			const fit = fitMixed(tables.clinics!, { ...spec, clusterEffects: true });
			expect(fit.clusterEffects).toHaveLength(1);
			expectModes(
				listModes(fit, "site").map(({ estimates }) => estimates),
				modes.site!.modes,
			);
		},
	);

	it("are glmer's in a logistic model", () => {
		const fit = fitMixed(tables.clinics!, { formula: "I(y > 0) ~ x + (1 | site)", clusterEffects: true });
		expectModes(
			listModes(fit, "site").map(({ estimates }) => estimates),
			logisticModes.map((mode) => [mode]),
		);
	});

	const label = (cells: Table[string]) => cells.map((cell) => (cell === null ? null : `c${cell}`));
	const listed = {
		...tables.clinics!,
		region: label(tables.clinics!.region!),
		clinic: label(tables.clinics!.clinic!),
	};
	const { spec, modes } = findCase("clinics", "(x | region) + (x | clinic)");

	it("are lme4's for listed labels at both levels, on request", () => {
		expect(fitMixed(listed, spec)).not.toHaveProperty("clusterEffects");
		const fit = fitMixed(listed, { ...spec, clusterEffects: true }, { ...UNGUARDED, blockUnits: 200 });
		for (const group of ["region", "clinic"]) {
			const find = (name: string) =>
				listModes(fit, group).find(({ labels }) => labels[0] === `c${name}`)!.estimates;
			expectModes(modes[group]!.labels.map(find), modes[group]!.modes);
		}
	});

	it("are all withheld at a level with a small cluster", () => {
		const { clusterEffects } = fitMixed(listed, { ...spec, clusterEffects: true });
		expect(clusterEffects!.find(({ group }) => group === "clinic")).toEqual({
			group: "clinic",
			terms: ["(Intercept)", "x"],
			withheld: expect.stringContaining("fewer than 10"),
		});
	});

	it("are withheld if an organization has 9 events, but not 10", () => {
		const fitWith = (events: number) => {
			const rows = Array.from({ length: 150 }, (_, row) => row);
			const y = rows.map((row) => Number(row % 50 < [events, 20, 30][Math.floor(row / 50)]!));
			const table = { y, node: rows.map((row) => Math.floor(row / 50)) };
			return fitMixed(table, { formula: "y ~ (1 | site)", clusterEffects: true }).clusterEffects?.[0];
		};
		expect(fitWith(10)!.clusters).toHaveLength(3);
		expect(fitWith(9)).not.toHaveProperty("clusters");
	});

	it.each(["y ~ x + (1 | site)", "treated ~ x + (1 | site)", "y ~ x + (x | site)"])(
		"are neither summed nor reported unless the job asks: %s",
		(formula) => {
			const listOwnSums = (keys: object) => {
				const sums: string[] = [];
				const fit = fitMixed(tables.clinics!, { formula, ...keys }, { onSum: (name) => sums.push(name) });
				return [fit.clusterEffects, /small clusters|cluster effects/.test(sums.join())];
			};
			expect(listOwnSums({})).toEqual([undefined, false]);
			expect(listOwnSums({ clusterEffects: true })).toEqual([expect.any(Array), true]);
		},
	);
});
