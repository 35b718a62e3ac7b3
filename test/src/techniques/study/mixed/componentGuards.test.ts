import { describe, expect, it } from "vitest";
import { presentJob } from "#src/catalog/techniques.ts";
import type { Cause } from "#src/techniques/study/contract/finding.ts";
import { studyDisclosure } from "#src/techniques/study/disclosure.ts";
import { addRemedy } from "#src/techniques/study/remedies/remedies.ts";
import { tidyRows } from "../presentation/reporting.ts";
import { refusalOf } from "../regression/fitting.ts";
import { type Table, tryOn } from "../trial/trying.ts";
import { fitMixed, jobWithClusters, tables } from "./components.ts";

const noise = (row: number, seed: number) => Math.abs(Math.sin(seed + row * row) * 1e4) % 1;
const repeat = (count: number, size: number) => new Array<number>(count).fill(size);

/** Makes up clusters of these sizes, in the column `clinic` or `id`. Half of each is treated. */
function makeClusters(sizes: readonly number[], column = "clinic"): Table {
	const clusters = sizes.flatMap((size, at) => repeat(size, at));
	return {
		[column]: clusters,
		node: clusters.map((at) => at % 3),
		x: clusters.map((_, row) => noise(row, 1)),
		treated: clusters.map((_, row) => row % 2),
		y: clusters.map((at, row) => noise(row, 2) + noise(at, 3)),
	};
}

/** Returns the refusal's sentences, after checking that the sums stopped at the guards. */
function findRefusal(table: Table, formula: string): string | undefined {
	const names: string[] = [];
	const refusal = refusalOf(() => fitMixed(table, { formula }, { onSum: (name) => names.push(name) }));
	if (refusal?.code === "study.disclosive") expect(names.join()).not.toMatch(/fit|variances/);
	return refusal?.message;
}

describe("random slopes are refused", () => {
	const formula = "y ~ x + (x | clinic)";

	it("with a small cluster among 9, but not among 10", () => {
		expect(findRefusal(makeClusters([...repeat(7, 20), 5, 5]), formula)).toMatch(
			/at least 10 clusters.*is: y ~ x$/,
		);
		expect(findRefusal(makeClusters([...repeat(8, 20), 5, 5]), formula)).toBeUndefined();
	});

	it("if the small clusters have 9 records together", () => {
		expect(findRefusal(makeClusters([...repeat(10, 20), 5, 4]), formula)).toContain(
			"have at least 10 records or persons in total",
		);
	});

	it("if one cluster has 9 treated records, but not 10, and the simpler model runs", () => {
		const withTreated = (count: number) => {
			const table = makeClusters(repeat(12, 24));
			return {
				...table,
				treated: table.treated!.map((value, row) => (row < 24 ? Number(row < count) : value)),
			};
		};
		expect(findRefusal(withTreated(10), "y ~ (treated | clinic)")).toBeUndefined();
		const simpler = findRefusal(withTreated(9), "y ~ (treated | clinic)")!.split("A simpler model is: ")[1]!;
		expect(simpler).toBe("y ~ 1 + (1 | clinic)");
		expect(findRefusal(withTreated(9), simpler)).toBeUndefined();
	});

	it("if the cells are small and the slope varies in 9 clusters, but not in 10", () => {
		const varyingIn = (count: number) => {
			const table = makeClusters(repeat(15, 12));
			return { ...table, treated: table.treated!.map((value, row) => (row < 12 * count ? value : 1)) };
		};
		expect(findRefusal(varyingIn(9), "y ~ (treated | clinic)")).toContain(
			"each slope is estimated from at least 10 clusters",
		);
		expect(findRefusal(varyingIn(10), "y ~ (treated | clinic)")).toBeUndefined();
	});

	it("if an organization has a few treated records", () => {
		const table = makeClusters(repeat(3, 40));
		const treated = table.treated!.map((value, row) => (row < 40 ? Number(row < 3) : value));
		expect(findRefusal({ ...table, treated }, "y ~ (treated | site)")).toContain("random slopes of site");
	});

	it("if an organization has 9 records", () => {
		const table = makeClusters([...repeat(12, 20), 9]);
		const node = table.clinic!.map((at) => (at === 12 ? 2 : Number(at) % 2));
		expect(findRefusal({ ...table, node }, formula)).toContain("an organization has fewer than 10");
	});

	it("if a slope's own column fails the guards of a term", () => {
		const table = makeClusters(repeat(12, 20));
		const treated = table.x!.map((_, row) => Number(row < 9));
		expect(findRefusal({ ...table, treated }, "y ~ x + (treated | clinic)")).toContain("treated");
	});

	it("if 9 persons have more records than effects, but not 10", () => {
		const withThird = (count: number) => makeClusters([...repeat(count, 3), ...repeat(30, 2)], "id");
		expect(findRefusal(withThird(9), "y ~ x + (x | id)")).toContain("more than 2 complete records");
		expect(findRefusal(withThird(10), "y ~ x + (x | id)")).toBeUndefined();
	});

	it("if the slope varies for 9 persons, but not 10", () => {
		const varyingFor = (count: number) => {
			const table = makeClusters(repeat(30, 4), "id");
			return { ...table, x: table.x!.map((value, row) => (row < 4 * count ? value : noise(row >> 2, 7))) };
		};
		expect(findRefusal(varyingFor(9), "y ~ x + (x | id)")).toContain("fewer than 10 persons");
		expect(findRefusal(varyingFor(10), "y ~ x + (x | id)")).toBeUndefined();
	});

	it("if the variances are not identifiable, or no residual is left", () => {
		const table = makeClusters(repeat(12, 20));
		const treated = table.clinic!.map((at) => Number(at) % 2);
		expect(findRefusal({ ...table, treated }, "y ~ (treated | clinic)")).toContain("are not identifiable");
		const y = table.clinic!.map(
			(at, row) => noise(Number(at), 1) * Number(table.x![row]) + noise(Number(at), 2),
		);
		expect(findRefusal({ ...table, y }, formula)).toContain("no finite estimate");
	});
});

