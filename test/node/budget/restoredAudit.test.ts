/** `budget audit` at a restored node: honest refunds pass, and unsupported ones are still found. */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { beforeEach, expect, it, onTestFinished } from "vitest";
import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import { WEAK_PASSPHRASE_COST_FOR_TESTS } from "#crypto/primitives/passphraseEncryption.ts";
import type { RecordKind } from "#node/api/restoreRules.ts";
import { backUp } from "#node/backup/backup.ts";
import { restore } from "#node/backup/restore.ts";
import { LocalBudgetService } from "#node/budget/budgetService.ts";
import { Budgets } from "#node/budget/budgets.ts";
import { BUDGET_KIND } from "#node/budget/ledgerRecords.ts";
import { PROOFS_KIND } from "#node/budget/restoredProofs.ts";
import { createKeystore } from "#node/keystore/keystore.ts";
import { openStore, rewriteStore, type Store } from "#node/store/index.ts";
import { ALONE } from "#node/store/jobRecords/centralRounds.ts";
import { gaussian } from "#src/privacy/accounting/events.ts";

const passphrase = "correct horse";
const event = gaussian(4);
const at = new Date(0).toISOString();
let base: string;
let directory: string;
let keys: Awaited<ReturnType<typeof createKeystore>>;

/** A node whose round 0 was released at the second attempt; the first is refunded. */
beforeEach(async () => {
	base = await mkdtemp(join(tmpdir(), "althing-restored-"));
	onTestFinished(() => rm(base, { recursive: true, force: true }));
	directory = join(base, "node");
	keys = await createKeystore({ directory, passphrase, cost: WEAK_PASSPHRASE_COST_FOR_TESTS });
	await withNode(async (budgets, store) => {
		await budgets.openAccount("patients");
		await refunded(budgets, 0);
		await budgets.charge([charge(0, 1)]);
		const released = { round: 0, attempt: 1, state: "0".repeat(64), metrics: {} };
		await store.journal.append(`${ALONE}job` as RecordKind, encodeCanonical(released));
		await budgets.finalise("job/0/1");
		await store.mechanismExecutions.put("job/0/1", {
			id: "job/0/1",
			budgetId: "job",
			mechanism: "gaussian",
			parameters: { event: { ...event } },
			epsilonConsumed: 1,
			deltaConsumed: 0,
			utilityMetrics: {},
			durationMs: 0,
			executedAt: at,
		});
	});
});

function charge(round: number, attempt: number) {
	const cost = { dataset: "patients", partition: "train", event, extraDelta: 0 } as const;
	return { ...cost, jobId: "job", round, attempt, chargeId: `job/${round}/${attempt}` };
}

async function refunded(budgets: Budgets, round: number): Promise<void> {
	await budgets.charge([charge(round, 0)]);
	await budgets.refund(`job/${round}/0`, 0);
}

async function withNode<Result>(work: (budgets: Budgets, store: Store) => Promise<Result>): Promise<Result> {
	const store = await openStore({ directory: join(directory, "store"), key: keys.storeKey });
	try {
		const { records, condensed } = await store.journal.state(BUDGET_KIND);
		const budgets = new Budgets({
			journal: store.journal,
			condensed: condensed.get(BUDGET_KIND),
			records: records.get(BUDGET_KIND) ?? [],
			defaults: { epsilon: 8, delta: 1e-5 },
		});
		return await work(budgets, store);
	} finally {
		await store.close();
	}
}

const audit = () =>
	withNode((budgets, store) => new LocalBudgetService({ budgets, store, key: keys as never }).audit());

async function restored(): Promise<void> {
	await backUp(directory, `${directory}-backup`);
	await restore({ backup: `${directory}-backup`, dataDirectory: `${directory}-new`, passphrase });
	directory = `${directory}-new`;
}

it("reports the same as before, also after a second restore", { tags: "slow", timeout: 60_000 }, async () => {
	await withNode((budgets) => refunded(budgets, 1));
	const before = await audit();
	expect(before).toMatchObject({ releases: 1, differences: [{ code: "refund_without_proof", round: 1 }] });
	for (let times = 0; times < 2; times++) {
		await restored();
		expect(await audit()).toEqual(before);
	}
});

it("names the refunds that a restore without decisions left uncheckable, and checks later ones", {
	tags: "slow",
	timeout: 60_000,
}, async () => {
	await restored();
	await rewriteStore(
		{ directory: join(directory, "store"), key: keys.storeKey },
		{ record: (record) => (record.kind === PROOFS_KIND ? undefined : record), value: ({ value }) => value },
	);
	const notices = [expect.stringContaining("Refunds that cannot be checked: 1.")];
	expect(await audit()).toMatchObject({ differences: [], notices });
	await withNode(async (budgets) => {
		await budgets.change({ type: "unfreeze", account: "organization" }, "officer");
		await refunded(budgets, 1);
	});
	const found = { differences: [{ code: "refund_without_proof", round: 1 }], notices };
	expect(await audit()).toMatchObject(found);
	await restored();
	expect(await audit()).toMatchObject(found);
});

it("names a job that a repeated charge took above its epsilon", async () => {
	await withNode(async (budgets, store) => {
		const privacyParameters = { epsilon: await budgets.spentBy("patients", "job"), delta: 1e-5 };
		const facts = { name: "job", technique: "any", status: "completed", createdBy: "ann", createdAt: at };
		await store.jobs.put("job", { id: "job", privacyParameters, dataSet: {}, modelConfig: {}, ...facts });
	});
	expect((await audit()).notices).toBeUndefined();
	await withNode((budgets) => budgets.charge([{ ...charge(0, 1), chargeId: "job/0/again" }]));
	expect(await audit()).toMatchObject({
		differences: [],
		notices: [expect.stringMatching(/^Job job: This job has cost epsilon 1\.3\d* at this node, more than/)],
	});
});

it.each(["its charge was final", "its execution was recorded"])(
	"passes if the backup was taken after a round's decision and before %s",
	{ tags: "slow", timeout: 60_000 },
	async (step) => {
		await withNode(async (budgets, store) => {
			await budgets.charge([charge(1, 0)]);
			const released = { round: 1, attempt: 0, state: "0".repeat(64), metrics: {} };
			await store.journal.append(`${ALONE}job` as RecordKind, encodeCanonical(released));
			if (step === "its execution was recorded") await budgets.finalise("job/1/0");
		});
		await restored();
		expect(await audit()).toMatchObject({ charges: { released: 2 }, differences: [] });
	},
);

it("still finds a release that nothing paid for", { timeout: 60_000 }, async () => {
	const released = { round: 1, attempt: 0, state: "0".repeat(64), metrics: {} };
	await withNode((_, store) => store.journal.append(`${ALONE}job` as RecordKind, encodeCanonical(released)));
	await restored();
	expect((await audit()).differences).toMatchObject([{ code: "uncharged_release", round: 1 }]);
});
