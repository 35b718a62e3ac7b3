/** Participants that void a round differently, because only some of them receive its beacon. */
import { expect, test } from "vitest";
import { JobSimulation } from "./jobSimulation.ts";

const KEY = new Uint8Array(32).fill(9);
const UNMASKING = /^(collect|opening|shareRe|reveal)/;

// Spec: REC-2
test.each([
	{ members: 3, corruption: 0, withoutBeacon: [0], down: [] },
	{ members: 4, corruption: 1, withoutBeacon: [0, 2], down: [] },
	{ members: 5, corruption: 1, withoutBeacon: [0, 2], down: [4] },
	// In one of these two, the lone participant has the smaller hash, and has to give way all the same.
	{ members: 4, corruption: 1, withoutBeacon: [0], down: [3] },
	{ members: 4, corruption: 1, withoutBeacon: [1, 2], down: [3] },
])("they agree on one result: %o", ({ members, corruption, withoutBeacon, down }) => {
	const job: JobSimulation = new JobSimulation({
		members,
		corruption,
		minimumSurvivors: corruption + 2,
		rounds: 2,
		// With equal latencies, both groups fetch the other's result at the same time.
		latencyMs: [5, 5],
		configure: (options) => ({ ...options, beaconKey: () => KEY }),
		taskMs: (place, task) =>
			task.kind === "beacon" && task.round === 0 && withoutBeacon.includes(place) ? 1e7 : 1,
	});
	job.simulation.intercept(({ message }) =>
		message.kind === "sum" && message.round === 0 && UNMASKING.test(job.kind(message)) ? [] : undefined,
	);
	job.simulation.at(1, () => {
		for (const place of down) job.crash(place);
	});

	job.run(70_000);
	expect(job.check().map(({ outcome }) => outcome)).toEqual(["void", "released"]);
	const transfers = job.running.map((place) => job.sent.get(`${place}/state`) ?? 0);
	expect(transfers.reduce((total, count) => total + count)).toBeLessThanOrEqual(4 * members);
});
