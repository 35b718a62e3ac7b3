/** A job that is taken up from what a summary keeps of its journal is bound by the same, and knows the same, as from all. */
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { type Restored, restore } from "#protocols/training/checkpoint.ts";
import {
	blobsNeeded,
	CertifiedRounds,
	recordsThatCount,
	type TrainingJobOptions,
} from "#protocols/training/index.ts";
import { decodeWriteAhead } from "#protocols/training/writeAhead.ts";
import { JobSimulation } from "./jobSimulation.ts";

type Records = readonly Uint8Array[];

/** What carries a part of a decided sum, or the sum. */
const OPENING = ["reveal", "shareReply", "edgeReply", "ownEdges", "opening", "sum"];

/** Site 4 misses rounds, site 1 starts again in the middle of one, and nobody opens the sum of round 4. */
function disturbed(): JobSimulation {
	const job = new JobSimulation({ rounds: 8 });
	job.onSend("input", () => job.crash(4), { from: 4, round: 1 });
	job.onSend("input", () => job.restart(4), { from: 0, round: 3 });
	job.onSend("final", () => job.crash(1), { from: 1, round: 5 });
	job.onSend("input", () => job.restart(1), { from: 0, round: 6 });
	job.simulation.intercept(({ message }) =>
		"round" in message && message.round === 4 && OPENING.includes(job.kind(message)) ? [] : undefined,
	);
	job.run();
	expect(job.check().map(({ outcome }) => outcome)).toContain("void");
	return job;
}

/** What a node is bound by and knows in the rounds in which it may still speak. */
function binding(options: TrainingJobOptions, stored: ReadonlyMap<string, Uint8Array>, writeAheads: Records) {
	const needed = blobsNeeded(writeAheads);
	const blobs = new Map([...stored].filter(([hash]) => needed.includes(hash)));
	const { sums, closed, agreed, ...known }: Restored = restore({ ...options, writeAheads, blobs });
	const first = known.lost === undefined ? known.certified.round : known.lost.content.round + 1;
	const isOpen = (round: number) => round >= first;
	return {
		...known,
		sums: [...sums].filter(([round]) => isOpen(round)),
		closed: [...closed].filter(isOpen),
		agreed: [...agreed].filter(isOpen),
	};
}

function certifiedBy(records: Records) {
	const rounds = new CertifiedRounds();
	return records.map(decodeWriteAhead).flatMap((promise) => rounds.take(promise));
}

test("bind a node and tell it as much as all records do, whenever it stops and summaries are written", {
	tags: "slow",
}, async () => {
	const job = disturbed();
	const place = fc.double({ min: 0, max: 1, noNaN: true });
	const places = fc.tuple(place, place, place).map((all) => all.toSorted((a, b) => a - b));
	await fc.assert(
		fc.property(fc.nat(4), places, fc.boolean(), (node, [first, second, stop], hasStates) => {
			const journal = job.simulation.durable(job.peer(node));
			const upTo = (share = 1) => Math.round(share * journal.length);
			const all = journal.slice(0, upTo(stop));
			const earlier = recordsThatCount(all.slice(0, upTo(first)));
			const later = recordsThatCount([...earlier, ...all.slice(upTo(first), upTo(second))]);
			const left = [...later, ...all.slice(upTo(second))];

			const options = job.options[node] as TrainingJobOptions;
			const stored = hasStates ? job.blobs(node) : new Map();
			expect(binding(options, stored, left)).toEqual(binding(options, stored, all));
			const certified = certifiedBy(all);
			const told = certifiedBy(left);
			expect(told.length).toBeGreaterThanOrEqual(Math.min(2, certified.length));
			expect(told).toEqual(certified.slice(-told.length));
		}),
		{ seed: 10, numRuns: 150 },
	);
});

test("are few, however many rounds there were", () => {
	const job = disturbed();
	for (const peer of job.peers) {
		const journal = job.simulation.durable(peer);
		const rounds = certifiedBy(recordsThatCount(journal)).map(({ content }) => content.round);
		expect(rounds).toEqual([6, 7]);
		expect(recordsThatCount(journal).length).toBeLessThan(journal.length / 2);
	}
});
