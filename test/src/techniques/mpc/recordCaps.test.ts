import { describe, expect, it } from "vitest";
import { disclosureOf, techniqueOf } from "#src/catalog/techniques.ts";
import { DECLARED_SIZE } from "#src/jobs/commonDisclosures.ts";
import { ownPart } from "#src/techniques/homomorphic/sums/ownPart.ts";
import { SUMMED_PROGRAMS } from "#src/techniques/homomorphic/sums/specification.ts";
import { ALL_PROGRAMS } from "#src/techniques/mpc/allPrograms.ts";
import { ALL_GARBLED_PROGRAMS } from "#src/techniques/mpc/garbled/allPrograms.ts";
import { garbledProgramOf } from "#src/techniques/mpc/garbled/plan.ts";
import { planMpc, writeStage } from "#src/techniques/mpc/plan.ts";
import { recordCaps, requireWithinCaps, sizedJob } from "#src/techniques/mpc/recordCaps.ts";
import { programOf, type ResolvedMpcJob } from "#src/techniques/mpc/specification.ts";
import { NOISE } from "#src/techniques/mpc/stageCircuit.ts";
import { CAP, PRIVATE, programJob, recordsOf } from "./programJobs.ts";

function refusal(spec: ResolvedMpcJob, publicSize: number) {
	const { description } = spec.data;
	return techniqueOf(spec).unfit(spec, {
		description,
		trainingRows: publicSize - 10,
		heldOutRows: 10,
		submitted: false,
	});
}

const copies = (count: number, row: readonly number[]) => Array.from({ length: count }, () => row);
const tooMany = expect.objectContaining({ code: "mpc.many_records" });

describe("an organization refuses by its public size", () => {
	it.each([
		...ALL_PROGRAMS.map(({ name }) => [name, "secret_sharing"] as const),
		...ALL_GARBLED_PROGRAMS.flatMap(({ name }) =>
			name === "extremes" ? [] : [[name, "garbled_circuits"] as const],
		),
	])("%s with %s", (name, protocol) => {
		const spec = programJob(name, protocol);
		expect(refusal(spec, CAP)).toBeUndefined();
		const { code, reason } = refusal(spec, CAP + 1) ?? {};
		expect(code).toBe("policy.many_records");
		expect(reason).toMatch(
			/raise program\.(maximumR|r)ecordsPerSite \(now 40\).* to at least 41, or leave it out$/,
		);
	});

	it("accepts a low scored.recordsPerSite, as released job files state it", () => {
		const spec = programJob("scoring", "secret_sharing", {}, { scored: { recordsPerSite: 2 } });
		expect(refusal(spec, CAP)).toBeUndefined();
	});

	it("applies no cap where the circuit has none", () => {
		expect(refusal(programJob("extremes", "garbled_circuits"), 1e8)).toBeUndefined();
		expect(
			recordCaps(programJob("correlation", "secret_sharing", { data: { set: "t", records: 100 } })),
		).toEqual([]);
	});
});

it.each(SUMMED_PROGRAMS.map(({ name }) => name))("%s with noise runs on a dataset of any size", (name) => {
	for (const protocol of ["secret_sharing", "encrypted_sums"] as const)
		expect(refusal(programJob(name, protocol, { privacy: PRIVATE }), 1e8)).toBeUndefined();
});

it("runs an exact encrypted sum on a dataset of any size", () => {
	const spec = programJob("mean", "encrypted_sums", {}, { minimumRecords: 1 });
	expect(refusal(spec, 1e8)).toBeUndefined();
	expect(() => requireWithinCaps(spec, 1e8)).not.toThrow();
});

/** The centre of these neighbouring doubles is rounded to the lower one, a whole width below the upper one. */
const NARROW = { column: "a", bounds: [1, 1 + Number.EPSILON] };

it.each([
	["mean", NARROW],
	["variance", NARROW],
	["group_by", NARROW],
	["correlation", { columns: [NARROW, { ...NARROW, column: "b" }] }],
	["linear_regression", { target: NARROW, features: [{ ...NARROW, column: "b" }] }],
])("%s keeps its sensitivity where the centre of the bounds is rounded", (name, keys) => {
	const spec = programJob(name, "secret_sharing", { privacy: PRIVATE }, keys);
	const { circuit, vectors } = writeStage(spec, { parties: 3, contributors: 3 });
	const inputs = programOf(spec).inputs(
		spec.program,
		recordsOf([[2, 2]]),
		["products"],
		spec.data.description,
	);
	const outputs = ownPart(circuit, 0, inputs);
	for (const { name: output, sensitivity } of vectors)
		expect(Math.hypot(...outputs.get(output)!.map(Number)) / sensitivity).toBeCloseTo(1, 9);
});

