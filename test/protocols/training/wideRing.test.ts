/** Whole jobs modulo 2^64, on every path that a round can take. */
import { expect, test } from "vitest";
import { hashFields } from "#crypto/primitives/hash.ts";
import { wideTotal } from "../../src/techniques/wideSumsForTests.ts";
import { SCATTERED } from "./fastOptions.ts";
import { JobSimulation } from "./jobSimulation.ts";

const LENGTH = 43;

function contribution(index: number, round: number): Uint32Array {
	return Uint32Array.from({ length: 2 * LENGTH }, (_, i) =>
		Buffer.from(hashFields("test/wide", index, round, i)).readUInt32LE(),
	);
}

test.each([
	["full rounds", 5, {}],
	["fast rounds", 5, { fast: { isAllowedBy: (): boolean => true } }],
	["fast rounds in slices", 5, SCATTERED],
])("sums as BigInt does in %s, also when a member drops out", { tags: "slow" }, (_, members, path) => {
	const opened: { round: number; sum: Uint32Array }[] = [];
	let dropout: number | undefined;
	const job: JobSimulation = new JobSimulation({
		members,
		minimumSurvivors: 3,
		rounds: 4,
		contribution,
		configure: (options) => ({ ...options, ...path, length: LENGTH, modulusBits: 64 }),
		// It has exchanged keys by the time it crashes, so the others must remove its masks.
		taskMs: (index, task) => {
			if (task.kind !== "contribute" || task.round !== 3) return undefined;
			dropout ??= (job.coordinator + 1) % members;
			if (index !== dropout) return undefined;
			job.simulation.at(job.simulation.nowMs + 1500, () => job.crash(index));
			return 2000;
		},
		execute: (_, task) => {
			if (task.kind === "apply") opened.push({ round: task.round, sum: task.sum.slice() });
			return undefined;
		},
	});
	job.run();
	const survivors = job.results().map((result) => result.survivors.map((peer) => job.peers.indexOf(peer)));
	expect(survivors.map(({ length }) => length)).toEqual([members, members, members, members - 1]);
	expect(opened.length).toBeGreaterThanOrEqual(4 * members - 1);
	for (const { round, sum } of opened)
		expect(sum).toEqual(wideTotal(survivors[round]!.map((index) => contribution(index, round))));
	expect([...job.sent.keys()].some((key) => key.endsWith("/fast input"))).toBe("fast" in path);
	for (const index of job.running) expect(job.faultCodes(index)).toEqual([]);
});
