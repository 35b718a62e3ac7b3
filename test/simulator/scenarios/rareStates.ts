/** The states that few scenarios reach. A release's run must reach each, or the generator has stopped testing it. */
import { findWitness } from "../checks/observe/witness.ts";
import type { Run } from "./history.ts";
import { STEP_KINDS } from "./kinds.ts";

export const RARE_STATES = [
	...STEP_KINDS.map((kind) => `step/${kind}`),
	...[
		"at a write",
		"after a send",
		"after a vote",
		"after a vote on a sum",
		"after a charge",
		"at an unmasking",
	].map((name) => `moment/${name}`),
	...["approval", "disk_full", "members_stopped", "members_unreachable"].map((code) => `remedy/${code}`),
	...["laterIteration", "fullSession", "lateJoiner", "vectorAfterRestart"].map((name) => `sum/${name}`),
	...["noSpace", "ioErrors", "lostWrites", "tornWrites"].map((name) => `disk/${name}`),
];

/** Counts what the sums and the disks of a finished run went through. */
export function countRareStates(run: Run): void {
	const jobs = [...findWitness(run).traffic.jobs.values()];
	if (jobs.some(({ lateJoiners }) => lateJoiners.size > 0)) run.count("sum/lateJoiner");
	for (const { vectors, opened } of jobs.flatMap(({ rounds }) => [...rounds.values()])) {
		const sent = [...vectors.values()];
		if (opened.size > 0) run.count("sum/fullSession");
		if (sent.some(({ iteration }) => iteration > 1)) run.count("sum/laterIteration");
		if (sent.some((one) => sent.some(({ site, life }) => site === one.site && life > one.life)))
			run.count("sum/vectorAfterRestart");
	}
	for (const { disk } of run.simulation.sites)
		for (const [name, count] of Object.entries(disk.faults)) if (count > 0) run.count(`disk/${name}`);
}
