import { expect, it } from "vitest";
import { Budgets } from "#node/budget/budgets.ts";
import { affordableFor } from "#node/jobs/admission/deliveries.ts";
import { checkAnyJob } from "#src/catalog/specification.ts";
import { gaussian } from "#src/privacy/accounting/events.ts";

const DAY_MS = 86_400_000;

it("judges a job by the new period once a spent one has ended", async () => {
	let nowMs = 0;
	const clock = { nowMs: () => nowMs, monotonicMs: () => nowMs };
	const budgets = new Budgets({
		journal: { append: async () => 0 },
		records: [],
		defaults: { epsilon: 1, delta: 1e-6 },
		...clock,
	});
	const rules = { composition: "adaptive", children: "sequential", renewEveryDays: 1 } as const;
	await budgets.change(
		{ type: "open", account: "d", kind: "dataset", epsilonLimit: 1.2, deltaLimit: 1e-6, ...rules },
		"test",
	);
	const costs = [{ partition: "train", event: gaussian(4.5), extraDelta: 0 }] as const;
	await budgets.chargeForGood("d", "first", "test", costs);
	const query = { kind: "count", privacy: { epsilon: 1, delta: 1e-6 } };
	const spec = checkAnyJob({ name: "count", technique: "query", data: { set: "d" }, query });
	for (nowMs of [DAY_MS - 1, DAY_MS]) {
		await affordableFor({ spec } as never, { name: "d" } as never, budgets);
		expect(budgets.ledger.plans.affords("d", costs)).toBe(nowMs === DAY_MS);
	}
});