describe("two levels are refused", () => {
	const table = makeClusters(repeat(12, 20));
	const withRegions = (regionOf: (clinic: number, row: number) => number) => ({
		...table,
		region: table.clinic!.map((at, row) => regionOf(Number(at), row)),
	});

	it("if one record crosses them, unless the formula nests them", () => {
		const crossed = withRegions((clinic, row) => (row < 10 ? 3 : clinic % 6));
		expect(findRefusal(crossed, "y ~ (1 | clinic) + (1 | region)")).toMatch(/crossed.*region\/clinic/);
		expect(findRefusal(crossed, "y ~ (1 | region/clinic)")).toBeUndefined();
	});

	it("with a remedy that runs", () => {
		const crossed = withRegions((clinic, row) => (row < 10 ? 3 : clinic % 6));
		const spec = { formula: "y ~ (x | clinic) + (1 | region)" };
		const { code, facts } = refusalOf(() => fitMixed(crossed, spec))!;
		const { remedy } = addRemedy(jobWithClusters(crossed, spec), 0, { code, facts } as Cause);
		expect(remedy).toMatchObject({ formula: "y ~ 1 + (x | clinic)" });
		expect(fitMixed(crossed, remedy!).varianceComponents).toBeDefined();
	});

	it("if they have the same clusters", () => {
		expect(
			findRefusal(
				withRegions((clinic) => clinic),
				"y ~ (1 | region/clinic)",
			),
		).toContain("the same clusters");
	});

	it("if 9 persons have several inner clusters, but not 10", () => {
		const withBoth = (count: number) => {
			const persons = makeClusters(repeat(30, 4), "id");
			return {
				...persons,
				eye: persons.id!.map((id, row) => (Number(id) < count && row % 2 ? "left" : "right")),
			};
		};
		expect(findRefusal(withBoth(9), "y ~ (1 | id/eye)")).toContain("nearly the same clusters");
		expect(findRefusal(withBoth(10), "y ~ (1 | id/eye)")).toBeUndefined();
	});
});

