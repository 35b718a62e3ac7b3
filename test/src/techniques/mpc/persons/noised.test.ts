import { describe, expect, it } from "vitest";
import { disclosureOf, techniqueOf, traitsOf } from "#src/catalog/techniques.ts";
import { MAX_SITES_PER_PERSON } from "#src/jobs/keys/privacyUnit.ts";
import { warningsIn } from "#src/jobs/results/answerWarnings.ts";
import { ownPart } from "#src/techniques/homomorphic/sums/ownPart.ts";
import { SUMMED_PROGRAMS } from "#src/techniques/homomorphic/sums/specification.ts";
import { ALL_PROGRAMS } from "#src/techniques/mpc/allPrograms.ts";
import type { ResolvedMpcJob } from "#src/techniques/mpc/specification.ts";
import { mpcWorkerTasks } from "#src/techniques/mpc/workerTasks.ts";
import { PRIVATE, programJob } from "../programJobs.ts";
import {
	circuitOf,
	inputNames,
	inputsOf,
	planOf,
	prepared,
	VISITS,
	type Visit,
	visits,
} from "./personJobs.ts";

const job = (
	name: string,
	bounds: object = {},
	keys: object = {},
	protocol: "secret_sharing" | "encrypted_sums" = "secret_sharing",
) => programJob(name, protocol, { data: VISITS, privacy: { ...PRIVATE, unit: "person", ...bounds } }, keys);
const NOISED = SUMMED_PROGRAMS.map(({ name }) => name);
const codesOf = (answer: object) => warningsIn(answer).map(({ code }) => code);

/** Two rows of each person, in one group, so that no draw differs between neighbors. */
const OTHERS = visits(40, (i) => [i % 20, i % 11, (7 * i) % 10, i % 2]);
const EXTREME = [
	visits(1000, () => [99, 1e30, 1e30, 1]),
	visits(1000, () => [99, -1e30, 1e30, 0]),
	visits(1000, (i) => [99, 1e30, -1e30, i % 2]),
	visits(1000, (i) => [99, i % 11, i % 3 === 0 ? Number.NaN : i % 7, i % 2]),
];

/** The largest shift of each noised vector by an extreme person at every allowed participant, over its sensitivity. */
async function relativeShifts(spec: ResolvedMpcJob): Promise<number[]> {
	const [plan, circuit] = [planOf(spec), circuitOf(spec)];
	const integers = async (rows: Visit[]) =>
		ownPart(circuit, 0, await inputsOf(spec, plan, inputNames(circuit), rows));
	const without = await integers(OTHERS);
	const neighbors = await Promise.all(EXTREME.map((rows) => integers([...rows, ...OTHERS])));
	return Object.keys(circuit.outputs).map((name, vector) => {
		const shifts = neighbors.map((one) =>
			Math.hypot(...one.get(name)!.map((value, i) => Number(value - without.get(name)![i]!))),
		);
		return (Math.max(...shifts) * (spec.privacy.sitesPerPerson ?? 1)) / plan.stage.noise[vector]!.sensitivity;
	});
}

describe("a person with 1,000 extreme rows moves the integers by the planned sensitivity, and no more", () => {
	const isTight = (shifts: number[]) => {
		for (const shift of shifts) expect(shift).toBeCloseTo(1, 12);
	};

	it.each(NOISED)("%s", async (name) => {
		isTight(await relativeShifts(job(name, { rowsPerPerson: 3 })));
		isTight(await relativeShifts(job(name, { rowsPerPerson: 2, sitesPerPerson: 2 }, {}, "encrypted_sums")));
	});

	it.each(["histogram", "group_by", "survival"])("%s with bounds on cells", async (name) => {
		isTight(await relativeShifts(job(name, { cellsPerPerson: 2, rowsPerCell: 3 })));
		isTight(await relativeShifts(job(name, { cellsPerPerson: 1, rowsPerCell: 3 })));
	});

	it("or the program refuses noise", { tags: "slow" }, () => {
		for (const { name } of ALL_PROGRAMS.filter((program) => !NOISED.includes(program.name)))
			expect(() => planOf(job(name))).toThrow(/differential privacy/);
	});
});

it("scales the noise with the bounds, and charges the same", () => {
	const record = planOf(programJob("histogram", "secret_sharing", { privacy: PRIVATE })).stage;
	expect(planOf(job("histogram")).stage).toEqual(record);
	const person = planOf(job("histogram", { cellsPerPerson: 4, rowsPerCell: 3, sitesPerPerson: 5 })).stage;
	expect(person!.noise[0]!.sigmaLocal / record!.noise[0]!.sigmaLocal).toBeCloseTo(2 * 3 * 5, 3);
	expect(person!.event).toEqual(record!.event);
});