it.each(SUMMED_PROGRAMS.map(({ name }) => name))(
	"%s: a record beyond the cap is counted, and moves the noised vectors within their sensitivity",
	(name) => {
		const spec = programJob(name, "secret_sharing", { privacy: PRIVATE });
		const { circuit, vectors } = writeStage(spec, { parties: 3, contributors: 3 });
		const asked = circuit.instructions.flatMap((one) =>
			one.op === "input" && !one.name.startsWith(NOISE) ? [one.name] : [],
		);
		const outputs = (rows: readonly (readonly number[])[]) =>
			ownPart(
				circuit,
				0,
				programOf(spec).inputs(spec.program, recordsOf(rows), asked, spec.data.description),
			);
		const others = copies(CAP, [0, 10]);
		const without = outputs(others);
		for (const rows of [
			[[10, 10], ...others],
			[...others, [10, 10]],
		]) {
			const withOne = outputs(rows);
			for (const { name, sensitivity } of vectors) {
				const output = name === "ends" ? "noisedEnds" : name;
				const distance = Math.hypot(
					...withOne.get(output)!.map((value, i) => Number(value - without.get(output)![i]!)),
				);
				expect(distance).toBeGreaterThan(0);
				expect(distance).toBeLessThanOrEqual(sensitivity * (1 + 1e-12));
			}
		}
	},
);

it.each([
	["logistic_regression", "secret_sharing", {}],
	["perceptron", "secret_sharing", {}],
	["scoring", "secret_sharing", { where: [{ column: "a", between: [5, 6] }] }],
	["median", "garbled_circuits", {}],
] as const)("%s fails instead of leaving out a record", (name, protocol, keys) => {
	const spec = programJob(name, protocol, {}, keys);
	const program = protocol === "garbled_circuits" ? garbledProgramOf(spec) : programOf(spec);
	const inputs = (count: number) => () =>
		program.inputs(spec.program, recordsOf(copies(count, [1, 2])), [], spec.data.description);
	expect(inputs(CAP)).not.toThrow();
	expect(inputs(CAP + 1)).toThrow(tooMany);
});

it("stops an exact job on a dataset that outgrew its cap, and reveals no count in a private one", () => {
	const exact = programJob("mean", "secret_sharing");
	expect(() => requireWithinCaps(exact, CAP)).not.toThrow();
	expect(() => requireWithinCaps(exact, CAP + 1)).toThrow(tooMany);
	expect(() =>
		requireWithinCaps(programJob("mean", "secret_sharing", { privacy: PRIVATE }), CAP + 1),
	).not.toThrow();
});

describe("a job that states no cap", () => {
	const unstated = { maximumRecordsPerSite: undefined };
	const who = { participants: 3, minimumSurvivors: 3, corruption: 0 };

	it("is sized for its largest participant, and says that sizes are declared", () => {
		const spec = programJob("linear_regression", "secret_sharing", {}, unstated);
		expect(refusal(spec, 1e9)).toBeUndefined();
		expect(disclosureOf(spec).items).toContain(DECLARED_SIZE);
		const plan = planMpc(spec, { ...who, largestSize: 1e9 });
		const sized = sizedJob(spec, plan);
		expect(() => requireWithinCaps(sized, 1e9)).not.toThrow();
		expect(() => requireWithinCaps(sized, 1e9 + 1)).toThrow(tooMany);
	});

	it("keeps a stated cap, and declares no size then", () => {
		const spec = programJob("scoring", "secret_sharing", {}, { scored: {} });
		expect(sizedJob(spec, { largestSize: 30 }).program).toMatchObject({ recordsPerSite: CAP });
		expect(disclosureOf(spec).items).not.toContain(DECLARED_SIZE);
	});

	it.each([
		["logistic_regression", "secret_sharing", 100_000],
		["median", "garbled_circuits", 65_536],
	] as const)("%s is refused above the limit of its program, which is named", (name, protocol, limit) => {
		const spec = programJob(name, protocol, {}, { recordsPerSite: undefined });
		expect(refusal(spec, limit)).toBeUndefined();
		expect(refusal(spec, limit + 1)?.reason).toContain(`at most ${limit} records`);
		expect(() => sizedJob(spec, { largestSize: limit + 1 })).toThrow(`at most ${limit} records`);
	});
});
