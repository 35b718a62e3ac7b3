import { describe, expect, it } from "vitest";
import { generateIdentitySeed, signingKeyFromSeed } from "#crypto/primitives/identity.ts";
import { disclosureOf } from "#src/catalog/techniques.ts";
import { exactItems } from "#src/jobs/disclosure.ts";
import { SUMMED_PROGRAMS } from "#src/techniques/homomorphic/sums/specification.ts";
import { ALL_PROGRAMS } from "#src/techniques/mpc/allPrograms.ts";
import { ALL_GARBLED_PROGRAMS } from "#src/techniques/mpc/garbled/allPrograms.ts";
import { writeStage } from "#src/techniques/mpc/plan.ts";
import type { ResolvedMpcJob } from "#src/techniques/mpc/specification.ts";
import { PRIVATE, programJob } from "./programJobs.ts";

const [A, B, C] = Array.from({ length: 3 }, () => signingKeyFromSeed(generateIdentitySeed()).peer);
const itemsOf = (spec: ResolvedMpcJob) =>
	Object.fromEntries(disclosureOf(spec).items.map((item) => [item.id, item]));

/** The item that must state each output of a circuit, where that is not `result`. */
const STATED_BY: Readonly<Record<string, string>> = {
	enough: "threshold_reached",
	isTold: "threshold_reached",
	isBounded: "divergence",
	right: "held_out_quality",
	tested: "held_out_quality",
	logRank: "log_rank",
	sums: "column_statistics",
	variances: "column_statistics",
};

describe("exact jobs", () => {
	it.each(ALL_PROGRAMS.map(({ name }) => name))(
		"%s states each output of its circuit, and its rounding",
		(name) => {
			const spec = programJob(name, "secret_sharing");
			const items = itemsOf(spec);
			expect(Object.keys(items)).toHaveLength(disclosureOf(spec).items.length);
			const { outputs, instructions } = writeStage(spec, { parties: 3, contributors: 3 }).circuit;
			for (const output of Object.keys(outputs))
				expect(items[STATED_BY[output.split("/")[0]!] ?? "result"]?.protection.kind, output).toBe("exact");
			expect("rounding_trace" in items).toBe(
				instructions.some((one) => one.op !== "shiftRight" && "shift" in one && one.shift > 0),
			);
		},
	);

	it.each(ALL_GARBLED_PROGRAMS.map(({ name }) => name))(
		"%s as a garbled circuit is exact and experimental",
		(name) => {
			const spec = programJob(name, "garbled_circuits");
			expect(disclosureOf(spec).status).toBe("experimental");
			expect(itemsOf(spec).result).toMatchObject({
				to: { kind: "participants" },
				protection: { kind: "exact" },
			});
		},
	);

	it("declare a threshold only where the protocol applies one", () => {
		const protection = (...job: Parameters<typeof programJob>) =>
			itemsOf(programJob(...job)).result?.protection;
		expect(protection("mean", "secret_sharing", {}, { minimumRecords: 25 })).toEqual({
			kind: "exact",
			minimumRecords: 25,
		});
		expect(protection("mean", "encrypted_sums", {}, { minimumRecords: 1 })).toEqual({ kind: "exact" });
		expect(protection("extremes", "garbled_circuits")).toEqual({ kind: "exact" });
		expect(itemsOf(programJob("mean", "secret_sharing")).others_part?.protection).toEqual({ kind: "exact" });
	});
});

it.each(SUMMED_PROGRAMS.map(({ name }) => name))("%s with differential privacy has no exact item", (name) => {
	for (const protocol of ["secret_sharing", "encrypted_sums"] as const) {
		const spec = programJob(name, protocol, { privacy: PRIVATE });
		expect(exactItems(disclosureOf(spec))).toEqual([]);
		expect(disclosureOf(spec).items.map(({ protection }) => protection)).toEqual([
			{ kind: "differential_privacy", epsilon: 1, delta: 1e-6, unit: "record" },
			{ kind: "public_size" },
		]);
	}
});

it("states that noised sums can be shifted, since only exact jobs validate their inputs", () => {
	const result = (changes: object) => itemsOf(programJob("mean", "secret_sharing", changes)).result?.what;
	expect(result({ privacy: PRIVATE })).toContain("can shift the sums");
	expect(result({})).not.toContain("can shift the sums");
});

it("states that scores reveal the model, to the recipients that have records", () => {
	const { data } = programJob("scoring", "secret_sharing");
	const items = (to?: unknown[]) =>
		itemsOf(programJob("scoring", "secret_sharing", { data: { ...data, from: [A, B] }, results: { to } }));
	expect(items().model).toMatchObject({
		to: { kind: "peers", peers: [A, B] },
		protection: { kind: "exact" },
	});
	expect(items([B, C]).model?.to).toEqual({ kind: "peers", peers: [B] });
	expect(items([B, C]).divergence?.to).toEqual({ kind: "peers", peers: [B, C] });
	expect(items([C]).model).toBeUndefined();
});

it("states the intersection of joined records to those that hold columns, whoever receives the result", () => {
	const data = { set: "t", records: 100, from: [A, B] };
	const items = itemsOf(programJob("correlation", "secret_sharing", { data, results: { to: [C] } }));
	expect(items.intersection).toMatchObject({
		to: { peers: [A, B] },
		protection: { kind: "exact", minimumRecords: 100 },
	});
	expect(items.submitter_intersection?.protection).toEqual({ kind: "exact" });
	expect(items.column_checks?.to).toEqual({ kind: "peers", peers: [C] });
	expect(items.result?.assumes).toContain("parties that submit their real records");
});

it("states the error of a dataset that outgrows its cap, in the jobs that have one", () => {
	for (const spec of [programJob("mean", "secret_sharing"), programJob("median", "garbled_circuits")])
		expect(itemsOf(spec).above_cap).toMatchObject({
			what: expect.stringContaining("more than 40 records"),
			to: { kind: "members" },
			protection: { kind: "exact" },
		});
	expect(itemsOf(programJob("extremes", "garbled_circuits")).above_cap).toBeUndefined();
});

it.each(["logistic_regression", "perceptron", "scoring"])(
	"%s states that a model of few records reveals them",
	(name) =>
		expect(itemsOf(programJob(name, "secret_sharing")).few_records?.protection).toEqual({ kind: "exact" }),
);
