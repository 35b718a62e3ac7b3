/** The watch must find each fault that is planted in an otherwise honest job. */
import { expect, test } from "vitest";
import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import type { TrainingMessage } from "#protocols/training/index.ts";
import { WatchedJob } from "./watchedJob.ts";

const SETTINGS = { members: 3, minimumSurvivors: 3, rounds: 2 };

test("the watch finds a seed that leaves before its FINAL, and a second sum with its refund", () => {
	const watched = new WatchedJob(SETTINGS);
	const { job } = watched;
	const send = (message: TrainingMessage) =>
		job.simulation.perform(job.peer(0), { send: [{ to: "nobody" as never, message }] });
	let reveal: TrainingMessage | undefined;
	job.simulation.intercept(({ message }) => {
		if (job.kind(message) === "reveal") reveal = message;
		return undefined;
	});
	const seeds = encodeCanonical({
		kind: "seeds",
		seeds: [{ dealer: 0, seed: new Uint8Array(32) }],
		shares: [],
	});
	job.onSend("fast input", () => send({ kind: "sum", round: 1, message: { kind: "fast", body: seeds } }));
	job.run();
	expect(watched.violations).toEqual(["member 0 revealed a secret of round 1 too early"]);
	if (reveal?.kind !== "sum" || reveal.message.kind !== "session")
		throw new Error("Round 0 revealed nothing.");
	send({ ...reveal, round: 1, message: { ...reveal.message, iteration: 1 } });
	expect(watched.violations).toContain("round 1 opened the fast sum and the full sum of iteration 1");
	expect(watched.violations).toContain(
		"member 1 refunds the full sum of iteration 1 of round 1, which was opened",
	);
});

test("the watch finds a mask that is used twice", () => {
	let isRepeated = false;
	const watched: WatchedJob = new WatchedJob({
		...SETTINGS,
		execute(index, task) {
			if (isRepeated || index !== 0 || task.kind !== "aggregate" || task.task.kind !== "mask")
				return undefined;
			isRepeated = true;
			const peer = watched.job.peer(0);
			watched.job.simulation.perform(peer, { work: [{ id: "planted", task: { peer, task } }] });
			return undefined;
		},
	});
	watched.job.run(300_000, () => watched.violations.length > 0);
	expect(watched.violations).toEqual(["member 0 used a mask twice"]);
});