it("refuses noise that doubles cannot hold, and draws the largest that it plans", async () => {
	const widest = { epsilon: 0.01, rowsPerPerson: 1024, sitesPerPerson: MAX_SITES_PER_PERSON };
	const columns = Array.from({ length: 64 }, (_, i) => ({ column: `c${i}`, bounds: [0, 1] }));
	expect(() => planOf(job("correlation", widest, { columns }))).toThrow(/noise is too large/);
	const plan = planOf(job("sum", widest));
	expect(plan.stage.noise[0]!.sigmaLocal).toBeGreaterThan(2 ** 40);
	const { result } = await mpcWorkerTasks.drawNoise({ plan } as never, { stage: 0 });
	expect(Object.values(result).map((noise) => noise.every(Number.isSafeInteger))).toEqual([true]);
});

it.each(NOISED)("%s equals the result per record if no bound takes effect", async (name) => {
	const rows = visits(3000, (i) => [i % 1000, i % 11, (i % 11) / 2 + (i % 5), i % 2]);
	const privacy = { ...PRIVATE, epsilon: 100 };
	const estimates = (answer: object) => JSON.stringify(answer).match(/"(value|coefficient)":[^,]+/g) ?? [];
	const perRecord = await prepared(programJob(name, "secret_sharing", { privacy }))(rows);
	expect(estimates(perRecord)).not.toEqual([]);
	expect(estimates(await prepared(job(name, { ...privacy, rowsPerPerson: 3 }))(rows))).toEqual(
		estimates(perRecord),
	);
});

it("uses one row of each person by default, drawn among those that match", async () => {
	const rows = visits(2000, (i) => [i % 20, i < 1960 ? 0 : 7, 0, 0]);
	const run = prepared(job("mean", { epsilon: 100 }, { where: [{ column: "a", between: [5, 10] }] }));
	const answer = await run(rows);
	expect(answer).toMatchObject({
		mean: { value: expect.closeTo(7, 4) },
		records: { value: 20 },
		person: { rowsPerPerson: 1, sitesPerPerson: 1 },
	});
	expect(codesOf(answer)).toEqual(["query.bounded_rows"]);
});

it("sums all rows of a person, and clamps their total", async () => {
	const run = prepared(job("sum", { rowsPerPerson: 2 }));
	const answer = await run(
		visits(5, () => [1, 3, 0, 0]),
		visits(5, () => [2, 9, 0, 0]),
	);
	expect(answer).toMatchObject({ sum: { value: expect.closeTo(15 + 20, 4) } });
	expect(warningsIn(answer)[0]!.message).toContain("total of a counts as at most 20");
});

it("warns of dependent rows only if a person can have several", async () => {
	expect(codesOf(await prepared(job("survival"))(OTHERS))).not.toContain("fit.dependent_rows");
	expect(codesOf(await prepared(job("survival", { rowsPerPerson: 2 }))(OTHERS))).toContain(
		"fit.dependent_rows",
	);
});

describe.each(["secret_sharing", "encrypted_sums"] as const)("the keys of %s", (protocol) => {
	it("promise and disclose privacy per person, whatever the number of rows", () => {
		const spec = job("mean", { rowsPerPerson: 3, sitesPerPerson: 2 }, {}, protocol);
		expect(traitsOf(spec).promise?.person).toEqual({ rowsPerPerson: 3, sitesPerPerson: 2 });
		expect(disclosureOf(spec).items[0]!.protection).toMatchObject({ unit: "person" });
		const own = {
			description: spec.data.description,
			trainingRows: 8,
			heldOutRows: 2,
			publicRows: 1e12,
			submitted: false,
		};
		expect(techniqueOf(spec).unfit(spec, own)).toBeUndefined();
	});

	it("are refused where they would have no effect", () => {
		expect(() => job("mean", { rowsPerCell: 2 }, {}, protocol)).toThrow(/only to statistics with cells/);
		expect(() => job("survival", { rowsPerCell: 2 }, { by: undefined }, protocol)).toThrow(/with cells/);
		expect(() => job("mean", { unit: "record", rowsPerPerson: 2 }, {}, protocol)).toThrow(
			/requires privacy.unit/,
		);
		const privacy = { mechanism: "none", unit: "person" };
		expect(() => programJob("mean", protocol, { privacy }, { minimumRecords: 1 })).toThrow(/unit/);
	});
});
