import { setTimeout } from "node:timers/promises";
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from "vitest";
import { Tunings } from "#node/analysis/tuning/tunings.ts";
import type { CallContext } from "#node/api/call.ts";
import type { Budgets } from "#node/budget/budgets.ts";
import type { Datasets } from "#node/data/datasets.ts";
import type { Logger } from "#node/logging/logger.ts";
import type { MechanismExecution, Store } from "#node/store/index.ts";
import type { Cost } from "#src/privacy/budget/balances.ts";
import { Receipt } from "#src/privacy/kernel/release.ts";
import { digitsJob, digitsSites } from "#test/src/techniques/training/federation.ts";

const context = { caller: { tokenName: "ann" } } as CallContext;
const job = digitsJob({
	training: { rounds: 1, expectedBatch: 600 },
	privacy: { mechanism: "distributed_gaussian", epsilon: 1, delta: 1e-6, samplingRate: 0.3 },
});
/** Nine trials in ten are the only one; more than thirteen are as good as impossible. */
const tuning = { candidates: [{}, { momentum: 0.5 }], epsilon: 8, delta: 1e-6, meanTrials: 1.1 };

let kept: Map<string, MechanismExecution>;
let tunings: Tunings;

function opened(changes: object = {}): Tunings {
	const [records] = digitsSites(1);
	const data = { name: "digits-8x8", description: job.data.description, trainingRows: 1400 };
	return new Tunings({
		store: {
			audit: { append: async () => {} },
			mechanismExecutions: {
				get: async (id: string) => kept.get(id),
				put: async (id: string, execution: MechanismExecution) => void kept.set(id, execution),
			},
		} as unknown as Store,
		datasets: { requireInMemory: () => data, parts: async () => records } as unknown as Datasets,
		budgets: {
			chargeForGood: async (_: string, __: string, ___: string, costs: Cost[]) => new Receipt(costs),
		} as unknown as Budgets,
		log: { error: (facts: unknown) => expect.fail(String(facts)) } as unknown as Logger,
		...changes,
	});
}

beforeEach(() => {
	kept = new Map();
	tunings = opened();
});
afterEach(() => tunings.stop());

const start = () => tunings.start({ spec: JSON.parse(JSON.stringify(job)), tuning }, context);

it("tells outcomes at times that were set before the first trial, one tuning after the other", {
	tags: "slow",
}, async () => {
	const ids = (await Promise.all([start(), start()])).map(({ id }) => id);
	const toldAt = new Map<string, string>();
	for (let open = ids; open.length > 0; await setTimeout(5)) {
		const views = await Promise.all(open.map((tuning) => tunings.show({ tuning })));
		const begun = views.filter((view) => view.state === "running" && view.toldAt !== undefined);
		expect(begun.length).toBeLessThan(2);
		for (const { id, toldAt: at = "" } of begun) {
			// On a busy machine it may pass before the trials are over: only then there is a later one.
			const before = toldAt.get(id) ?? at;
			if (before !== at) expect(Date.parse(before)).toBeLessThan(Math.min(Date.now(), Date.parse(at)));
			toldAt.set(id, at);
			expect(kept.get(`${id}/train`)?.utilityMetrics).toEqual({});
		}
		for (const { id, state, reason, chosen } of views) {
			expect(state, reason).not.toBe("failed");
			expect(chosen === undefined).toBe(state === "running");
			// Timers count whole milliseconds on another clock, and so may be early.
			if (state === "done") expect(Date.now() + 2).toBeGreaterThanOrEqual(Date.parse(toldAt.get(id) ?? ""));
		}
		open = views.flatMap(({ id, state }) => (state === "running" ? [id] : []));
	}
	for (const id of ids)
		await vi.waitFor(() => expect(kept.get(`${id}/train`)?.utilityMetrics).toHaveProperty("score"));
});

it("tells an outcome that was found before a restart by its time", { tags: "slow" }, async () => {
	const { id } = await start();
	// The outcome is on the disk before it may be told.
	while (kept.get(`${id}/train`)?.parameters.hiddenUntil === undefined) await setTimeout(1);
	const hiddenUntil = Date.parse(kept.get(`${id}/train`)?.parameters.hiddenUntil as string);
	await tunings.stop();
	tunings = opened();
	onTestFinished(() => void vi.useRealTimers());
	vi.setSystemTime(hiddenUntil - 1);
	expect(await tunings.show({ tuning: id })).toMatchObject({ state: "running" });
	vi.setSystemTime(hiddenUntil);
	expect(await tunings.show({ tuning: id })).toMatchObject({ state: "done", chosen: {} });
});

it("keeps an unexpected error's text out of the reason", { tags: "core" }, async () => {
	const data = { name: "digits-8x8", description: job.data.description, trainingRows: 1400 };
	const parts = () => Promise.reject(new TypeError("cannot read Mrs Smith's glucose"));
	await tunings.stop();
	tunings = opened({ datasets: { requireInMemory: () => data, parts }, log: { error() {} } });

	const { id } = await start();
	await expect
		.poll(() => tunings.show({ tuning: id }))
		.toMatchObject({
			state: "failed",
			reason: expect.stringMatching(/^The job encountered an internal error/),
		});
});
