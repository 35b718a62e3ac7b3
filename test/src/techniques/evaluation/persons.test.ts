import { describe, expect, it } from "vitest";
import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import { signingKeyFromSeed } from "#crypto/primitives/identity.ts";
import { exactMetrics } from "#src/analysis/validation/exactMetrics.ts";
import { checkAnyJob, resolveSpecification } from "#src/catalog/specification.ts";
import { splitterOf } from "#src/data/split/split.ts";
import type { SumPlan } from "#src/jobs/sumRounds.ts";
import type { NoisedMetrics } from "#src/techniques/evaluation/evaluationRound.ts";
import { exactTally } from "#src/techniques/evaluation/heldOutPass.ts";
import type { TallyPasses } from "#src/techniques/evaluation/passes.ts";
import { evaluations, type ResolvedEvaluationJob } from "#src/techniques/evaluation/technique.ts";
import type { ResolvedJobSpec } from "#src/techniques/training/job/jobSpec.ts";
import { inUnits } from "../queries/contribution.ts";
import type { Person as Row } from "../queries/recordsForTests.ts";
import { VISITS, visitSource } from "../queries/visitsForTests.ts";

const who = { participants: 3, corruption: 0, minimumSurvivors: 3, largestSize: 1000 };
const sites = [signingKeyFromSeed(new Uint8Array(32)).peer];
const by = { column: "age", edges: [0, 50, 100] };
const split = { kind: "person", key: new Uint8Array(32), heldOutFraction: 0.9 } as const;
const label = { kind: "class", column: "group", classes: ["a", "b"] } as const;
const description = { ...VISITS, label: { ...label, classes: [...label.classes] } };

const job = (keys: object) =>
	resolveSpecification(checkAnyJob({ name: "visits", data: { set: "visits" }, ...keys }), description);

/** Predicts b above the age of 50. */
const model = {
	spec: job({
		technique: "federated_learning",
		model: { kind: "logistic_regression" },
		training: { algorithm: "fedsgd", rounds: 1 },
		privacy: { mechanism: "none" },
	}) as ResolvedJobSpec,
	parameters: Float32Array.of(10, 0, -5),
};

function planned(privacy: object = {}) {
	const spec = job({
		technique: "query",
		model: { kind: "trained", job: "ab", hash: "0".repeat(64) },
		evaluation: { by, sites, privacy: { epsilon: 2, delta: 1e-6, unit: "person", ...privacy } },
	}) as ResolvedEvaluationJob;
	const plan = evaluations.plan(spec, who);
	const jobPlan = evaluations.jobPlan(spec, who, plan) as SumPlan;
	const { shape, rowsPerPerson } = jobPlan.passes as TallyPasses;
	const vectorOf = async (persons: Row[][]) =>
		inUnits(
			await exactTally(await testSet(persons), { models: [model], by, shape, rowsPerPerson, site: 0 }),
			plan,
		);
	return { spec, plan, jobPlan, vectorOf };
}

async function testSet(persons: Row[][], memoryMiB = 16) {
	const source = visitSource(persons);
	const { isHeldOut } = splitterOf(split, source, description);
	const flags: boolean[] = [];
	for await (const chunk of source.chunks())
		for (let row = 0; row < chunk.rows; row++) flags.push(isHeldOut(chunk, row));
	// The source begins with everyone's first row.
	const heldOut = persons.filter((_, person) => flags[person]);
	return { source, description, split, heldOutRows: heldOut.flat().length, heldOut, grouping: { memoryMiB } };
}

const rowsOf = (count: number, row: (i: number) => [age: number, group: string]): Row[] =>
	Array.from({ length: count }, (_, i) => ({ age: row(i)[0], income: 0, group: row(i)[1] }));
const isRight = ({ age, group }: Row) => age > 50 === (group === "b");
const sum = (values: number[]) => values.reduce((a, b) => a + b, 0);
const weighted = (persons: Row[][], counts: (row: Row) => boolean) =>
	sum(persons.map((rows) => rows.filter(counts).length / rows.length));

