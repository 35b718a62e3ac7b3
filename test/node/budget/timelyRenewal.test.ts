import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { Budgets } from "#node/budget/budgets.ts";
import { keepRenewing } from "#node/budget/timelyRenewal.ts";
import { gaussian } from "#src/privacy/accounting/events.ts";

const HOUR_MS = 3_600_000;
const PERIOD_MS = 30 * 24 * HOUR_MS;
const RULES = { type: "open", composition: "adaptive", children: "sequential" } as const;

let budgets: Budgets;

beforeEach(async () => {
	vi.useFakeTimers();
	const journal = { append: async () => undefined as never };
	budgets = new Budgets({ journal, records: [], defaults: { epsilon: 8, delta: 1e-5 } });
	await budgets.change(
		{ ...RULES, account: "clinic", kind: "unit", epsilonLimit: 8, deltaLimit: 1e-4 },
		"ann",
	);
	const limits = { epsilonLimit: 2, deltaLimit: 1e-5, renewEveryDays: 30 };
	await budgets.change({ ...RULES, account: "visits", kind: "dataset", parent: "clinic", ...limits }, "ann");
});

afterEach(() => vi.useRealTimers());

function charge() {
	const ids = { dataset: "visits", jobId: "job", chargeId: "charge", round: 0, attempt: 0 };
	return budgets.charge([{ ...ids, partition: "train", event: gaussian(5), extraDelta: 0 }]);
}

/** Returns the number of the period after the node has run for this long. */
async function periodAfter(durationMs: number): Promise<number | undefined> {
	const onFailed = vi.fn();
	const stop = keepRenewing(budgets, onFailed);
	await vi.advanceTimersByTimeAsync(durationMs);
	await stop();

	expect(onFailed).not.toHaveBeenCalled();
	return budgets.ledger.account("visits")?.period.number;
}

it("renews a budget when its period ends, without a charge", async () => {
	await charge();
	expect(await periodAfter(PERIOD_MS - HOUR_MS)).toBe(0);
	expect(await periodAfter(HOUR_MS)).toBe(1);
	expect(budgets.ledger.totals.remaining("visits").epsilon).toBe(2);
});

it("renews nothing by a date that has jumped, until a person confirms it", async () => {
	await charge();
	vi.setSystemTime(Date.now() + 2 * PERIOD_MS);
	expect(await periodAfter(HOUR_MS)).toBe(0);

	await budgets.confirmTime("ann");
	expect(await periodAfter(0)).toBe(1);
});

it("leaves an unused budget to its next charge", async () => {
	expect(await periodAfter(PERIOD_MS)).toBe(0);
});

it("reserves no further period for a delegated budget", async () => {
	await budgets.change({ type: "delegate", account: "visits", epsilon: 2, delta: 1e-5 }, "ann");
	await charge();
	expect(await periodAfter(PERIOD_MS)).toBe(0);
});

it("renews nothing below a frozen account", async () => {
	await charge();
	await budgets.freezeAll("under review", "ann");
	expect(await periodAfter(PERIOD_MS)).toBe(0);
});
