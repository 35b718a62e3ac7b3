import { expect, it } from "vitest";
import { trainTrees } from "#src/analysis/simulation/trees.ts";
import { checkAnyJob, resolveSpecification } from "#src/catalog/specification.ts";
import { asProposed, techniqueOf, traitsOf } from "#src/catalog/techniques.ts";
import type { Specification } from "#src/jobs/specification.ts";
import type { PrivacyEvent } from "#src/privacy/accounting/events.ts";
import { rdpOf } from "#src/privacy/accounting/rdp.ts";
import { TREE_KINDS } from "#src/techniques/trees/job/treeJob.ts";
import { accuracyOf, dealt, generatedTable } from "#testnet/simulate/generatedTables.ts";
import { treeJob, WHO } from "../../trees/training/treeJobs.ts";

const ROUNDS = 6;
const SHARED = { mechanism: "distributed_gaussian", epsilon: 2, delta: 1e-6, samplingRate: 0.5 };
const SGD = { rounds: ROUNDS, expectedBatch: 100 };

function jobOf(keys: object): Specification {
	const base = { name: "job", technique: "federated_learning", data: { set: "digits-8x8" } };
	return checkAnyJob({
		...base,
		model: { kind: "softmax_regression" },
		training: SGD,
		privacy: SHARED,
		...keys,
	});
}

/** What the job's rounds charge to the held-out records and what its total says, as Renyi divergences of one order. */
function heldOutCosts(job: Specification) {
	const spec = resolveSpecification(job);
	const plan = techniqueOf(spec).jobPlan(spec, WHO, techniqueOf(spec).plan(spec, WHO));
	const costOf = (charges: readonly { partition: string; event: PrivacyEvent }[]) =>
		charges.reduce((sum, { partition, event }) => sum + (partition === "heldOut" ? rdpOf(event)[20]! : 0), 0);
	const byRound = Array.from({ length: plan.rounds }, (_, round) =>
		plan.charges({ round, level: 0, samplerDistance: 0, newCycles: 0 }),
	);
	const rounds = byRound.map(costOf);
	const last = byRound.at(-1)!.map(({ partition }) => partition);
	return { rounds, charged: rounds.reduce((sum, cost) => sum + cost), total: costOf(plan.total), last };
}

it.each([
	["distributed noise", {}, 0.8],
	["a sparse curve", { training: { ...SGD, evaluateEveryRounds: 4 } }, 0.8],
	["a curve of one point", { training: { ...SGD, evaluateEveryRounds: ROUNDS } }, 0.8],
	[
		"local noise",
		{
			training: { rounds: ROUNDS, algorithm: "fedavg" },
			privacy: { ...SHARED, mechanism: "site_gaussian" },
		},
		0.8,
	],
	["trees", { model: { kind: "boosted_trees" }, training: { rounds: ROUNDS, evaluateEveryRounds: 2 } }, 0.8],
	["trees with one point", { model: { kind: "boosted_trees" }, training: { rounds: ROUNDS } }, 0.8],
])("with %s, the final evaluation gets its share of the same held-out budget", (_, keys, share) => {
	const job = jobOf(keys);
	const [signed, proposed] = [heldOutCosts(job), heldOutCosts(asProposed(job))];
	expect(signed.rounds).toHaveLength(ROUNDS);
	expect(proposed.rounds).toHaveLength(ROUNDS + 1);
	expect(traitsOf(resolveSpecification(asProposed(job))).rounds).toBe(ROUNDS);
	expect(proposed.charged).toBeLessThanOrEqual(signed.charged);
	expect(proposed.charged / signed.charged).toBeCloseTo(1, 9);
	expect(proposed.total / proposed.charged).toBeCloseTo(1, 9);
	expect(proposed.rounds.at(-1)! / proposed.charged).toBeCloseTo(share, 9);
	expect(proposed.last).toEqual(["heldOut"]);
});

it("charges an organization's final evaluation to both parts, within the same budget", () => {
	const job = jobOf({
		training: { rounds: ROUNDS, algorithm: "fedavg" },
		privacy: { ...SHARED, samplingRate: undefined, unit: "client" },
	});
	const [signed, proposed] = [heldOutCosts(job), heldOutCosts(asProposed(job))];
	expect(proposed.charged / signed.charged).toBeCloseTo(1, 9);
	expect(proposed.total / proposed.charged).toBeCloseTo(1, 9);
	expect(proposed.last).toEqual(["train", "heldOut"]);
});

it("gives the final evaluation everything where a curve would be lost on the update's grid", {
	tags: "slow",
}, () => {
	const job = jobOf({
		training: { ...SGD, rounds: 10_000, evaluateEveryRounds: 1 },
		privacy: { ...SHARED, epsilon: 0.1, samplingRate: 1e-6 },
	});
	const { rounds, charged } = heldOutCosts(asProposed(job));
	expect(rounds.at(-1)).toBe(charged);
});

it("refuses a share that leaves adaptive noise no curve, and any in gossip", () => {
	const adaptive = { ...SHARED, noiseSchedule: "adaptive", noiseRatio: 0.5 };
	expect(() => jobOf({ training: { ...SGD, finalEvaluationShare: 1 }, privacy: adaptive })).toThrow(
		/below 1/,
	);
	const gossip = { rounds: ROUNDS, algorithm: "fedavg", schedule: "gossip" };
	const privacy = { mechanism: "none" };
	const written = jobOf({ training: gossip, privacy });
	expect(asProposed(written)).toEqual(written);
	expect(() => jobOf({ training: { ...gossip, finalEvaluationShare: 0.8 }, privacy })).toThrow(
		/global model/,
	);
});

it.each(TREE_KINDS)("evaluates the very model that %s releases", (kind) => {
	const table = generatedTable("readmissions", 1500);
	const { sites, pooled } = dealt(table, 3);
	const spec = treeJob(table.description, { kind }, { training: { rounds: 4, finalEvaluationShare: 0.8 } });
	const { model, metrics } = trainTrees(spec, sites, WHO);
	expect(metrics.accuracy).toBe(accuracyOf(model, pooled.heldOut));
});

it("gives the final evaluation of trees everything with a share of 1", () => {
	const training = { rounds: ROUNDS, finalEvaluationShare: 1 };
	const { rounds, charged, total } = heldOutCosts(jobOf({ model: { kind: "boosted_trees" }, training }));
	expect(rounds.at(-1)).toBe(charged);
	expect(total / charged).toBeCloseTo(1, 9);
});
