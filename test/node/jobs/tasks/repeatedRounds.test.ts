/** A node pays for every vector that leaves it, whatever the protocol has been made to believe. */
import { readFile } from "node:fs/promises";
import { describe, expect, test } from "vitest";
import { parse } from "yaml";
import { AlthingError } from "#crypto/error.ts";
import { Budgets } from "#node/budget/budgets.ts";
import { settlementOf } from "#node/jobs/runs/settlement.ts";
import { TrainingWork } from "#node/jobs/runs/training/trainingWork.ts";
import { Withdrawals } from "#node/jobs/runtime/withdrawals.ts";
import { RoundCharges } from "#node/jobs/tasks/roundCharges.ts";
import { checkAnyJob, resolveSpecification } from "#src/catalog/specification.ts";
import type { Specification } from "#src/jobs/specification.ts";
import { gaussian, selfComposed } from "#src/privacy/accounting/events.ts";
import { sealByProtocol } from "#src/privacy/kernel/sealing.ts";
import { spec } from "../judging.ts";

const OF_TWO = { assumedCorrupt: 1, minimumSurvivors: 2 };
const SITE_NOISE = { ...spec(), privacy: { ...spec().privacy, mechanism: "site_gaussian" } };

function study(aggregation = {}) {
	const analyses = [{ kind: "table_one", columns: ["digit"] }];
	const privacy = { mechanism: "distributed_gaussian", epsilon: 1 };
	const job = { name: "study", technique: "study", data: spec().data, privacy, analyses, aggregation };
	return resolveSpecification(checkAnyJob(job));
}

/** @param rounds how many contributions the plan pays for */
async function node(spec: Specification, rounds = 5, standing = false) {
	const journal = { append: async () => 0 };
	const budgets = new Budgets({ journal, records: [], defaults: { epsilon: 24, delta: 1e-5 } });
	await budgets.openAccount(spec.data.set);
	const plan = {
		charges: () => [{ partition: "train", event: gaussian(6), extraDelta: 0, standing }],
		total: [{ partition: "train", event: selfComposed(gaussian(6), rounds) }],
	};
	const participation = { participants: 3, minimumSurvivors: 3, corruption: 1 };
	const job = { jobId: "job", spec, submitter: "us", participation, plan } as never;
	const siteStates = { settle: async () => {} } as never;
	const opened = () => new RoundCharges({ self: { peer: "us" }, budgets, siteStates });
	let charges = opened();
	return {
		restart: () => {
			charges = opened();
		},
		async contribute(round: number, attempt = 0) {
			const output = sealByProtocol({}, 0);
			charges.hold(job, round, { output });
			await charges.release(job, round, attempt, output);
		},
		chargeStage: () => charges.chargeStage(job, 0),
		/** Reports a sum of the others in attempt 1. */
		settle(isVerified: boolean) {
			const content = { round: 0, outcome: "released" as const, attempt: 1, survivors: [] };
			const work = new TrainingWork({ charges, tasks: () => {} } as never);
			return work.settle("job", { content, opened: 1, isVerified }, settlementOf(spec));
		},
		states: () => budgets.ledger.history("job").map(({ state }) => state),
	};
}

describe("an input that is not in the sum", () => {
	// Spec: CHG-7, CHG-8
	test.each([
		["is refunded after a decision that the node verified", spec(), true, "refunded"],
		["stays charged if only a result says so", spec(), false, "held"],
		["stays charged with site_gaussian", SITE_NOISE, true, "held"],
		["stays charged in a pair", spec({ aggregation: OF_TWO }), true, "held"],
	])("%s", async (_, job, isVerified, state) => {
		const own = await node(job);
		await own.contribute(0);
		await own.settle(isVerified);
		expect(own.states()).toEqual([state]);
	});
});

// Spec: CHG-5
test("a node never contributes to an earlier round, even after a restart", async () => {
	const own = await node(spec());
	await own.contribute(3);
	await expect(own.contribute(2)).rejects.toMatchObject({ code: "budget.repeated_round" });
	own.restart();
	await expect(own.contribute(2)).rejects.toMatchObject({ code: "budget.repeated_round" });
	await own.contribute(4);
	expect(own.states()).toHaveLength(2);
});

// Spec: CHG-6
test("a study's charge pays for a second vector only after the node's own restart", async () => {
	const own = await node(study());
	await own.contribute(0);
	own.restart();
	await own.contribute(0, 1);
	expect(own.states()).toHaveLength(1);
	await own.contribute(0, 2);
	expect(own.states()).toHaveLength(2);
});

describe("a job whose plan pays for one contribution", () => {
	const REFUSED = { code: "budget.repeated_round", message: expect.stringContaining("Submit the job again") };
	const readJob = async (name: string) =>
		resolveSpecification(checkAnyJob(parse(await readFile(`configs/jobs/${name}.yaml`, "utf8"))));

	// Spec: CHG-13
	test("stops after a restart if its first vector counts as revealed", async () => {
		const own = await node(study(OF_TWO), 1);
		await own.contribute(0);
		own.restart();
		await expect(own.contribute(0, 1)).rejects.toMatchObject(REFUSED);
		expect(own.states()).toEqual(["held"]);
	});

	// Spec: CHG-6, CHG-13
	test("continues under one charge in MPC, which opens one attempt", async () => {
		const own = await node(await readJob("mpc-mean"), 1);
		const attempts = [await own.chargeStage(), await own.chargeStage()];
		own.restart();
		expect([...attempts, await own.chargeStage()]).toEqual([0, 1, 2]);
		expect(own.states()).toEqual(["held"]);
	});

	// Spec: CHG-13
	test.each([0, 1])("refuses a second standing charge in round %i", async (round) => {
		const own = await node(study(), 1, true);
		await own.contribute(0);
		own.restart();
		await expect(own.contribute(round, 1)).rejects.toMatchObject(REFUSED);
	});
});

// Spec: CHG-5
test.each([
	["site_gaussian", SITE_NOISE],
	["a pair's training", spec({ aggregation: OF_TWO })],
	["a pair's study", study(OF_TWO)],
])("peers get one vector a round with %s, and a restart is paid for", async (_, job) => {
	const own = await node(job);
	await own.contribute(0);
	await expect(own.contribute(0, 1)).rejects.toMatchObject({ code: "budget.repeated_round" });
	own.restart();
	await own.contribute(0, 1);
	expect(own.states()).toEqual(["held", "held"]);
});

test("a pair's one vector a round holds for two at once, and after the round is settled", async () => {
	const own = await node(spec({ aggregation: OF_TWO }));
	const outcomes = await Promise.allSettled([own.contribute(0), own.contribute(0, 1)]);
	expect(outcomes.map(({ status }) => status)).toEqual(["fulfilled", "rejected"]);
	await own.settle(true);
	await expect(own.contribute(0, 2)).rejects.toMatchObject({ code: "budget.repeated_round" });
});

test.each([
	["budget.exceeded", true],
	["budget.repeated_round", false],
] as const)("a change of the budget resumes a job after %s: %s", (code, resumes) => {
	const withdrawals = new Withdrawals();
	withdrawals.note("job", { error: new AlthingError(code, "refused"), round: 0 }, 0);
	expect(withdrawals.lacksBudget("job")).toBe(resumes);
});
