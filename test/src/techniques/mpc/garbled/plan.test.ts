import { expect, it } from "vitest";
import { checkAnyJob } from "#src/catalog/specification.ts";
import { planMpc } from "#src/techniques/mpc/plan.ts";
import type { ResolvedMpcJob } from "#src/techniques/mpc/specification.ts";
import { planJob } from "#test/src/catalog/jobPlan.ts";

const columns = { days: { kind: "number", bounds: [0, 100] } };
const file = {
	name: "stays",
	technique: "secure_mpc",
	protocol: "garbled_circuits",
	data: {
		set: "stays",
		description: { name: "stays", label: { kind: "none" }, features: { scale: "none", columns } },
	},
	program: { name: "largest_site" },
	privacy: { mechanism: "none" },
};
const job = (changes: object = {}) => checkAnyJob({ ...file, ...changes }) as ResolvedMpcJob;
const among = (participants: number, corruption = 0) => ({
	participants,
	corruption,
	minimumSurvivors: participants,
});

it("plans garbled circuits for two or three, and says how many may cheat", () => {
	expect(planMpc(job(), among(3, 1))).toMatchObject({ parties: 3, contributors: 3, threshold: 1 });
	expect(planMpc(job(), among(2))).toMatchObject({ parties: 2, threshold: 0 });
	expect(() => planMpc(job(), among(2, 1))).toThrow(
		/Let a third organization take part; it needs no records/,
	);
	expect(() => planMpc(job(), among(4))).toThrow(/by two or three organizations, not 4/);
});

it("has its own programs, and no noise", () => {
	expect(() => job({ program: { name: "survival" } })).toThrow(/program/);
	expect(() => job({ privacy: { mechanism: "distributed_gaussian", epsilon: 1, delta: 1e-6 } })).toThrow(
		/privacy/,
	);
	const median = { name: "median", column: "days", bounds: [0, 100], recordsPerSite: 10 };
	expect(() => job({ protocol: "secret_sharing", program: median })).toThrow(/program/);
	expect(() => job({ protocol: "carrier_pigeon" })).toThrow(/protocol/);
});

it("agrees on the circuit: other keys are another plan", () => {
	const by = [{ column: "days", edges: [0, 10, 100] }];
	const hashOf = (minimumRecords: number) =>
		planMpc(job({ program: { name: "largest_groups", by, minimumRecords } }), among(3)).stage.hash;
	expect(hashOf(10)).toEqual(hashOf(10));
	expect(hashOf(10)).not.toEqual(hashOf(11));
});

it("takes memory for the labels that are needed together, not for those of all gates", () => {
	const by = [{ column: "days", edges: Array.from({ length: 1001 }, (_, i) => i) }];
	const spec = job({ program: { name: "largest_groups", by, top: 20 } });
	const bytes = planJob(spec, among(3)).footprintBytes({ rows: 0, columns: 1, participants: 3 });
	expect(bytes / 2 ** 20).toBeGreaterThan(20);
	expect(bytes / 2 ** 20).toBeLessThan(200);
});
