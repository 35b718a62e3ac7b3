/** A local release takes no budget that an accepted job needs, and none from a ledger that was rolled back. */
import { expect, it } from "vitest";
import { Budgets } from "#node/budget/budgets.ts";
import { gaussian } from "#src/privacy/accounting/events.ts";
import { sealByProtocol } from "#src/privacy/kernel/sealing.ts";

const costs = (z: number) => [{ partition: "train", event: gaussian(z), extraDelta: 0 }] as const;

async function opened(renewEveryDays?: number) {
	const node = { ms: Date.parse("2026-01-01T00:00:00Z"), isRolledBack: false };
	const budgets = new Budgets({
		journal: { append: async () => undefined as never },
		records: [],
		defaults: { epsilon: 1, delta: 1e-6 },
		isRolledBack: () => node.isRolledBack,
		nowMs: () => node.ms,
		monotonicMs: () => node.ms,
	});
	const limits = {
		epsilonLimit: 1,
		deltaLimit: 1e-6,
		composition: "adaptive",
		children: "sequential",
	} as const;
	const renewal = renewEveryDays === undefined ? {} : { renewEveryDays };
	await budgets.change(
		{ type: "open", account: "patients", kind: "dataset", ...limits, ...renewal },
		"officer",
	);
	const job = { jobId: "job", dataset: "patients", analyst: "peer", costs: costs(7) };
	const ask = (id: string, z: number) => budgets.chargeForGood("patients", id, "carol", costs(z));
	return { budgets, node, job, ask, jobFits: () => budgets.ledger.plans.affords("patients", job.costs, job) };
}

it("keeps a job's budget from the first query of a new period", async () => {
	const { budgets, node, job, ask, jobFits } = await opened(30);
	await ask("query-1", 8);
	expect(jobFits()).toBe(true);
	budgets.commitments.add(job, () => true);

	node.ms += 31 * 86_400_000;
	await ask("query-2", 5).catch(() => {});
	expect(budgets.ledger.account("patients")?.period.number).toBe(1);
	expect(jobFits()).toBe(true);
});

it("keeps a job's budget from two queries at once", async () => {
	const { budgets, job, ask, jobFits } = await opened();
	budgets.commitments.add(job, () => true);
	await Promise.allSettled([ask("query-1", 8), ask("query-2", 8)]);
	expect(jobFits()).toBe(true);
});

it("keeps a job's budget from one query after another", async () => {
	const { budgets, job, ask, jobFits } = await opened();
	budgets.commitments.add(job, () => true);
	await ask("query-1", 8);
	await expect(ask("query-2", 8)).rejects.toThrow("unfinished jobs");
	expect(jobFits()).toBe(true);
});

it("waits after a start until the accepted jobs are counted", async () => {
	const { budgets, job, ask } = await opened();
	const planned = Promise.withResolvers<void>();
	budgets.commitments.awaitRestoring(planned.promise);
	const asked = ask("query-1", 5);
	budgets.commitments.add(job, () => true);
	planned.resolve();
	await expect(asked).rejects.toThrow("unfinished jobs");
});

it("releases nothing against a receipt from before the proof of a rollback", async () => {
	const { node, ask } = await opened();
	const [early, late] = [await ask("query-1", 20), await ask("query-2", 20)];
	expect(early.release(sealByProtocol(7, 0), { promise: undefined })).toBe(7);
	node.isRolledBack = true;
	expect(() => late.release(sealByProtocol(7, 0), { promise: undefined })).toThrow("rolled back");
});