describe("a job with random slopes or two levels", () => {
	const clinics = tables.clinics!;

	it.each([
		["treated ~ x + (x | clinic)", {}, "need the gaussian family"],
		["y ~ (1 | site/region/clinic)", {}, "at most two nested groupings"],
		["y ~ (1 | region * clinic)", {}, "Crossed effects"],
		["y ~ (1 | arm/clinic)", {}, "may span organizations"],
		["y ~ (1 | clinic:x)", {}, "cannot form groups"],
		["y ~ (1 | clinic) + (x | clinic)", {}, "(Intercept) twice"],
		["y ~ (arm || clinic)", {}, "arm is a factor"],
		["y ~ (0 | clinic)", {}, "no random effect"],
		["y ~ (offset(x) | clinic)", {}, "cannot have a random effect"],
		["y ~ x + (1 + agee | clinic)", {}, "At character 14"],
		["y ~ (arm * x + w | clinic)", {}, "28 variances and covariances, and the limit is 21"],
		["y ~ site() + (x | site)", {}, "twice"],
		["y ~ strata(region) + (x | clinic)", {}, "not together with random terms"],
		["y ~ (x | clinic) + cluster(region)", {}, "model-based standard errors only"],
		["y ~ (x | clinic)", { errors: "robust" }, "Remove `errors`"],
		["y ~ (x | clinic)", { ridge: 1 }, "Remove `ridge`"],
		["y ~ (x | clinic)", { impute: true }, "does not support imputation"],
		["y ~ (x | clinic)", { clusterEffects: true }, "public names"],
		["y ~ x", { clusterEffects: true }, "only to a model with random terms"],
	])("is refused before approval: %s %j", (formula, keys, advice) => {
		expect(() => jobWithClusters(clinics, { formula, ...keys })).toThrow(advice);
	});

	it("states what each level reveals", () => {
		const statement = (table: Table, formula: string, keys = {}) =>
			JSON.stringify(studyDisclosure(jobWithClusters(table, { formula, ...keys })));
		const nested = statement(clinics, "y ~ (1 | site) + (treated | clinic)", { clusterEffects: true });
		for (const fact of [
			"even if it is a single record",
			"are nested",
			"effects of each organization, by name",
			'"showsOwnTotals":true',
		])
			expect(nested).toContain(fact);
		expect(statement(clinics, "y ~ (1 | site)")).not.toContain("predicted random effects");
		const personal = statement(tables.visits!, "y ~ (time | id)");
		expect(personal).toContain("the totals reveal each record");
		expect(personal).not.toContain("by name");
	});

	it("drops and counts the records that lack a slope's value or a label", () => {
		const { dropped, flow } = fitMixed(clinics, { formula: "y ~ (x | clinic)", where: "w < 4" });
		const lacks = (row: number) => clinics.x![row] === null || clinics.clinic![row] === null;
		expect(dropped).toBe(clinics.y!.filter((_, row) => lacks(row)).length);
		expect(JSON.stringify(flow)).toMatch(/"x".*"clinic"/);
	});

	it("takes splines as slopes, and tests the fixed terms", { tags: "slow" }, () => {
		const fit = fitMixed(tables.visits!, { formula: "y ~ ns(time, df = 2) + (ns(time, df = 2) | id)" });
		expect(fit.varianceComponents!.components[0]!.terms).toHaveLength(3);
		expect(fit.terms).toMatchObject([{ test: { degreesOfFreedom: [2] } }]);
	});

	it("is tried with the columns of its slopes", { tags: "slow" }, async () => {
		const { node: _, clinic: __, ...records } = makeClusters(repeat(12, 20));
		const findingsOf = async (formula: string) =>
			(await tryOn(records, jobWithClusters(records, { formula }))).findings;
		expect(await findingsOf("y ~ x + (x | site)")).toEqual([]);
		expect(await findingsOf(`y ~ x + (I(x * (y != ${records.y![5]})) | site)`)).not.toEqual([]);
	});

	it("shows its variance components and its organizations' effects", () => {
		const spec = { formula: "y ~ x + (1 | site) + (x | clinic)", clusterEffects: true };
		const job = jobWithClusters(clinics, spec);
		const answer = { analyses: [fitMixed(clinics, spec)], organizations: 3, rounds: 1 };
		const answered = { answer, contributors: 3, nameOf: String };
		const { sections, methods } = presentJob(job, answered).result!;
		const [, components, effects] = sections![0]!.tables;
		expect(components!.rows.map(([group, , term]) => `${group} ${term}`)).toEqual([
			"clinic (Intercept)",
			" x",
			"site (Intercept)",
			"Residual ",
		]);
		expect(components!.rows[1]!.at(-1)).toMatch(/^-?\d\.\d\d with \(Intercept\)$/);
		expect(effects!.rows).toHaveLength(3);
		expect(methods!.join(" ")).toContain("and site (3 organizations), by restricted maximum likelihood");
		expect(tidyRows(job, answered).flat()).toEqual(
			expect.arrayContaining(["correlation", "randomEffect", "Residual"]),
		);
	});
});
