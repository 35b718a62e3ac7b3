import { describe, expect, test } from "vitest";
import { checkAnyJob, resolveSpecification } from "#src/catalog/specification.ts";
import { traitsOf } from "#src/catalog/techniques.ts";
import { verticalJobSchema } from "#src/techniques/vertical/verticalSpec.ts";
import { digitsJob } from "../techniques/training/federation.ts";

const open = { privacy: { mechanism: "none" } };

describe("what tells jobs apart", () => {
	test("of a model: whose model it is, who is asked, what a site keeps", () => {
		const plain = traitsOf(digitsJob(open));
		expect(plain).toMatchObject({ sums: "synchronous", siteState: "none" });
		expect(plain.model?.parameters()).toBe(650);
		expect([plain.contributors(9), plain.buffer?.(9)]).toEqual([9, undefined]);
		const training = { algorithm: "scaffold", rounds: 2, expectedBatch: undefined };
		const scaffold = traitsOf(digitsJob({ ...open, training, robustness: { mode: "none" } }));
		expect(scaffold).toMatchObject({ siteState: "if_summed", personalizes: false });
	});

	test("of a model: whether organizations may join between its rounds", () => {
		const isJoinable = (changes: object) => traitsOf(digitsJob({ ...open, ...changes })).joinable;
		expect(isJoinable({})).toBe(true);
		const training = { rounds: 2, expectedBatch: undefined };
		for (const robustness of [{ mode: "none" }, { mode: "norm_bound" }])
			expect(isJoinable({ robustness })).toBe(true);
		expect(isJoinable({ robustness: { mode: "reputation", attackers: 1 } })).toBe(false);
		expect(
			isJoinable({ training: { ...training, algorithm: "scaffold" }, robustness: { mode: "none" } }),
		).toBe(false);
		const gossip = { ...training, algorithm: "fedavg", schedule: "gossip" };
		expect(isJoinable({ training: gossip, robustness: undefined })).toBe(false);
	});

	test("of a query: everybody, once, and nothing is kept", () => {
		const query = checkAnyJob({
			name: "count",
			technique: "query",
			data: { set: "digits-8x8" },
			query: { kind: "count", privacy: { epsilon: 1, delta: 1e-6 } },
		});
		expect(traitsOf(resolveSpecification(query))).toMatchObject({
			sums: "synchronous",
			joinable: false,
			siteState: "none",
			recorded: { mechanism: "distributed_gaussian" },
		});
	});

	test("of columns: own parts stand, whatever becomes of a round", () => {
		const vertical = verticalJobSchema.parse({
			name: "cancer",
			technique: "vertical_learning",
			data: { set: "breast-cancer", records: 569, classes: ["benign", "malignant"] },
			model: { kind: "split_logistic_regression" },
			training: { epochs: 1 },
			privacy: { mechanism: "none" },
		});
		const traits = traitsOf(vertical);
		expect(traits).toMatchObject({ siteState: "standing", recorded: { mechanism: "none" } });
		expect(traits.model).toBeUndefined();
	});
});