/** The model is mostly wrong about the persons with many rows. */
const persons = Array.from({ length: 300 }, (_, p) =>
	p % 5 === 0
		? rowsOf(90, (i) => [i % 3 === 0 ? 20 : 80, "a"])
		: rowsOf(1 + (p % 3), (i) => ((p + i) % 2 === 0 ? [30, "a"] : [70, "b"])),
);

describe("an evaluation per person", () => {
	it.each([16, 0.2])(
		"weights each row by its person's rows, in %d MiB",
		{ tags: "slow" },
		async (memoryMiB) => {
			const records = await testSet(persons, memoryMiB);
			const { heldOut } = records;
			const found = await exactMetrics(records, { models: [model], by });
			expect(found.records).toBe(heldOut.length);
			expect(found.measures.accuracy?.value).toBeCloseTo(weighted(heldOut, isRight) / heldOut.length, 9);
			const old = weighted(heldOut, (row) => row.age > 50);
			const rightAndOld = weighted(heldOut, (row) => row.age > 50 && isRight(row));
			expect(found.groups?.each[1]?.measures.accuracy?.value).toBeCloseTo(rightAndOld / old, 9);
			// Only the rows of class a at age 80 outrank those of class b.
			const outranking =
				weighted(heldOut, ({ age }) => age === 80) / weighted(heldOut, ({ group }) => group === "a");
			expect(found.measures.auc?.value).toBeCloseTo(1 - outranking, 9);
		},
	);

	it("moves by at most the planned sensitivity without a person of 1,000 extreme rows", {
		tags: "slow",
	}, async () => {
		const others = persons.slice(1, 5);
		for (const privacy of [{}, { rowsPerPerson: 1 }]) {
			const { plan, vectorOf } = planned(privacy);
			const few = privacy.rowsPerPerson === undefined ? others : others.map((rows) => rows.slice(0, 1));
			const without = await vectorOf(few);
			for (const extreme of [rowsOf(1000, () => [100, "a"]), rowsOf(1000, (i) => [i % 101, "ab"[i % 2]!])]) {
				const added = await vectorOf([...few, extreme]);
				const moved = Math.hypot(...added.map((value, i) => value - without[i]!)) / plan.encoding.sensitivity;
				expect(moved).toBeLessThanOrEqual(1);
				expect(moved).toBeGreaterThan(extreme[0]!.age === 100 ? 0.9 : 0.2);
			}
		}
	});

	it("reports persons, overall and for each participant", async () => {
		const { spec, jobPlan, vectorOf } = planned();
		const { heldOut } = await testSet(persons);
		const state = encodeCanonical({ sums: Array.from(await vectorOf(persons)), survivors: 3 });
		const answer = jobPlan.answer!(state) as NoisedMetrics;
		expect(answer).toMatchObject({
			records: heldOut.length,
			person: { rowsPerPerson: 1024, sitesPerPerson: 1 },
		});
		expect(answer.sites?.each[0]?.measures.accuracy?.value).toBeCloseTo(
			weighted(heldOut, isRight) / heldOut.length,
			3,
		);
		const { result } = evaluations.present!(spec, { answer, contributors: 3, nameOf: String } as never);
		expect(result?.summary?.join()).toContain(`based on about ${heldOut.length} held-out persons`);
	});

	it("has the noise of one record, times the participants per person", () => {
		const noise = (privacy: object) =>
			planned(privacy).plan.sigmaLocal / planned(privacy).plan.unitsPerRecord;
		expect(noise({}) / noise({ unit: "record" })).toBeCloseTo(1, 1);
		expect(noise({ sitesPerPerson: 3 }) / noise({})).toBeCloseTo(3, 2);
		expect(() => noise({ unit: "record", sitesPerPerson: 3 })).toThrow(/requires privacy.unit person/);
	});
});
