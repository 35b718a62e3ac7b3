import * as fc from "fast-check";
import { expect, it } from "vitest";
import type { NoisedSum } from "#src/techniques/study/contract/analysis.ts";
import type { AnalysisKind, AnalysisSpec } from "#src/techniques/study/contract/kind.ts";
import type { StudyTable } from "#src/techniques/study/contract/table.ts";
import { coxKind } from "#src/techniques/study/cox/kind.ts";
import { glmKind } from "#src/techniques/study/glm/kind.ts";
import { sampleSize } from "#test/sampleSize.ts";
import { seededRandomForTests } from "#testnet/simulate/seededRandom.ts";
import { splitStudy } from "../harness.ts";

const SPECS = [
	{ kind: "glm", family: "binomial", formula: "event ~ x * group", weights: "w" },
	{ kind: "glm", family: "binomial", formula: "event ~ group" },
	{ kind: "glm", family: "gaussian", formula: "count ~ x + I(x^2) + I(1 / time)", ridge: 3 },
	{ kind: "glm", family: "gaussian", formula: "event ~ x + offset(w)" },
	{ kind: "glm", family: "poisson", formula: "count ~ x + group + offset(log(time))", weights: "w" },
	{ kind: "glm", family: "poisson", formula: "event ~ x" },
	{ kind: "cox", formula: "Surv(time, event) ~ x + group", weights: "w" },
	{ kind: "cox", formula: "Surv(time, event) ~ x", horizon: 2 },
] as const;

const valueWithin = (low: number, high: number) =>
	fc.oneof(fc.constantFrom(low, high, 0, 1e-9, Number.NaN), fc.double({ min: low, max: high, noNaN: true }), {
		arbitrary: fc.integer({ min: 1, max: 40 }).map((tenths) => tenths / 10),
		weight: 4,
	});
const rowArbitrary = fc.record({
	x: valueWithin(-1e6, 1e6),
	time: valueWithin(0, 1000),
	count: valueWithin(0, 1e4),
	w: valueWithin(0, 5),
	event: fc.nat(1),
	group: fc.nat(2),
	person: fc.nat(5),
});
type Row = typeof rowArbitrary extends fc.Arbitrary<infer Value> ? Value : never;

function studyOf(rows: readonly Row[], hasPersons: boolean) {
	const values = (name: keyof Row) => rows.map((row) => row[name]);
	const number = (name: keyof Row, low: number, high: number) =>
		({ name, kind: "number", bounds: [low, high], values: values(name) }) as const;
	return splitStudy(
		[
			number("x", -1e6, 1e6),
			number("time", 0, 1000),
			number("count", 0, 1e4),
			number("w", 0, 5),
			{ name: "event", kind: "yes-no", values: values("event") },
			{ name: "group", kind: "category", levels: ["a", "b", "c"], values: values("group") },
		],
		{ sites: 1, ...(hasPersons && { persons: values("person") }) },
	);
}

function vectorsOf(sum: NoisedSum, table: StudyTable): Float64Array[] {
	const write = sum.local(table);
	return Array.from(table.unitStarts.subarray(1), (end, unit) => {
		const vector = new Float64Array(sum.length);
		write(table.unitStarts[unit]!, end, vector);
		return vector;
	});
}

it.each(SPECS)("keeps units within bounds, and spends fixed shares: $formula", async (spec) => {
	const kind: AnalysisKind = spec.kind === "cox" ? coxKind : glmKind;
	const rowsArbitrary = fc.array(rowArbitrary, { minLength: 12, maxLength: 24 });
	const limitArbitrary = fc.constantFrom(undefined, 1, 3);
	const property = fc.property(rowsArbitrary, limitArbitrary, fc.nat(), (rows, rowsPerPerson, seed) => {
		const { setting, tables } = studyOf(rows, rowsPerPerson !== undefined);
		const bounds = rowsPerPerson === undefined ? undefined : { rowsPerPerson, sitesPerPerson: 1 };
		const analysis = kind.private!(spec as AnalysisSpec, setting, bounds);
		expect(analysis.shares.reduce((sum, share) => sum + share)).toBeCloseTo(1, 12);
		const random = seededRandomForTests(seed);
		const steps = analysis.steps(0.5);
		let taken = 0;
		for (let step = steps.next(); !step.done; taken++) {
			const sum = step.value;
			const vectors = vectorsOf(sum, tables[0]!);
			const longest = Math.max(...vectors.map((vector) => Math.hypot(...vector)));
			if (!(longest <= sum.bound * (1 + 1e-6) && sum.length <= analysis.maxLength))
				throw new Error(`${sum.name}: ${longest} of ${sum.bound}, ${sum.length} values`);
			// Each unit stands for 300, and other participants add totals that have nothing to do with these rows.
			const totals = new Float64Array(sum.length).map(
				(_, at) =>
					vectors.reduce((total, vector) => total + 300 * vector[at]!, 0) + 99 * sum.bound * (random() - 0.5),
			);
			step = steps.next(taken === 0 ? totals.map((total) => total + 500) : totals);
		}
		expect(taken).toBe(analysis.shares.length);
	});
	await fc.assert(property, { seed: 31, numRuns: sampleSize(15) });
});

it("writes a unit's vector from its own rows alone", async () => {
	const rows = await fc.sample(rowArbitrary, { seed: 1, numRuns: 40 });
	for (const spec of SPECS) {
		const kind: AnalysisKind = spec.kind === "cox" ? coxKind : glmKind;
		const all = studyOf(rows, true);
		const others = studyOf(
			rows.filter(({ person }) => person !== 0),
			true,
		);
		const steps = kind.private!(spec as AnalysisSpec, all.setting, {
			rowsPerPerson: 2,
			sitesPerPerson: 1,
		}).steps(1);
		for (let step = steps.next(); !step.done;) {
			const vectors = vectorsOf(step.value, all.tables[0]!);
			expect(vectorsOf(step.value, others.tables[0]!).join()).toBe(vectors.slice(1).join());
			step = steps.next(
				vectors[0]!.map((_, at) => vectors.reduce((total, one) => total + 300 * one[at]!, 0)),
			);
		}
	}
});
