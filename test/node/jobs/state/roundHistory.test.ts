/** What `job show` tells of rounds outlives the store's index. */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Level } from "level";
import { afterEach, beforeEach, expect, it } from "vitest";
import { generateIdentitySeed, signingKeyFromSeed } from "#crypto/primitives/identity.ts";
import type { RoundView } from "#node/api/jobs/jobs.ts";
import type { RecordKind } from "#node/api/restoreRules.ts";
import { RoundHistory } from "#node/jobs/state/roundHistory.ts";
import {
	type ArchivePosition,
	type JournalLocation,
	openStore,
	type Store,
	summariseJournal,
} from "#node/store/index.ts";
import type { RoundResult } from "#protocols/training/index.ts";

const key = new Uint8Array(32).fill(9);
const { peer } = signingKeyFromSeed(generateIdentitySeed());
const at = (second: number) => new Date(second * 1000).toISOString();

let directory: string;
let store: Store;

beforeEach(async () => {
	directory = await mkdtemp(join(tmpdir(), "althing-history-"));
	store = await openStore({ directory, key });
});
afterEach(async () => {
	await store.close();
	await rm(directory, { recursive: true });
});

function certified(round: number): RoundResult {
	const metrics = { loss: 1 / (round + 1), accuracy: 0.5 };
	return { round, attempt: 1, survivors: [peer], coordinator: peer, metrics } as unknown as RoundResult;
}

async function executed(round: number, partition: string, epsilonConsumed: number): Promise<void> {
	const id = `job/${round}/${partition}`;
	await store.mechanismExecutions.put(id, {
		id,
		budgetId: "digits/job",
		mechanism: "gaussian",
		parameters: { round, partition },
		epsilonConsumed,
		deltaConsumed: 0,
		utilityMetrics: {},
		durationMs: 1500,
		executedAt: at(round * 10),
	});
}

it("tells the rounds that it lacks from the journal, and keeps what it has", async () => {
	const before = new RoundHistory(store, "federation");
	const seen: RoundView = {
		round: 1,
		attempt: 0,
		cohort: [peer],
		survivors: [peer],
		epsilonSpent: 0.7,
		bytesSent: 10,
		bytesReceived: 20,
		seconds: 3,
		finishedAt: at(12),
	};
	await before.put("job", seen);
	for (const [round, train] of [0.5, 0.2, 0.1].entries()) await executed(round, "train", train);
	await executed(2, "heldOut", 0.3);
	await before.complete("job", [0, 1, 2].map(certified));

	await before.put("job-2", seen);
	const history = await before.of("job");
	expect(history.map(({ round }) => round)).toEqual([0, 1, 2]);
	expect(history[1]).toEqual(seen);
	expect(history[2]).toMatchObject({ attempt: 1, survivors: [peer], coordinator: peer, accuracy: 0.5 });
	expect(history[2]).toMatchObject({ seconds: 1.5, finishedAt: at(20) });
	expect(history[2]?.epsilonSpent).toBeCloseTo(0.8);
	expect(await before.roundsOver("job")).toBe(3);
	expect(await before.of("another")).toEqual([]);
	expect(await before.roundsOver("another")).toBe(0);
});

it("asks for all rounds again when the disk has damaged one", async () => {
	await store.close();
	const summarised = Promise.withResolvers<void>();
	const summarise = (journal: JournalLocation, to: ArchivePosition) =>
		summariseJournal(journal, new Map(), to).then(summarised.resolve);
	store = await openStore({ directory, key, summarise });
	let history = new RoundHistory(store, "federation");
	await history.complete("job", [0, 1, 2].map(certified));
	expect(await history.isComplete()).toBe(false);
	await history.noteComplete();
	expect(await history.of("job")).toHaveLength(3);
	expect(await history.isComplete()).toBe(true);
	// What a summary speaks for is not compared at the next start.
	await Promise.all(
		Array.from({ length: 5000 }, () => store.journal.append("vote" as RecordKind, new Uint8Array(100))),
	);
	await summarised.promise;
	await executed(0, "train", 0.1);
	await store.close();

	const level = new Level<string, Uint8Array>(join(directory, "index"), { valueEncoding: "view" });
	await level.put("job-rounds\u0000job/0000001", new Uint8Array(50));
	await level.close();
	store = await openStore({ directory, key });
	history = new RoundHistory(store, "federation");
	expect((await history.of("job")).map(({ round }) => round)).toEqual([0, 2]);
	expect(await history.isComplete()).toBe(false);
});
