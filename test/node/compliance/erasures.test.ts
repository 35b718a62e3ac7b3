/** What an officer and a model's users learn after an erasure. */

import { expect, it, vi } from "vitest";
import { Erasures } from "#node/compliance/registers/erasures.ts";
import { ErasureWarnings } from "#node/compliance/registers/erasureWarnings.ts";
import { checkJobFile } from "#node/jobs/status/jobCheck.ts";
import { erasureRecords } from "#src/compliance/registers/erasure.ts";
import { historyOf } from "#src/compliance/registers/history.ts";
import { digitsJob } from "../../src/techniques/training/federation.ts";

type Fact = readonly [type: string, job: string | undefined, facts: object];

const trained = (job: string): Fact[] => [
	["model.recorded", job, { hash: `${job}-hash`, rounds: 1 }],
	["job.ended", job, { state: "completed" }],
];
const ERASED: Fact = ["erasure.ordered", undefined, {}];
const retraining = (job: string, replaces: string): Fact => ["erasure.retraining", job, { replaces }];

const entriesOf = (log: readonly Fact[]) =>
	log.map(([type, job, facts], index) => ({
		type,
		job,
		facts,
		index,
		dataset: "heart",
		time: "2027-01-12T10:00:00.000Z",
	}));

function storeOf(log: readonly Fact[], jobs: object[] = []) {
	const audit = {
		get size() {
			return log.length;
		},
		entries: ({ types, from = 0, to }: { types: string[]; from?: number; to: number }) =>
			entriesOf(log)
				.slice(from, to)
				.filter(({ type }) => types.includes(type)),
	};
	return { audit, jobs: { list: async () => jobs }, collection: () => ({ list: async () => [] }) } as never;
}

it("warns of an erased model and its heirs, and names the replacement that no erasure has reached", async () => {
	const log = trained("old");
	const warnings = new ErasureWarnings(storeOf(log, [{ id: "heir", modelConfig: { start: "old-hash" } }]));
	const after = (...facts: Fact[]) => {
		log.push(...facts);
		return warnings.current();
	};
	expect((await after()).size).toBe(0);
	expect((await after(ERASED)).get("old")).toBe(
		"The model contains records of heart that were erased on 2027-01-12. It has no replacement yet.",
	);

	const retrained = await after(retraining("new", "old"), ...trained("new"), ...trained("heir"));
	expect([...retrained.keys()].sort()).toEqual(["heir", "old"]);
	expect(retrained.get("old")).toContain("Use its replacement, job new.");

	expect((await after(ERASED)).get("old")).toContain("no replacement yet");
	expect((await after(retraining("newer", "new"), ...trained("newer"))).get("old")).toContain("job newer.");
});

it("proposes no retraining that cannot run, and uses up no second person's approval", async () => {
	const cannotRun = { code: "policy.no_data", message: "we have no dataset named heart" };
	const [submit, authorize] = [vi.fn(), vi.fn()];
	const erasures = new Erasures({
		store: storeOf([...trained("old"), ERASED]),
		datasets: { get: () => undefined },
		jobs: {
			show: async () => ({ id: "old", spec: digitsJob() }),
			check: ({ file }: { file: string }) =>
				checkJobFile(file, async () => ({ problems: [cannotRun], cannotRun })),
			submit,
		},
	} as never);

	await expect(erasures.retrain({ job: "old" }, {} as never, authorize)).rejects.toMatchObject({
		code: "compliance.cannot_retrain",
		message: expect.stringContaining("heart is not registered again"),
	});
	expect([...submit.mock.calls, ...authorize.mock.calls]).toEqual([]);
});

it.each([
	["rejected", "rejected"],
	["expired", "expired"],
	["missed", "left to the other members"],
] as const)("shows a retraining that was refused here and ended as %s", async (state, shown) => {
	const log: Fact[] = [
		...trained("old"),
		ERASED,
		retraining("new", "old"),
		["job.refused", "new", {}],
		["job.ended", "new", { state }],
	];
	const [erasure] = erasureRecords(await historyOf(entriesOf(log) as never));
	expect(erasure!.jobs[0]!.retraining?.state).toBe(shown);
});
