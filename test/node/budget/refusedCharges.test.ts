/** When a job that waits for budget may try again. */
import { expect, it } from "vitest";
import { Budgets } from "#node/budget/budgets.ts";
import { gaussian } from "#src/privacy/accounting/events.ts";
import type { ChangeRecord } from "#src/privacy/budget/changes.ts";

const DAY_MS = 86_400_000;
const COST = { partition: "train", event: gaussian(4.5), extraDelta: 0 } as const;

const limits = (epsilonLimit: number) =>
	({ type: "limits", account: "d", epsilonLimit, deltaLimit: 1e-6 }) as const;
const analyst = (epsilonLimit: number) =>
	({ type: "analyst", account: "d", analyst: "ann", epsilonLimit }) as const;

/** A job whose second round is refused after `changes`. One round costs about epsilon 1. */
async function refusedJob(...changes: ChangeRecord[]) {
	const clock = { atMs: 0 };
	const budgets = new Budgets({
		journal: { append: async () => 0 },
		records: [],
		defaults: { epsilon: 1, delta: 1e-6 },
		nowMs: () => clock.atMs,
		monotonicMs: () => clock.atMs,
	});
	const rules = { composition: "adaptive", children: "sequential", renewEveryDays: 1 } as const;
	await budgets.change({ ...limits(1.2), type: "open", kind: "dataset", ...rules }, "test");
	const job = { jobId: "job", dataset: "d", analyst: "ann" };
	budgets.commitments.add({ ...job, costs: [COST] }, () => true);
	const charge = (round: number) =>
		budgets.charge([{ ...job, ...COST, round, attempt: 0, chargeId: `job/${round}` }]);

	await charge(0);
	for (const change of changes) await budgets.change(change, "test");
	await expect(charge(1)).rejects.toThrow();
	expect(await budgets.allowsRefused("job")).toBe(false);
	return { budgets, clock, charge };
}

it.each<[string, ChangeRecord[], ChangeRecord]>([
	["a raised limit", [], limits(5)],
	["a raised analyst's limit", [limits(5), analyst(1.2)], analyst(4)],
	["a renewal", [], { type: "renew", account: "d" }],
	[
		"unfreezing",
		[limits(5), { type: "freeze", account: "d", reason: "" }],
		{ type: "unfreeze", account: "d" },
	],
])("allows one more try after %s", async (_, before, remedy) => {
	const { budgets, charge } = await refusedJob(...before);
	await budgets.change(remedy, "test");

	expect(await budgets.allowsRefused("job")).toBe(true);
	expect(await budgets.allowsRefused("job")).toBe(false);
	await charge(1);
});

it("allows a try once the period has ended", async () => {
	const { budgets, clock } = await refusedJob();
	clock.atMs = DAY_MS;
	expect(await budgets.allowsRefused("job")).toBe(true);
});

it("allows none while the raised limit is too low", async () => {
	const { budgets } = await refusedJob();
	await budgets.change(limits(1.25), "test");
	expect(await budgets.allowsRefused("job")).toBe(false);
});
