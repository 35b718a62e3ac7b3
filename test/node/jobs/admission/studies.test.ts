/** How a node approves a study, and pays for its rounds. */

import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { Budgets } from "#node/budget/budgets.ts";
import { nodeConfigSchema } from "#node/config/schema.ts";
import { judgeJob } from "#node/jobs/admission/acceptance.ts";
import { costsOf } from "#node/jobs/admission/budgetOutlook.ts";
import { LocalStates } from "#node/jobs/tasks/localStates.ts";
import { RoundCharges } from "#node/jobs/tasks/roundCharges.ts";
import { openStore, type Store } from "#node/store/index.ts";
import { checkAnyJob, resolveSpecification } from "#src/catalog/specification.ts";
import { datasetSchemaShape } from "#src/data/schema.ts";
import { sealByProtocol } from "#src/privacy/kernel/sealing.ts";
import { planJob } from "#test/src/catalog/jobPlan.ts";
import { charter } from "../judging.ts";

const description = datasetSchemaShape.parse({
	name: "trial",
	features: { scale: "unit", columns: { smoker: { kind: "yes-no" } } },
});
const studyOf = (privacy: object) => {
	const analyses = [{ kind: "table_one", columns: ["smoker"] }];
	const job = { name: "study", technique: "study", revision: 5, data: { set: "trial" }, privacy, analyses };
	return resolveSpecification(checkAnyJob(job), description);
};
const EXACT = studyOf({ mechanism: "none" });
const PRIVATE = studyOf({ mechanism: "distributed_gaussian", epsilon: 1 });

async function startedStore(): Promise<Store> {
	const directory = await mkdtemp(join(tmpdir(), "althing-studies-"));
	const store = await openStore({ directory, key: new Uint8Array(32) });
	onTestFinished(async () => {
		await store.close();
		await rm(directory, { recursive: true });
	});
	return store;
}

async function budgetsOf({ journal }: Store, epsilon: number): Promise<Budgets> {
	const budgets = new Budgets({ journal, records: [], defaults: { epsilon, delta: 1e-5 } });
	await budgets.openAccount("trial");
	return budgets;
}

async function answerTo(spec: typeof EXACT, store: Store, own: object = {}, exactResults = 0) {
	const config = {
		organization: { name: "Org" },
		policy: { autoApproveJobs: true, exactDisclosures: "allow", techniques: ["study"], ...own },
	};
	const answer = await judgeJob({
		spec,
		charter: charter({
			privacyFloor: { requireDifferentialPrivacy: false, techniques: ["none", "distributed_gaussian"] },
		}),
		policy: nodeConfigSchema.parse(config).policy,
		messageBytes: 2 ** 26,
		ledger: (await budgetsOf(store, 10)).ledger,
		plan: async (job, who) => planJob(job, who),
		dataset: () => ({
			trainingRows: 400,
			heldOutRows: 100,
			exactSizes: { trainingRows: 400, heldOutRows: 100 },
			description,
		}),
		jobId: "job",
		exactResults: () => exactResults,
		submitter: "another member",
		self: "us",
		at: "2026-01-02T03:04:05.000Z",
	});
	return answer.decision === "refuse" ? answer.code : answer.decision;
}

it("a node treats an exact study like any other exact job", async () => {
	const store = await startedStore();
	expect(await answerTo(EXACT, store)).toBe("accept");
	expect(await answerTo(EXACT, store, {}, 100)).toBe("policy.exact_results");
	expect(await answerTo(EXACT, store, { exactDisclosures: "refuse" })).toBe("policy.exact_disclosure");
	expect(await answerTo(EXACT, store, { exactDisclosures: "require_approval" })).toBe("ask");
});

it("refuses a round without a contribution, or without the budget for it", async () => {
	const store = await startedStore();
	const who = { participants: 3, minimumSurvivors: 3, corruption: 0, largestSize: 500 };
	const job = {
		jobId: "job",
		spec: PRIVATE,
		submitter: "us",
		participation: who,
		minimumRecords: 0,
		plan: planJob(PRIVATE, who),
	};
	const budgets = await budgetsOf(store, 0.01);
	const charges = new RoundCharges({
		self: { peer: "us" },
		budgets,
		siteStates: new LocalStates(store, "us"),
	});
	const output = sealByProtocol({}, 0);
	await expect(charges.release(job, 0, 0, output)).rejects.toThrow("round 1 has no contribution");
	charges.hold(job, 0, { output });
	await expect(charges.release(job, 0, 0, output)).rejects.toThrow("does not allow this release");
});

it("restarts in every round cost a private study nothing more", { tags: "slow" }, async () => {
	const store = await startedStore();
	const who = { participants: 3, minimumSurvivors: 3, corruption: 0, largestSize: 500 };
	const job = {
		jobId: "job",
		spec: PRIVATE,
		submitter: "us",
		participation: who,
		minimumRecords: 0,
		plan: planJob(PRIVATE, who),
	};
	const budgets = await budgetsOf(store, 1.1);
	const planned = budgets.ledger.plans.spentAfter("trial", costsOf(job.plan, undefined)).epsilon;
	const restarted = () =>
		new RoundCharges({ self: { peer: "us" }, budgets, siteStates: new LocalStates(store, "us") });

	for (let round = 0; round < job.plan.rounds; round++) {
		// The first restart comes between the charge and the message, so its iteration is still open.
		for (const attempt of [0, 0, 1]) {
			const charges = restarted();
			const output = sealByProtocol({}, 0);
			charges.hold(job, round, { output });
			await charges.release(job, round, attempt, output);
		}
		await restarted().settle("job", { round, attempt: round % 2, outcome: "released", survivors: ["us"] });
	}
	expect(budgets.ledger.totals.spent("trial").epsilon).toBeCloseTo(planned, 6);
	expect(new Set(budgets.ledger.history("job").map(({ state }) => state))).toEqual(new Set(["released"]));
});
