/** Job files that ask for buckets, which this version does not have. */
import { describe, expect, it } from "vitest";
import {
	checkAnyJob,
	checkSignedJob,
	resolveSpecification,
} from "../../../../../src/catalog/specification.ts";
import { techniqueOf } from "../../../../../src/catalog/techniques.ts";
import { planJob } from "../../../catalog/jobPlan.ts";

const WHO = { participants: 9, corruption: 1, minimumSurvivors: 6 };

const file = (robustness: object, rest: object = {}) => ({
	name: "in-buckets",
	technique: "federated_learning",
	data: { set: "digits-8x8" },
	model: { kind: "softmax_regression" },
	training: { algorithm: "fedavg", rounds: 4 },
	privacy: { mechanism: "none" },
	robustness: { mode: "bucketed", attackers: 2, bucketSize: 3, clientMomentum: 0.5, ...robustness },
	...rest,
});

describe("robustness.mode bucketed", () => {
	it.each(["coordinate_median", "trimmed_mean"])("is proposed as %s on shares, and says so", (rule) => {
		const notes: string[] = [];
		const spec = checkAnyJob(file({ rule }), (note) => notes.push(note));
		const robustness = { mode: "secret_sharing", rule, attackers: 2, clientMomentum: 0.5 };
		expect(spec).toMatchObject({ robustness });
		expect(notes).toEqual([expect.stringContaining(`{mode: secret_sharing, rule: ${rule}, attackers: 2}`)]);
		const who = rule === "trimmed_mean" ? { ...WHO, participants: 5 } : WHO;
		expect(planJob(resolveSpecification(spec), who)).toMatchObject({ onShares: { rule } });
	});

	it("is refused with a rule that shares do not have, and with what shares do not go with", () => {
		expect(() => checkAnyJob(file({ rule: "geometric_median" }))).toThrow(
			/mode bucketed.*rule geometric_median is not computed on shares: write robustness: \{mode: secret_sharing, rule: multi_krum, attackers: 2\}/,
		);
		const shared = {
			training: { rounds: 4, expectedBatch: 100 },
			privacy: { mechanism: "distributed_gaussian", epsilon: 2, delta: 1e-6, samplingRate: 0.1 },
		};
		expect(() => checkAnyJob(file({ rule: "coordinate_median" }, shared))).toThrow(/use privacy.mechanism/);
	});

	it("stays what it was where it is signed, and does not run", () => {
		const signed = checkSignedJob(file({ rule: "geometric_median" }));
		expect(signed).toMatchObject({ robustness: { mode: "bucketed", rule: "geometric_median" } });
		const { requireSafe } = techniqueOf(signed).traits(resolveSpecification(signed));
		expect(() => requireSafe?.(9)).toThrow(/no longer there: propose the job again with robustness/);
	});
});
